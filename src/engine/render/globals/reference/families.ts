/** The documentation of the render's globals, for docs/reference/functions.md. Tests render every example. */
import { type FunctionPageFamily, type HostTypeDeclaration } from "../../../templating/index.ts";
import { GLOBALS, hostTypes } from "../declarations.ts";
import type { Provided, Where } from "./entry.ts";
import { EFFECTS } from "./effects.ts";
import { OBJECTS } from "./objects.ts";
import { OUTPUTS } from "./outputs.ts";
import { SETTINGS } from "./settings.ts";
import { SHARING } from "./sharing.ts";

const FAMILIES: readonly (readonly [title: string, entries: readonly Provided[]])[] = [
  ["Cluster objects", OBJECTS],
  ["Settings and render context", SETTINGS],
  ["Files and the plan", OUTPUTS],
  ["Events, status and HTTP content", EFFECTS],
  ["Shared values", SHARING],
];

const types = hostTypes(new Map([["ALIAS", undefined]]));

/** The declared type of a name: a signature, or the type of a value. */
function declared({ name, where }: Provided): string {
  const [global, ...members] = name.split(".");
  let type = GLOBALS[where === "component" ? "component" : "root"][global!]?.type;
  for (const member of members) {
    const host: HostTypeDeclaration | undefined = type === undefined ? undefined : types[type];
    const method = host?.methods?.[member];
    if (method === undefined) type = host?.members?.[member];
    else if (typeof method === "string") type = method;
    else type = method.signature;
  }
  if (type === undefined) throw new TypeError(`${name} is not declared`);
  return type;
}

const PLACES: Readonly<Record<Where, string>> = {
  both: "",
  root: " Only in haproxy.cfg, maps, files, certificates and k8sResources.",
  component: " Only in incremental snippets.",
};

const CONFIGURATION_ONLY: Readonly<Record<Where, string>> = {
  ...PLACES,
  both: " Only in haproxy.cfg and incremental snippets.",
  root: " Only in haproxy.cfg.",
};

/** The sections of the reference page for render globals. */
export const providedFamilies: readonly FunctionPageFamily[] = FAMILIES.map(([title, entries]) => ({
  title,
  functions: entries.map((entry) => {
    const type = declared(entry);
    return {
      name: entry.name,
      signature: type.startsWith("func(") ? type : `${entry.name} ${type}`,
      doc: entry.doc + (entry.inConfiguration ? CONFIGURATION_ONLY : PLACES)[entry.where],
      examples: entry.examples ?? [],
      component: entry.where === "component",
      inConfiguration: entry.inConfiguration === true,
    };
  }),
}));
