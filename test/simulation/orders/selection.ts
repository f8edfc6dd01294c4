/** Reads which stories a contributor has chosen. A choice that would play nothing is an error. */
import { EDITS } from "./site.ts";
import { describeFault, describeStory, FAULTS, PATHS, TOOLS } from "./stories.ts";
import { INCIDENTS, type Story } from "./story.ts";

const EXAMPLE = "renameKeys /api with helm; secrets watch lags before it; steady; seed 1";
const TITLE = /^(\S+)(?: and (\S+))? (\S+) with (\S+); (.+) (before|during) it(, on the standby)?; (.+); seed (\d+)$/;

function oneOf<T extends string>(what: string, name: string, names: readonly T[]): T {
  const found = names.find((each) => each === name);
  if (found === undefined) throw new Error(`HAPTIC_STORY has the unknown ${what} "${name}". Use ${names.join(", ")}.`);
  return found;
}

/** The inverse of `describeStory`. */
export function parseStory(title: string): Story {
  const parts = TITLE.exec(title.trim());
  if (parts === null) throw new Error(`HAPTIC_STORY is "${title}". Set it to a whole title, such as "${EXAMPLE}".`);
  const [, edit, nextEdit, path, tool, fault, faultStart, standby, incident, seed] = parts;
  const faultNames = FAULTS.map(describeFault);
  return {
    seed: Number(seed),
    edit: oneOf("edit", edit, Object.keys(EDITS)),
    nextEdit: nextEdit && oneOf("edit", nextEdit, Object.keys(EDITS)),
    path: oneOf("path", path, PATHS),
    tool: oneOf("tool", tool, TOOLS),
    fault: FAULTS[faultNames.indexOf(oneOf("fault", fault, faultNames))]!,
    faultStart,
    onlyStandby: standby !== undefined,
    incident: oneOf("incident", incident, Object.keys(INCIDENTS)),
  };
}

export function selectStories(stories: readonly Story[], pattern: string): Story[] {
  const selected = stories.filter((story) => new RegExp(pattern).test(describeStory(story)));
  if (selected.length > 0) return selected;
  throw new Error(
    [
      `HAPTIC_CASES is "${pattern}", which matches no story. Titles look like "${EXAMPLE}".`,
      "To play a whole title, set HAPTIC_STORY instead.",
      `Edits: ${Object.keys(EDITS).join(", ")}.`,
      `Faults: ${FAULTS.map(describeFault).join(", ")}.`,
    ].join("\n"),
  );
}
