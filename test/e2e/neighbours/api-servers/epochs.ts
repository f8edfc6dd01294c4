/** Follows which leader's update each pod has applied last. A later leader has a higher epoch. */
import { until } from "../../../support/poll.ts";
import type { Pod } from "../../agent/harness.ts";
import { eventually } from "../../system/system.ts";

const epochOf = async ({ client }: Pod): Promise<number> =>
  (await client.state({ plan: false })).applied_token.leader_epoch;

export const newestEpoch = async (pods: readonly Pod[]): Promise<number> =>
  Math.max(...(await Promise.all(pods.map(epochOf))));

export async function awaitEpochAfter(pods: readonly Pod[], epoch: number): Promise<void> {
  for (const pod of pods) await eventually("the pod follows a new leader", async () => (await epochOf(pod)) > epoch);
}

/** Runs `work`, and rejects if a pod's epoch has fallen meanwhile. */
export async function whileEpochsRise(pods: readonly Pod[], work: () => Promise<void>): Promise<void> {
  let isDone = false;
  const follow = async (pod: Pod): Promise<void> => {
    let last = 0;
    const check = async (): Promise<boolean> => {
      const epoch = await epochOf(pod);
      if (epoch < last) throw new Error(`${pod.address} has gone back from epoch ${last} to ${epoch}`);
      last = epoch;
      return isDone;
    };
    await until("the work has ended", check, Infinity, 100);
  };
  const results = await Promise.allSettled([...pods.map(follow), work().finally(() => (isDone = true))]);
  for (const result of results) if (result.status === "rejected") throw result.reason;
}
