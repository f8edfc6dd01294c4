/**
 * Mutants (deliberately changed state machines) that behave like the original, grouped by the reason why. No test can
 * detect them, so they do not count towards the mutation score.
 */
const explanations: Readonly<Record<string, readonly string[]>> = {
  "a start is already pending, so `choosing` moves to `starting` at once": [
    "agent.detached.attaching on START.REQUESTED #0: targets agent.detached.starting",
    "agent.detached.pausing on START.REQUESTED #0: targets agent.detached.starting",
  ],
  "a coordinator that has rendered stays ready, so `waiting` and `starting` move on at once": [
    "waiting",
    "starting",
  ].flatMap((state) =>
    [
      "idle on RECONCILE.TRIGGERED #0",
      "rendering done(render) #1",
      "rendering done(render) #2",
      "awaitingReads done(awaitReads) #0",
      "awaitingReads error(awaitReads) #0",
      "awaitingReads after readLimit #0",
      "rendering error(render) #0",
      "rendering error(render) #1",
    ].map((transition) => `coordinator.${transition}: targets coordinator.${state}`),
  ),
  "the interval is never 0 in `waiting`, so `choosing` returns there at once": [
    "driftMonitor.waiting on DEPLOYMENT.COMPLETED #0: targets driftMonitor.choosing",
    "driftMonitor.waiting after interval #0: targets driftMonitor.choosing",
  ],
  "the pod has the plan and that was just reported, so `deciding` moves to `idle` without an event": [
    "podApply.work.deciding always #3: targets podApply.work.deciding",
    "podApply.work.deciding always #3: target removed",
  ],
  "the pod's state is unknown or must be verified, so `deciding` moves to `reading` at once": [
    "podApply.work.sending done(send) #2: targets podApply.work.reading",
    "podApply.work.sending done(send) #3: targets podApply.work.reading",
    "podApply.work.backingOff on POD.APPLY #0: targets podApply.work.reading",
    "podApply.work.backingOff after backoff #0: targets podApply.work.reading",
  ],
  "the attempts were just reset, so `deciding` moves to `idle` without an event": [
    "publisher.deciding always #1: targets publisher.deciding",
    "publisher.deciding always #1: target removed",
  ],
};

/** Maps the description of each such mutant to its reason. */
export const allowed: ReadonlyMap<string, string> = new Map(
  Object.entries(explanations).flatMap(([reason, changes]) => changes.map((change) => [change, reason] as const)),
);
