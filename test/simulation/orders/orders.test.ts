/**
 * Plays edits under faults of the API server and the controllers, in simulated time. No story may get worse than
 * results.json records. `HAPTIC_CASES=REGEX` plays the matching stories of all pairs instead, and `HAPTIC_COMPARE=0.8.0`
 * plays them to that release.
 */
import { readFileSync, writeFileSync } from "node:fs";
import { test } from "uvu";
import * as assert from "uvu/assert";
import { loadProduct } from "./product.ts";
import { judge } from "./promises.ts";
import { describeStory, listPairs, listSample, shrink } from "./stories.ts";
import { play } from "./story.ts";

const FILE = new URL("results.json", import.meta.url);
const NO_RESULT = { failedRequests: Infinity, bystanderDelayMs: Infinity, brokenPromises: [] };
const { HAPTIC_CASES: selection, HAPTIC_COMPARE: version, UPDATE_GOLDEN: isUpdating } = process.env;

const product = await loadProduct(version);
const recorded = JSON.parse(readFileSync(FILE, "utf8"));
const isSelected = (title: string): boolean =>
  selection === undefined ? title in recorded : new RegExp(selection).test(title);
const stories = new Map(
  [
    ...(selection === undefined ? listSample(1) : []),
    ...listPairs(1).filter((each) => isSelected(describeStory(each))),
  ].map((story) => [describeStory(story), story]),
);

const check = async (story) => judge(story, await play(product, story));
/** Another order of random numbers moves each backoff a little. */
const isWorse = (now: number, before: number, slack: number): boolean => now > before * 1.25 + slack;

for (const [title, story] of stories) {
  test(title, async () => {
    const { violations, failedRequests, bystanderDelayMs } = await check(story);
    if (isUpdating) {
      const brokenPromises = [...new Set(violations.map(({ promise }) => promise))];
      recorded[title] = { failedRequests, bystanderDelayMs, brokenPromises };
      return writeFileSync(FILE, `${JSON.stringify(recorded, undefined, 2)}\n`);
    }
    const before = recorded[title] ?? NO_RESULT;
    const broken = violations.find(({ promise }) => !before.brokenPromises.includes(promise));
    if (broken !== undefined) {
      const breaksIt = async (each) => (await check(each)).violations.some(({ promise }) => promise === broken.promise);
      assert.unreachable(
        `${broken.promise}: ${broken.text}. Shortest story: ${describeStory(await shrink(story, breaksIt))}`,
      );
    }
    assert.not.ok(isWorse(failedRequests, before.failedRequests, 0), `${failedRequests} requests fail`);
    assert.not.ok(isWorse(bystanderDelayMs, before.bystanderDelayMs, 100), `a bystander waits ${bystanderDelayMs} ms`);
  });
}

test.run();
