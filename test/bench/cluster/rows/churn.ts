/** What steady changes cost: each second an edit of a route, and every other second a replaced endpoint. */
import { execFileSync } from "node:child_process";
import { setTimeout as sleep } from "node:timers/promises";
import { patch } from "../api.ts";
import { httpRoute, SIZE } from "../objects.ts";
import { options } from "../options.ts";
import { endpointChange } from "../probes.ts";
import { cpuMs } from "../usage.ts";

/** Long enough for a pod to get at least one snapshot. */
const SECONDS = 24 * options.rounds;

/** Returns a function that reads the bytes sent to the pod's agent since now. The rule ends with the namespace. */
function countBytesTo({ address, agentPort }): () => number {
  const rule = `ip daddr ${address} tcp dport ${agentPort} counter`;
  execFileSync("nft", [`table ip churn { chain input { type filter hook input priority 0; ${rule}; }; }`]);
  return () => Number(/ bytes (\d+)/.exec(execFileSync("nft", ["list table ip churn"], { encoding: "utf8" }))[1]);
}

function editRoute(second: number) {
  const route = httpRoute(1 + ((second * 37) % (SIZE - 1)));
  const matches = [{ path: { value: "/" } }, { path: { value: `/v${second}` } }];
  return patch(route, { spec: { rules: [{ ...route.spec.rules[0], matches }] } });
}

export async function measureChurn({ leader, pod, reloads }) {
  const readBytes = countBytesTo(pod);
  const before = { leader: cpuMs(leader.process), pod: cpuMs(pod.agent, pod.haproxy), reloads: await reloads() };
  const startedAt = performance.now();
  for (let second = 0; second < SECONDS; second++) {
    await Promise.all([editRoute(second), second % 2 === 0 && endpointChange().write(), sleep(1000)]);
  }
  const seconds = (performance.now() - startedAt) / 1000;
  return {
    "churn: leader, millicores": (cpuMs(leader.process) - before.leader) / seconds,
    "churn: agent and HAProxy, millicores": (cpuMs(pod.agent, pod.haproxy) - before.pod) / seconds,
    "churn: sent to a pod, kB/s": readBytes() / 1000 / seconds,
    "churn: reloads": (await reloads()) - before.reloads,
  };
}
