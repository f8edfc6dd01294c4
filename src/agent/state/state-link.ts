/** Creates the `--state-file` link, which points to the file that describes the active set of HAProxy's files. */
import { lstatSync, mkdirSync } from "node:fs";
import { dirname, join, relative } from "node:path";
import { messageOf } from "../../common/errors.ts";
import { linkTarget, replaceLink } from "./symlinks.ts";
import { CURRENT_LINK, STATE_FILE } from "../wire/validate-paths.ts";

/**
 * Creates the link, or returns why that failed. Each set has its own state file, so that one rename switches both files
 * and state. The agent itself never reads through this link.
 */
export function linkState(baseDir: string, stateFile: string): string | undefined {
  const state = join(baseDir, CURRENT_LINK, STATE_FILE);
  const isInside = stateFile.startsWith(`${baseDir}/`);
  const target = isInside ? relative(dirname(stateFile), state) : state;
  try {
    const present = lstatSync(stateFile, { throwIfNoEntry: false });
    if (present !== undefined && !(present.isSymbolicLink() && isStateOf(linkTarget(stateFile)))) {
      return "the path already exists";
    }
    if (present !== undefined && linkTarget(stateFile) === target) return undefined;
    mkdirSync(dirname(stateFile), { recursive: true });
    replaceLink(stateFile, target);
    return undefined;
  } catch (error) {
    return messageOf(error);
  }
}

/** Whether a link with this target was created by an agent. */
const isStateOf = (target: string | undefined): boolean => target?.endsWith(join(CURRENT_LINK, STATE_FILE)) === true;
