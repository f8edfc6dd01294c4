/**
 * `npm run check names`. With the arguments VERSION FOLDER, it instead records the names of the release whose files
 * are in FOLDER, which is needed after collect.ts has learned a new kind of name.
 */
import { resolve } from "node:path";
import { checkReleasedNames } from "./check.ts";
import { collectNames, readLibraries } from "./collect.ts";
import { recordNames } from "./list.ts";
import { omitInternal } from "./public.ts";

const root = resolve(import.meta.dirname, "../../..");
const [version, folder] = process.argv.slice(2);

if (version !== undefined && folder !== undefined) {
  recordNames(root, version, omitInternal(folder, collectNames(folder), readLibraries(folder)));
} else {
  const problems = checkReleasedNames(root);
  for (const problem of problems) console.error(problem);
  process.exitCode = problems.length === 0 ? 0 : 1;
}
