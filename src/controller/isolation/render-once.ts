/** Renders a fixed set of objects with the controller's isolation, for commands that run outside the controller. */
import type { HAProxyTemplateConfigSpec } from "../../engine/config/index.ts";
import type { RenderPlan } from "../../engine/plan/types.ts";
import type { CheckPlan } from "../../engine/render/index.ts";
import type { RenderContext, RenderOutcome, RenderService } from "../../engine/render/types.ts";
import type { KubeObject } from "../../engine/stores/types.ts";
import type { CheckFiles } from "../validate/change-checker.ts";
import { PlanChecker } from "../validate/plan-checker.ts";
import { AcceptedInputs } from "./accepted-inputs.ts";
import { renderFirst } from "./first-render.ts";
import { describeRejection, type Serving, servingOf } from "./isolator.ts";
import { createCatalog } from "./policy.ts";
import { type QuarantineRecord, renewRecord } from "./records.ts";

export interface RenderOnceOptions {
  readonly spec: HAProxyTemplateConfigSpec;
  readonly service: RenderService;
  readonly context: RenderContext;
  /** The quarantine that a controller has stored. */
  readonly records: readonly QuarantineRecord[];
  /** Selects the records that hold even if their objects have changed, because `check` cannot repeat them. */
  readonly isStillRejected?: ((record: QuarantineRecord) => boolean) | undefined;
  readonly check: CheckFiles;
  /** A plan for which this is false counts as valid. */
  readonly needsCheck: (plan: RenderPlan) => boolean;
}

export interface QuarantinedObject {
  readonly object: KubeObject;
  readonly serving: Serving;
  /** The message of the object's Event. */
  readonly message: string;
}

export interface IsolatedRender {
  readonly outcome: RenderOutcome;
  /** Has the accepted inputs. */
  readonly context: RenderContext;
  readonly quarantined: readonly QuarantinedObject[];
  /** Why the configuration is invalid, if no object is to blame. */
  readonly failure: string | undefined;
}

export async function renderOnce(options: RenderOnceOptions, signal: AbortSignal): Promise<IsolatedRender> {
  const { spec, service, context, isStillRejected, needsCheck } = options;
  const checker = new PlanChecker({ check: options.check, pause: async () => {} }, () => {});
  const checkWith =
    (method: "checkPlan" | "checkChange"): CheckPlan =>
    async (plan) =>
      needsCheck(plan) ? checker[method](plan, signal) : { passed: true, message: "" };
  const catalog = createCatalog(spec);
  const records = options.records.map((each) =>
    isStillRejected?.(each) ? renewRecord(each, catalog, context.snapshot) : each,
  );
  const inputs = new AcceptedInputs({ catalog, service, observe: () => context, check: checkWith("checkChange") });
  // Like a controller that already serves this configuration, blame the objects however many of them fail.
  const history = { previous: undefined, wasRejected: false, wasValidated: true, records };
  const first = await renderFirst({ ...history, inputs, check: checkWith("checkPlan") }, signal);
  return {
    outcome: await inputs.render(signal),
    context: inputs.context(),
    quarantined: inputs.quarantine.list().map((rejection) => ({
      object: rejection.input.object,
      serving: servingOf(rejection.input),
      message: describeRejection(rejection),
    })),
    failure: "reason" in first ? first.message : undefined,
  };
}
