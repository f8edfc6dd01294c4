/** Sends requests to a live pod and reads which servers it has ejected. */
import { setTimeout as sleep } from "node:timers/promises";
import { until } from "../../support/poll.ts";
import { type LivePod } from "./pod.ts";

/** The servers that HAProxy has marked as down, in the backends of a Service. */
export async function down(pod: LivePod, service: string): Promise<string[]> {
  const rows = (await pod.runtime("show servers state")).split("\n").map((line) => line.split(" "));
  return rows
    .filter((row) => row[1]?.startsWith(`default_${service}_`) && row[5] === "0" && row[6] === "0")
    .map((row) => row[3]);
}

export const burst = (pod: LivePod, host: string, options = {}) =>
  Promise.all(Array.from({ length: 12 }, () => pod.outcome(host, options)));
export const served = async (pod: LivePod, host: string) => [...new Set(await burst(pod, host))].map(String).toSorted();

/** Sends requests until exactly these servers are down. */
export const untilDown = (pod: LivePod, service: string, names: string[], send: () => Promise<unknown>) =>
  until(
    `${service}: exactly [${names.join()}] is down`,
    async () => {
      if ((await down(pod, service)).toSorted().join() === names.join()) return true;
      await Promise.all([send(), sleep(200)]);
      return false;
    },
    30_000,
  );

/** Sends requests during several of the agent's rounds. Returns every server that was down, and every outcome. */
export async function everDown(pod: LivePod, service: string, send: () => Promise<unknown>, rounds = 6) {
  const servers = new Set<string>();
  const outcomes = new Set<string>();
  for (let round = 0; round < rounds; round++) {
    const [sent] = await Promise.all([send(), sleep(1_000)]);
    for (const outcome of [sent].flat(2)) outcomes.add(String(outcome));
    for (const name of await down(pod, service)) servers.add(name);
  }
  return { servers: [...servers], outcomes: [...outcomes].toSorted() };
}
