/** Generates stories, and shortens one that breaks a promise. */
import { Release } from "../../e2e/system/whole-edits/release.ts";
import { generator, sampleOf } from "../../support/random.ts";
import type { Fault } from "./api-link.ts";
import { EDITS } from "./site.ts";
import { INCIDENTS, type Story } from "./story.ts";

/** A route's kind, a policy's, Secrets, and one of which the cluster has no object. */
const RESOURCES = ["httproutes", "haproxyroutepolicies", "secrets", "grpcroutes"];
const OF_ONE_KIND = ["lists get 429", "lists get 500", "lists hang", "watch fails", "watch lags"] as const;

export const PATHS = Object.keys(new Release("any").rules);
export const TOOLS = ["helm", "kubectl", "argo"] as const;

export const FAULTS: readonly Fault[] = [
  { type: "none" },
  ...[400, 1500, 5000].map((latencyMs) => ({ type: "slow", latencyMs }) as const),
  { type: "slow lists", latencyMs: 5000 },
  ...OF_ONE_KIND.flatMap((type) => RESOURCES.map((resource) => ({ type, resource }))),
  { type: "unreachable" },
];

export const describeFault = ({ type, resource, latencyMs }: Fault): string =>
  [resource, type, latencyMs && `${latencyMs} ms`].filter(Boolean).join(" ");

export function describeStory(story: Story): string {
  const { seed, edit, nextEdit, path, tool, fault, faultStart, onlyStandby, incident } = story;
  const edits = nextEdit === undefined ? edit : `${edit} and ${nextEdit}`;
  const when = `${faultStart} it${onlyStandby ? ", on the standby" : ""}`;
  return `${edits} ${path} with ${tool}; ${describeFault(fault)} ${when}; ${incident}; seed ${seed}`;
}

/** The seed chooses everything but the edit and the fault. Half of the stories have steady controllers. */
export function storyOf(edit: string, fault: Fault, seed: number): Story {
  const random = generator(seed);
  const pick = (items) => sampleOf(random, items, 1)[0];
  const incident = pick(["steady", pick(Object.keys(INCIDENTS).slice(1))]);
  const hasFailover = incident === "drained leader" || incident === "crash";
  return {
    seed,
    edit,
    path: pick(PATHS),
    tool: pick(TOOLS),
    fault,
    // An edit that is written during an outage would just arrive after it.
    faultStart: fault.type === "unreachable" ? "during" : pick(["before", "before", "during"]),
    onlyStandby: hasFailover && fault.type.startsWith("watch") && pick([true, false]),
    incident,
    nextEdit: pick([undefined, undefined, pick(Object.keys(EDITS).slice(1))]),
  };
}

/** A seeded story for each edit and fault. */
export function listPairs(firstSeed: number): Story[] {
  const pairs = Object.keys(EDITS).flatMap((edit) => FAULTS.map((fault) => ({ edit, fault })));
  return pairs.map(({ edit, fault }, index) => storyOf(edit, fault, firstSeed + index));
}

/** Each edit once, and each fault at least once. */
export function listSample(firstSeed: number): Story[] {
  const faults = sampleOf(generator(firstSeed), FAULTS, Infinity);
  return Object.keys(EDITS).map((edit, index) => storyOf(edit, faults[index % faults.length]!, firstSeed + index));
}

const SIMPLER: readonly Partial<Story>[] = [
  { incident: "steady", onlyStandby: false },
  { fault: { type: "none" }, onlyStandby: false, faultStart: "before" },
  { nextEdit: undefined },
  { edit: "none" },
  { onlyStandby: false },
  { tool: "helm" },
];

/** Drops each circumstance without which the story still `fails`. */
export async function shrink(story: Story, fails: (story: Story) => Promise<boolean>): Promise<Story> {
  let shortest = story;
  for (const change of SIMPLER) {
    const candidate = { ...shortest, ...change };
    if (describeStory(candidate) !== describeStory(shortest) && (await fails(candidate))) shortest = candidate;
  }
  return shortest;
}
