// runner: tier ci
// runner: own process
// runner: limit 900 s
// runner: shares 6
/**
 * Plays edits under faults of the API server and the controllers, in simulated time. CI plays each edit and each fault
 * once, and the full tier every pair. `HAPTIC_CASES=REGEX` plays the matching stories of all pairs instead, and
 * `HAPTIC_COMPARE=0.8.0` plays them to that release.
 */
import { readFileSync } from "node:fs";
import { test } from "uvu";
import * as assert from "uvu/assert";
import { isFullTier, isOwnShare, testSeed } from "../../support/tier.ts";
import { EXCEPTIONS } from "./exceptions.ts";
import { loadProduct } from "./product.ts";
import { judge } from "./promises.ts";
import { describeStory, listPairs, listSample, shrink, storyOf } from "./stories.ts";
import { play } from "./story.ts";

const { HAPTIC_CASES: selection, HAPTIC_COMPARE: version } = process.env;
const product = await loadProduct(version);
const findViolations = async (story) => judge(story, await play(product, story)).violations;

/** Orders that few seeds choose. */
const RARE = [
  // The standby's own list, for the targets of the removed policy, already fails when it takes over.
  {
    ...storyOf("renameTlsPolicy", { type: "lists hang", resource: "httproutes" }, 1),
    faultStart: "during",
    incident: "crash",
    nextEdit: undefined,
  },
];

const playsPairs = isFullTier || selection !== undefined;
const stories = [...(playsPairs ? listPairs : listSample)(testSeed(1)), ...RARE].filter(
  (story, index) => isOwnShare(index) && new RegExp(selection ?? "").test(describeStory(story)),
);

for (const story of stories) {
  test(describeStory(story), async () => {
    const [broken] = await findViolations(story);
    if (broken === undefined) return;
    const breaksIt = async (each) => (await findViolations(each)).some(({ promise }) => promise === broken.promise);
    const shortest = await shrink(story, breaksIt);
    assert.unreachable(`${broken.promise}: ${broken.text}. Shortest story: ${describeStory(shortest)}`);
  });
}

test("the checker allows exactly the exceptions that the manual lists", () => {
  const page = readFileSync(new URL("../../../docs/concepts/lost-inputs.md", import.meta.url), "utf8");
  const [, table] = /## What can fail or wait\n.*?\|---\|\n(.*?)\n\n/s.exec(page)!;
  const causes = table!.split("\n").map((row) => row.split("|")[1]!.trim());
  assert.equal(causes.toSorted(), Object.keys(EXCEPTIONS).toSorted());
});

test.run();
