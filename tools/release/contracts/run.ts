/** Part of `npm run check names`. With --frozen, it instead lists the names that must stay, and patterns' variables. */
import { releaseSource } from "../../../test/parts/release-source.ts";
import { LAST_RELEASE } from "../../../test/support/releases.ts";
import { ROOT } from "../../lint/libraries/sources.ts";
import { checkContracts } from "./check.ts";
import { Libraries, readEachLibrary } from "./libraries.ts";
import { Release } from "./release.ts";

const release = new Release(await releaseSource(LAST_RELEASE));

if (process.argv.includes("--frozen")) {
  for (const name of [...release.frozen].toSorted()) {
    const variables = release.patterns.has(name) ? release.variablesOf(name) : [];
    console.log([release.findOwner(name)!.name, name, ...variables].join(" "));
  }
} else {
  const problems = checkContracts(release, new Libraries(readEachLibrary(ROOT)));
  for (const problem of problems) console.error(problem);
  process.exitCode = problems.length === 0 ? 0 : 1;
}
