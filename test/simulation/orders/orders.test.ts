// runner: tier ci
// runner: own process
// runner: limit 900 s
// runner: shares 6
/**
 * Plays edits under faults of the API server and the controllers, in simulated time. CI plays each edit and each fault
 * once, and the full tier every pair. `HAPTIC_CASES=REGEX` plays the matching stories of all pairs instead,
 * `HAPTIC_STORY=TITLE` plays any one story, and `HAPTIC_COMPARE=0.8.0` plays them to that release.
 */
import { readFileSync } from "node:fs";
import { test } from "uvu";
import * as assert from "uvu/assert";
import { isFullTier, isOwnShare, testSeed } from "../../support/tier.ts";
import { EXCEPTIONS } from "./exceptions.ts";
import { loadProduct } from "./product.ts";
import { judge } from "./promises.ts";
import { parseStory, selectStories } from "./selection.ts";
import { describeStory, listPairs, listSample, shrink, storyOf } from "./stories.ts";
import { play, type Story } from "./story.ts";

const { HAPTIC_CASES: selection, HAPTIC_STORY: title, HAPTIC_COMPARE: version } = process.env;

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

function chooseStories(): Story[] {
  if (title !== undefined) return [parseStory(title)];
  const playsPairs = isFullTier || selection !== undefined;
  return selectStories([...(playsPairs ? listPairs : listSample)(testSeed(1)), ...RARE], selection ?? "");
}

const stories = chooseStories().filter((_, index) => isOwnShare(index));
const product = await loadProduct(version);
const findVerdict = async (story) => judge(story, await play(product, story));

for (const story of stories) {
  test(describeStory(story), async () => {
    const { violations, failedRequests, bystanderDelayMs } = await findVerdict(story);
    if ((title ?? selection) !== undefined) {
      const figures = `${failedRequests} failed requests, another team's endpoint took ${bystanderDelayMs} ms`;
      console.log(`\n  note: ${describeStory(story)}: ${figures}`);
    }
    const [broken] = violations;
    if (broken !== undefined) {
      const breaksIt = async (each) =>
        (await findVerdict(each)).violations.some(({ promise }) => promise === broken.promise);
      const shortest = await shrink(story, breaksIt);
      assert.unreachable(
        `${broken.promise}: ${broken.text}. Shortest story: HAPTIC_STORY='${describeStory(shortest)}'`,
      );
    }
  });
}

test("a title gives its story back", () => {
  for (const story of [...listPairs(1), ...RARE]) assert.equal(parseStory(describeStory(story)), story);
});

test("a choice that would play nothing names the choices", () => {
  assert.throws(() => selectStories(RARE, "renameKey$"), /matches no story.*renameKeys.*secrets watch lags/s);
  assert.throws(() => parseStory("renameKeys"), /a whole title/);
  assert.throws(() => parseStory("none /api with helm; late before it; steady; seed 1"), /fault "late".*unreachable/);
});

test("the checker allows exactly the exceptions that the manual lists", () => {
  const page = readFileSync(new URL("../../../docs/concepts/lost-inputs.md", import.meta.url), "utf8");
  const [, table] = /## What can fail or wait\n.*?\|---\|\n(.*?)\n\n/s.exec(page)!;
  const causes = table!.split("\n").map((row) => row.split("|")[1]!.trim());
  assert.equal(causes.toSorted(), Object.keys(EXCEPTIONS).toSorted());
});

test.run();
