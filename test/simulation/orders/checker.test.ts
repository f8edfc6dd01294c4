// runner: tier full
// runner: own process
/** The simulation is deterministic, and finds the faults that earlier releases are known to have. */
import { test } from "uvu";
import * as assert from "uvu/assert";
import { loadProduct } from "./product.ts";
import { judge } from "./promises.ts";
import { describeStory, shrink } from "./stories.ts";
import { play } from "./story.ts";

const releases = { "0.7.0": await loadProduct("0.7.0"), "0.8.0": await loadProduct("0.8.0") };
const PLAIN = { seed: 1, path: "/api", tool: "argo", faultStart: "before", onlyStandby: false, incident: "steady" };
const storyOf = (edit, fault, more = {}) => ({ ...PLAIN, edit, fault, ...more });
const lagging = { type: "watch lags", resource: "httproutes" };

async function breaks(version, story, promise): Promise<boolean> {
  const { violations } = judge(story, await play(releases[version], story));
  return violations.some((each) => each.promise === promise);
}

/** A story, the promise that it breaks, and whether it does so in 0.7.0 and in 0.8.0. */
const KNOWN_FAULTS = {
  "a renamed policy while lists are slow": [
    storyOf("renameKeys", { type: "slow lists", latencyMs: 5000 }),
    "no served request fails",
    [false, true],
  ],
  "a removed timeout on a slow API server": [
    storyOf("removeTimeout", { type: "slow", latencyMs: 1500 }),
    "a bystander does not wait",
    [false, true],
  ],
  "a crash while an unused kind cannot be listed": [
    storyOf("none", { type: "lists get 500", resource: "grpcroutes" }, { incident: "crash" }),
    "a bystander does not wait",
    [false, true],
  ],
  "a new route just before an outage": [
    storyOf("addRoute", { type: "unreachable" }, { faultStart: "during" }),
    "no served request fails",
    [true, true],
  ],
  "a deleted route and policy while routes lag": [
    storyOf("removeRoutesWithKeys", lagging),
    "no guard opens",
    [true, false],
  ],
  "a standby whose policies lag": [
    storyOf(
      "addKeysToRoute",
      { ...lagging, resource: "haproxyroutepolicies" },
      { onlyStandby: true, incident: "crash" },
    ),
    "no guard opens",
    [true, false],
  ],
};

for (const [title, [story, promise, expected]] of Object.entries(KNOWN_FAULTS)) {
  test(`it tells the releases apart: ${title}`, async () => {
    assert.equal([await breaks("0.7.0", story, promise), await breaks("0.8.0", story, promise)], expected);
  });
}

test("a story gives the same updates at the same times when it is repeated", async () => {
  const story = storyOf("renameRoute", { type: "slow", latencyMs: 400 }, { incident: "crash" });
  const summarize = ({ updates }) => updates.map((pod) => pod.map(({ time, answers }) => [time, answers]));
  const first = summarize(await play(releases["0.8.0"], story));
  assert.ok(first[0].length > 2);
  assert.equal(summarize(await play(releases["0.8.0"], story)), first);
});

test("a failing story loses the circumstances that do not matter", async () => {
  const story = storyOf("renameIngresses", { type: "lists hang", resource: "grpcroutes" }, { incident: "crash" });
  const shortest = await shrink(story, (each) => breaks("0.8.0", each, "a bystander does not wait"));
  assert.is(describeStory(shortest), "none /api with helm; grpcroutes lists hang before it; crash; seed 1");
});

test.run();
