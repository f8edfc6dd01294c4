/** Keeps an untrusted checkout away from what the command trusts: its programs and the files that flags name. */
import { existsSync, realpathSync } from "node:fs";
import { delimiter, isAbsolute, relative, sep } from "node:path";
import { UsageError } from "../../../common/errors.ts";
import { SETTINGS_FILE } from "../../../toolkit/repository/index.ts";
import { assertNoFetch, type VersionFlags } from "../versions.ts";

const isInside = (path: string, directory: string): boolean =>
  existsSync(path) && [path, realpathSync(path)].some((each) => relative(directory, each).split(sep)[0] !== "..");

/** Jobs and `npm run` add directories of the checkout to PATH, where a commit could put its own `git` or `helm`. */
export function removeFromSearchPath(root: string, notes: Set<string>): void {
  const directories = (process.env["PATH"] ?? "").split(delimiter);
  const trusted = directories.filter((each) => isAbsolute(each) && !isInside(each, root));
  for (const each of new Set(directories).difference(new Set(trusted))) {
    notes.add(`ignoring ${each || "."} in PATH, because the commit could put programs there`);
  }
  // An empty PATH would stand for the current directory.
  process.env["PATH"] = trusted.join(delimiter) || "/usr/bin:/bin";
}

export function checkTrustedInputs(root: string, flags: VersionFlags): void {
  assertNoFetch(flags);
  const inside = [...flags.file, ...flags.values, ...flags["schema-dir"]].find((path) => isInside(path, root));
  const around = flags.file.find((path) => flags.recursive && existsSync(path) && isInside(root, realpathSync(path)));
  if (inside === undefined && around === undefined) return;
  const problem = inside === undefined ? `${around} contains the checkout` : `${inside} is part of the checkout`;
  throw new UsageError(
    `${problem}, but -f, --values and --schema-dir are trusted`,
    `With --untrusted, name it in ${SETTINGS_FILE} on the target branch, or keep it outside the checkout.`,
  );
}
