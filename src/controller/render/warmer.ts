/** Wires the `warmer` machine to render the active configuration without deploying it. */
import { fromPromise } from "xstate";
import { warmerMachine, warmerReads } from "../../../machines/controller/warmer.ts";
import type { WarmReply } from "../../../machines/controller/warmer.ts";
import { ControllerError } from "../../common/errors.ts";
import type { Bus } from "../actors/bus.ts";
import { onBus } from "../actors/component.ts";
import type { ActorRegistry } from "../actors/component.ts";
import type { IterationManager } from "../config/iteration-manager.ts";
import type { PlanCache } from "../plans/plan-cache.ts";

export const wireWarmer = (iterations: IterationManager, plans: PlanCache, bus: Bus, registry: ActorRegistry) =>
  onBus(
    warmerMachine.provide({
      actors: {
        render: fromPromise<WarmReply>(async ({ signal }) => {
          const { serving } = iterations;
          if (serving === undefined) throw new ControllerError("no configuration is active");
          const { result, problems } = await serving.render(signal);
          // Cache the plan, since the leader may deploy the same one. If this replica takes over
          // before the agents have stored a copy, it needs this one to compute differences from.
          if (result !== undefined) plans.put(result.plan);
          return { planId: result?.plan.id ?? "", message: problems.map((problem) => problem.text).join("\n") };
        }),
      },
    }),
    warmerReads,
    bus,
    registry,
  );
