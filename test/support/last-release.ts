/** Loads the modules of a release from Git history. They use today's npm packages. */
import { registerHooks } from "node:module";
import { pathToFileURL } from "node:url";
import { releaseSource } from "../parts/images.ts";

export const LAST_RELEASE = { version: "0.6.0", commit: "67fac2f6" };
export const RELEASE_0_5 = { version: "0.5.0", commit: "76ca43f4" };
/** The first release whose configurations need no edit for an upgrade. */
export const RELEASE_0_4 = { version: "0.4.0", commit: "3e200a2e" };
export const COMPATIBLE_RELEASES = [RELEASE_0_4, RELEASE_0_5, LAST_RELEASE];

const roots = new Set<string>();

registerHooks({
  resolve(specifier, context, next) {
    const isPackage = !specifier.startsWith(".") && roots.values().some((root) => context.parentURL?.startsWith(root));
    return next(specifier, isPackage ? { ...context, parentURL: import.meta.url } : context);
  },
});

/** The exports of these files, whose paths start at the root of the repository. */
export async function importFrom({ commit }: { readonly commit: string }, ...paths: readonly string[]) {
  const root = pathToFileURL(`${await releaseSource(commit)}/`).href;
  roots.add(root);
  return Object.assign({}, ...(await Promise.all(paths.map((path) => import(root + path)))));
}

export const importReleased = (...paths: readonly string[]) => importFrom(LAST_RELEASE, ...paths);
