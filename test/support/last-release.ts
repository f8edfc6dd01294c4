/** Loads the modules of the last release from Git history. They use today's npm packages. */
import { registerHooks } from "node:module";
import { pathToFileURL } from "node:url";
import { releaseSource } from "../parts/images.ts";

export const LAST_RELEASE = { version: "0.4.0", commit: "3e200a2e" };

const root = pathToFileURL(`${await releaseSource(LAST_RELEASE.commit)}/`).href;

registerHooks({
  resolve(specifier, context, next) {
    const isPackage = context.parentURL?.startsWith(root) && !specifier.startsWith(".");
    return next(specifier, isPackage ? { ...context, parentURL: import.meta.url } : context);
  },
});

/** The exports of these files, whose paths start at the root of the repository. */
export async function importReleased(...paths: readonly string[]) {
  return Object.assign({}, ...(await Promise.all(paths.map((path) => import(root + path)))));
}
