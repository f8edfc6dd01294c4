/** Formats names for the product, which warns about those that are not public, and dates users' copies. */
import type { HAProxyTemplateConfigSpec } from "../../../src/engine/config/index.ts";
import { INTERNAL, readReleased } from "./list.ts";
import { listPublicNames } from "./public.ts";

export const STABLE_FILE = "src/engine/config/interface/stable-names.generated.ts";

/** One field for each kind, with the names of that kind. */
function formatFields(names: readonly string[], kinds: readonly string[]): string {
  const fields = kinds.map((kind) => {
    const own = names.filter((name) => name.startsWith(`${kind} `)).map((name) => name.split(" ").slice(1).join("."));
    return `    "${kind}": "${own.join(" ")}",\n`;
  });
  return fields.join("");
}

export function formatStableNames(root: string, libraries: HAProxyTemplateConfigSpec): string {
  const publicNames = listPublicNames(libraries);
  const releases = new Map<string, string>();
  for (const [line, release] of [...readReleased(root), ...publicNames.map((name) => [name, "next"] as const)]) {
    const name = line.replace(INTERNAL, "");
    if (!name.startsWith("export ") && !releases.has(name)) releases.set(name, release);
  }
  const entries = [...Map.groupBy(releases.keys(), (name) => releases.get(name))].map(
    ([release, names]) => `  { release: "${release}",\n${formatFields(names, ["snippet", "route-setting"])}  },\n`,
  );
  return `// Generated from released.txt and the libraries' public.yaml by \`npm run generate\`. Do not edit.
// Names are separated by spaces. An export is SNIPPET.NAME.
export const PUBLIC_NAMES = {
${formatFields(publicNames, ["snippet", "export"])}};

// Each release has the names that it had first.
export const NAMES_BY_RELEASE: readonly Readonly<Record<string, string>>[] = [
${entries.join("")}];
`;
}
