/** Loads the modules of a release from Git history. They use today's npm packages. */
import { registerHooks } from "node:module";
import { pathToFileURL } from "node:url";
import { releaseSource } from "../parts/release-source.ts";
import { LAST_RELEASE, type Version } from "./releases.ts";

const roots = new Set<string>();

registerHooks({
  resolve(specifier, context, next) {
    const isPackage = !specifier.startsWith(".") && roots.values().some((root) => context.parentURL?.startsWith(root));
    return next(specifier, isPackage ? { ...context, parentURL: import.meta.url } : context);
  },
});

/** The exports of these files, whose paths start at the root of the repository. */
export async function importFrom(version: Version, ...paths: readonly string[]) {
  const root = pathToFileURL(`${await releaseSource(version)}/`).href;
  roots.add(root);
  return Object.assign({}, ...(await Promise.all(paths.map((path) => import(root + path)))));
}

export const importReleased = (...paths: readonly string[]) => importFrom(LAST_RELEASE, ...paths);
