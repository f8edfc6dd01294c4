/** Formats the released and public names for the product, which warns about all others. */
import type { HAProxyTemplateConfigSpec } from "../../../src/engine/config/index.ts";
import { readReleased } from "./list.ts";
import { listPublicNames, withoutArity } from "./public.ts";

export const STABLE_FILE = "src/engine/config/interface/stable-names.generated.ts";

export function formatStableNames(root: string, libraries: HAProxyTemplateConfigSpec): string {
  const releases = new Map<string, string>();
  for (const [name, release] of [...readReleased(root), ...listPublicNames(libraries).map((each) => [each, "next"])]) {
    if (!releases.has(withoutArity(name!))) releases.set(withoutArity(name!), release!);
  }
  const entries = [...Map.groupBy(releases.keys(), (name) => releases.get(name))].map(([release, names]) => {
    const fields = ["snippet", "export", "route-setting"].map((kind) => {
      const own = names.filter((name) => name.startsWith(`${kind} `)).map((name) => name.split(" ").slice(1).join("."));
      return `    "${kind}": "${own.join(" ")}",\n`;
    });
    return `  { release: "${release}",\n${fields.join("")}  },\n`;
  });
  return `// Generated from released.txt and the libraries' public.yaml by \`npm run generate\`. Do not edit.
// Each release has the names that it had first, separated by spaces. An export is SNIPPET.NAME.
export const STABLE_NAMES: readonly Readonly<Record<string, string>>[] = [
${entries.join("")}];
`;
}
