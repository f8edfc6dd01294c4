/** The pages whose manifests have a sessionPersistence. Each gives the form of Gateway API 1.7 in a comment. */
import { globSync, readFileSync } from "node:fs";
import { join, relative, resolve } from "node:path";

const root = resolve(import.meta.dirname, "../../..");
const BOTH_FORMS = /^( +)sessionPersistence: .*\n +# With the CRDs of Gateway API 1\.7, instead:\n +# /gm;

/** `earlier` is the page as it is written, and `later` has each comment in place of its field. */
export const sessionPages = globSync("docs/**/*.md", { cwd: root })
  .map((path) => ({ name: relative("docs", path), earlier: readFileSync(join(root, path), "utf8") }))
  .filter(({ earlier }) => /^[ -]+sessionPersistence:/m.test(earlier))
  .map((page) => ({ ...page, later: page.earlier.replaceAll(BOTH_FORMS, "$1") }));
