/** The snippets of earlier releases, for tests of users' copies. */
import * as assert from "uvu/assert";
import { readLibraries } from "../../tools/release/names/collect.ts";
import { releaseSource } from "../parts/release-source.ts";
import type { Version } from "./releases.ts";

/** The returned function copies a snippet of that release, and replaces a part of its text. */
export async function snippetsOf(version: Version) {
  const { templateSnippets } = readLibraries(await releaseSource(version));
  return (name: string, from = "", to = "") => {
    assert.ok(templateSnippets[name].template.includes(from), from);
    return { [name]: templateSnippets[name].template.replace(from, () => to) };
  };
}

export const toSnippets = (templates: Record<string, string>) =>
  Object.fromEntries(Object.entries(templates).map(([name, template]) => [name, { template }]));
