/** Keeps the reader inside a version that someone else has written. */
import { existsSync, lstatSync, readdirSync, realpathSync } from "node:fs";
import { join, relative, resolve, sep } from "node:path";
import { InputError } from "../../../common/input-error.ts";
import { ofFile } from "../problems.ts";

/** Hidden entries are read only as part of a chart. */
function* listLinks(directory: string, isInChart: boolean): Generator<string> {
  const readsHidden = isInChart || existsSync(join(directory, "Chart.yaml"));
  for (const entry of readdirSync(directory, { withFileTypes: true })) {
    if (entry.name === ".git" || (entry.name.startsWith(".") && !readsHidden)) continue;
    const path = join(directory, entry.name);
    if (entry.isSymbolicLink()) yield path;
    else if (entry.isDirectory()) yield* listLinks(path, readsHidden);
  }
}

/** A hidden target, such as .git/config, is the job's rather than the version's. */
function staysInside(link: string, root: string): boolean {
  const names = existsSync(link) ? relative(root, realpathSync.native(link)).split(sep) : [".."];
  return !names.some((name) => name.startsWith("."));
}

/** Throws InputError if `root` is reached through a symbolic link, or has one that leaves it. */
export function assertNoEscapingLinks(root: string): void {
  if (root === "-" || !existsSync(root)) return;
  if (realpathSync.native(root) !== resolve(root)) {
    throw new InputError([
      ofFile(root, "--untrusted rejects a path through a symbolic link; pass the real path, or -"),
    ]);
  }
  if (!lstatSync(root).isDirectory()) return;
  const escaping = [...listLinks(root, false)].filter((link) => !staysInside(link, root));
  const message = `--untrusted rejects a symbolic link unless it leads to a visible file in ${root}; replace it with a copy`;
  if (escaping.length > 0) throw new InputError(escaping.map((link) => ofFile(link, message)));
}
