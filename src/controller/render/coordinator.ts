/** Wires the `coordinator` machine to render the active configuration. */
import { fromPromise } from "xstate";
import { coordinatorMachine, coordinatorReads } from "../../../machines/controller/leader/coordinator.ts";
import type { RenderReply, RenderRequest } from "../../../machines/controller/leader/coordinator.ts";
import { ValidatorError } from "../../common/errors.ts";
import type { RenderOutcome } from "../../engine/render/index.ts";
import type { Bus } from "../actors/bus.ts";
import { onBus } from "../actors/component.ts";
import type { ActorRegistry } from "../actors/component.ts";
import type { IterationManager } from "../config/iteration-manager.ts";
import { isRetained } from "../isolation/inputs.ts";
import type { RunningActors } from "../actors/actor-registry.ts";
import { findAwaited, settleReads } from "../watch/awaited-reads.ts";
import type { PlanCache } from "../plans/plan-cache.ts";
import type { Log } from "../ports.ts";
import type { RenderMetrics } from "../../adapters/observe/index.ts";
import { type CatchUpDeps, compareWatches, confirmEdits, requireServing, restore } from "./catch-up.ts";

/**
 * Renders for `timeHasPassed` start only at multiples of this, so that objects with many timestamps cannot keep the
 * controller busy. Whole minutes are not delayed.
 */
const TIME_STEP_MS = 10_000;
/** Timers may fire slightly early by the wall clock. */
const TIME_MARGIN_MS = 20;
/** A timer does not follow steps of the wall clock, and overflows after 24 days. */
const MAX_WAIT_MS = 3_600_000;

export interface CoordinatorDeps extends CatchUpDeps {
  readonly wallClock: () => number;
  readonly actors: RunningActors;
  readonly plans: PlanCache;
  readonly observation: { renderStarted(): void; renderMeasured(figures: RenderMetrics): void };
  readonly log: Log;
}

function reportAwaited({ faultReporter }: CoordinatorDeps, objects: readonly string[]): void {
  const names = objects.slice(0, 3).join(", ") + (objects.length > 3 ? ` and ${objects.length - 3} more` : "");
  const message = `the new leader cannot read ${names}. Changes wait for up to a minute, so that their routes stay served`;
  faultReporter.term.warnOnConfig("deferred", "DeploymentsPaused", objects.length > 0 ? message : undefined);
}

/** Renders after each batch of reads, because their content may lead the templates to further objects. */
async function awaitReads({ actors, term, iterations }: CoordinatorDeps, signal: AbortSignal): Promise<void> {
  for (;;) {
    const awaited = findAwaited(actors, term.unreadableBefore);
    if (awaited.size === 0) return;
    await settleReads(awaited.values(), signal);
    signal.throwIfAborted();
    await iterations.serving?.render(signal);
  }
}

function delayUntil(time: number, now: number): number {
  const step = Math.ceil(time / TIME_STEP_MS) * TIME_STEP_MS;
  return Math.min(Math.max(step - now, 0) + TIME_MARGIN_MS, MAX_WAIT_MS);
}

async function renderServing(deps: CoordinatorDeps, signal: AbortSignal, mayAwaitReads: boolean): Promise<RenderReply> {
  const { iterations, term, observation } = deps;
  const serving = requireServing(iterations);
  const { count } = iterations;
  observation.renderStarted();
  const outcome = await serving.render(signal);
  signal.throwIfAborted();
  const objects = mayAwaitReads ? [...findAwaited(deps.actors, term.unreadableBefore).keys()] : [];
  if (term.seq === 0) reportAwaited(deps, objects);
  if (objects.length > 0) return { type: "RENDER.DEFERRED", aliases: [], objects };
  const reply = await recordRender(deps, { serving, count, outcome }, signal);
  const { nextTime } = outcome;
  return nextTime === undefined ? reply : { ...reply, renderAgainInMs: delayUntil(nextTime, deps.wallClock()) };
}

interface FinishedRender {
  readonly serving: NonNullable<IterationManager["serving"]>;
  readonly count: number;
  readonly outcome: RenderOutcome;
}

async function recordRender(
  { term, plans, faultReporter, observation, log }: CoordinatorDeps,
  { serving, count, outcome: { result, problems } }: FinishedRender,
  signal: AbortSignal,
): Promise<Exclude<RenderReply, { type: "RENDER.DEFERRED" }>> {
  if (result === undefined) {
    return { type: "RENDER.FAILED", iteration: count, message: problems.map((problem) => problem.text).join("\n") };
  }
  const { plan, cacheState, stats } = result;
  const inputs = serving.inputs.attempted;
  // Run the validator sidecars before announcing the plan, because it may then be deployed before `haproxy -c` has
  // finished.
  if (!serving.validators.isEmpty) {
    const verdict = await serving.validators.check(plan, signal).catch((error: unknown) => {
      if (error instanceof ValidatorError) return error;
      throw error;
    });
    const failure = { type: "RENDER.FAILED", iteration: count, message: verdict.message } as const;
    if (verdict instanceof ValidatorError) return { ...failure, cause: "validatorUnavailable" };
    if (!verdict.passed) return { ...failure, cause: "validatorRejected" };
    const { warnings = [] } = verdict;
    faultReporter.term.warnOnConfig(
      "validatorWarnings",
      "ValidatorWarning",
      warnings.slice(0, 10).join("\n") || undefined,
    );
  }
  signal.throwIfAborted();
  const withheld = serving.inputs.quarantine
    .list()
    .filter(({ input }) => !isRetained(input))
    .map(({ input: { object } }) => ({
      kind: object.kind,
      namespace: object.metadata.namespace ?? "",
      name: object.metadata.name,
    }));
  const seq = term.addRender({ inputs, effects: result.effects, withheld });
  plans.put(plan);
  faultReporter.objects?.setEvents(result.effects.events, serving.changes.joined);
  observation.renderMeasured({ cacheState, components: stats.components, executed: stats.executed });
  log.debug({ event: "render.completed", plan: plan.id.slice(0, 12), seq, cacheState, ...stats }, "Rendered");
  return { type: "PLAN.RENDERED", planId: plan.id, seq, iteration: count };
}

export const wireCoordinator = (deps: CoordinatorDeps, bus: Bus, registry: ActorRegistry) =>
  onBus(
    coordinatorMachine.provide({
      guards: {
        hasCaughtUpInThisTerm: () => deps.term.hasCaughtUp,
        wasPreviousLeader: () => deps.term.succeedsItself,
      },
      actions: {
        recordCatchUp: ({ context }) => deps.term.noteCaughtUp(context.handover?.unreadable ?? []),
        reportUnreadRecord: (_, { error }) =>
          deps.log.warn({ event: "quarantine.read_failed", err: error }, "Failed to read the stored quarantine"),
      },
      actors: {
        restore: fromPromise(({ signal }) => restore(deps, signal)),
        compareWatches: fromPromise(({ input, signal }) => compareWatches(deps, input.handover, signal)),
        confirmEdits: fromPromise(({ input, signal }) => confirmEdits(deps, input.handover, signal)),
        render: fromPromise<RenderReply, RenderRequest>(({ input, signal }) =>
          renderServing(deps, signal, input.mayAwaitReads),
        ),
        awaitReads: fromPromise(({ signal }) => awaitReads(deps, signal)),
      },
    }),
    coordinatorReads,
    bus,
    registry,
  );
