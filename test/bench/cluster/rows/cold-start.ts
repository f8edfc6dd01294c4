/** From the start of the first controller to the first response for the last route, and to the status of all routes. */
import { range, routesOf, SIZE } from "../objects.ts";
import { isSelected } from "../options.ts";
import { watchStatuses } from "../probes.ts";
import { readLog } from "../processes.ts";
import { timeUntil } from "../timing.ts";
import { isLastRouteServed } from "../traffic.ts";
import { measureFirstRoutes } from "./changes.ts";
import { measureFirstChanges } from "./endpoints.ts";

/** The time at which each phase ended, from the leader's log. */
async function readPhases(leader) {
  let lines;
  const first = (event) => lines.find((line) => line.event === event) ?? {};
  await timeUntil("the log of the first deployment", async () => {
    lines = readLog(leader.name);
    return first("pod.applied").time && first("check.completed").time;
  });
  const [gate, check] = ["validation.completed", "check.completed"].map(first);
  const apply = first(first("pod.preloaded").time ? "pod.preloaded" : "pod.applied");
  const lists = lines.filter(({ event, time }) => event === "watch.synced" && time <= check.time);
  return {
    started: first("controller.started").time,
    "config loaded, first list": lists[0]?.time,
    listed: lists.at(-1)?.time,
    "load gate begun": gate.time - gate.duration * 1000,
    "load gate passed": gate.time,
    rendered: check.time - check.ms,
    checked: check.time,
    elected: first("leader.elected").time,
    "sending begun": apply.time - apply.ms,
    loaded: apply.time,
  };
}

export async function measureColdStart(haptic) {
  await haptic.pod.start();
  await haptic.pod.create();
  await haptic.pod.report(false);
  const statuses = await watchStatuses(routesOf(0)[0]);
  await haptic.addController();
  const { startedAt } = haptic.leader;
  await timeUntil("the cold start", () => isLastRouteServed());
  // A preloaded pod responds before the check has passed, but gets no traffic until then.
  await timeUntil("the pod's readiness", haptic.pod.isReady);
  const servedAt = Date.now();
  await haptic.pod.report(true);
  const phases = await readPhases(haptic.leader);
  await haptic.addStandbys();
  const firstChanges = isSelected("endpoints") && (await measureFirstChanges());
  const firstRoutes = isSelected("changes") && (await measureFirstRoutes(haptic));
  const statusAt = await statuses.untilWritten(
    range(SIZE)
      .flatMap(routesOf)
      .map(({ metadata }) => metadata.name),
  );
  statuses.stop();
  const timeline = Object.entries({ ...phases, "first response": servedAt, "all statuses": statusAt })
    .sort(([, a], [, b]) => a - b)
    .map(([phase, at]) => [`cold start: ${phase}`, at - startedAt]);
  return { "cold start": servedAt - startedAt, ...Object.fromEntries(timeline), ...firstChanges, ...firstRoutes };
}
