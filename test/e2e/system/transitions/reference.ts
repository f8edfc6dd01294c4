/** Finds each state's answers by replaying the writes, one at a time, on a controller that is left to settle. */
import type { HaproxyVersion } from "../../../support/parts.ts";
import { type Outcome, outcomeOf, type Probe } from "./probes.ts";
import { TestedSystem, type Write } from "./recording.ts";
import { podOf } from "./workloads.ts";

/** For each state, the outcome of each probe by its name. */
export type Answers = readonly ReadonlyMap<string, Outcome>[];

export async function replay(
  version: HaproxyVersion,
  objects: readonly object[],
  writes: readonly Write[],
  probes: readonly Probe[],
): Promise<Answers> {
  const system = new TestedSystem(version, { size: 1 });
  const read = async (some: readonly Probe[]) => {
    const outcomes = await Promise.all(some.map((probe) => outcomeOf(system.pods[0]!.address, probe)));
    // A failed handshake is how TLS refuses a client.
    const error = outcomes.find((outcome, index) => outcome instanceof Error && !some[index]!.request.tls);
    if (error instanceof Error) throw error;
    return some.map((probe, index) => [probe.name, outcomes[index]!] as const);
  };
  try {
    await system.start(objects);
    const answers = [new Map(await read(probes))];
    for (const { site, object, isDeletion, isBreaking } of writes) {
      // Every Service always has a pod, and the check takes each state's pods from the writes.
      if (podOf(object) !== undefined) {
        answers.push(answers.at(-1)!);
        continue;
      }
      if (isBreaking) await system.settle();
      if (isDeletion) system.remove(object);
      else system.put(object);
      await system.catchUp();
      // The background check of a valid state changes no answer.
      await (isBreaking ? system.settle() : system.awaitDeployment());
      answers.push(new Map([...answers.at(-1)!, ...(await read(probes.filter((probe) => probe.site === site)))]));
    }
    return answers;
  } finally {
    await system.close();
  }
}
