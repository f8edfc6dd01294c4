/** Collects the names that users' configurations, scripts and dashboards can refer to, from any release's files. */
import { globSync, readFileSync } from "node:fs";
import { basename, join } from "node:path";
import { isRecord } from "../../../src/common/json.ts";
import { findAclNames } from "../../../src/engine/config/acl-names.ts";
import { mergeAll } from "../../../src/engine/config/index.ts";
import type { HAProxyTemplateConfigSpec } from "../../../src/engine/config/index.ts";
import { DECLARATIONS } from "../../../src/engine/config/setting-rules.ts";
import { parseYaml } from "../../../src/engine/manifest/index.ts";
import { parseTemplate } from "../../../src/engine/templating/syntax/parser.ts";
import type { Expression, Param, Statement } from "../../../src/engine/templating/syntax/tree.ts";
import { objectsIn } from "../../lint/libraries/sources.ts";

/** Settings in which libraries describe themselves. Their content is not a list of settings. */
const CATALOGS = new Set([
  ...DECLARATIONS,
  "annotationDialects",
  "annotationSettings",
  "annotationTypes",
  "migrationCoverage",
  "routeFeatures",
  "routeSteps",
  "unreadGuards",
]);

interface Dialect {
  readonly detect: { readonly annotationPrefixes: readonly string[] };
  readonly annotations: unknown;
}

const keysOf = (value: unknown): string[] => (isRecord(value) ? Object.keys(value) : []);
const label = (kind: string, names: readonly string[]): string[] => names.map((name) => `${kind} ${name}`);

function readFiles(root: string, pattern: string): { path: string; text: string }[] {
  return globSync(pattern, { cwd: root })
    .filter((path) => !path.includes("/tests/"))
    .toSorted()
    .map((path) => ({ path, text: readFileSync(join(root, path), "utf8") }));
}

/** One bundled library, or all of them merged. */
export function readLibraries(root: string, library = "*"): HAProxyTemplateConfigSpec {
  return mergeAll(
    readFiles(root, `charts/haptic/{,charts/}libraries/${library}/**/*.{yaml,lua}`).map(({ path, text }) =>
      path.endsWith(".lua")
        ? { templateSnippets: { [basename(path)]: { template: text } } }
        : (parseYaml(text)[0] as object),
    ),
  );
}

function listPaths(value: unknown): string[] {
  return Object.entries(isRecord(value) ? value : {}).flatMap(([key, child]) => [
    key,
    ...(CATALOGS.has(key) ? [] : listPaths(child).map((path) => `${key}.${path}`)),
  ]);
}

/** `NAME/2` takes two arguments, and `NAME/2+` two or more. */
const withArity = (name: string, params: readonly Param[]): string =>
  params.at(-1)?.variadic === true ? `${name}/${params.length - 1}+` : `${name}/${params.length}`;

function listDeclared(statement: Statement): string[] {
  if (statement.kind === "sequence") return statement.body.flatMap(listDeclared);
  if (statement.kind === "macro") return [withArity(statement.name, statement.params)];
  if (statement.kind === "type") return [statement.name];
  if (statement.kind !== "var") return [];
  return statement.names.map(({ name }, index) => {
    const value = statement.values[index];
    return value?.kind === "func" ? withArity(name, value.params) : name;
  });
}

function listTemplateNames(name: string, text: string): string[] {
  const { body } = parseTemplate(text);
  const exported = body.flatMap(listDeclared).filter((each) => /^[A-Z]/.test(each));
  const patterns = (objectsIn(body) as Expression[]).flatMap((node) =>
    node.kind === "render" && node.glob ? (node.path ?? []) : [],
  );
  return [
    ...label(`export ${name}`, exported),
    ...label("extension-point", patterns),
    ...label("acl", findAclNames(text)),
  ];
}

function listLibraryNames(spec: HAProxyTemplateConfigSpec): string[] {
  const settings = spec.templatingSettings?.extraContext ?? {};
  const dialects = (settings["annotationDialects"] ?? {}) as Record<string, Dialect>;
  const templates = [{ main: spec.haproxyConfig }, spec.templateSnippets, spec.maps, spec.files, spec.k8sResources];
  return [
    ...label("snippet", keysOf(spec.templateSnippets)),
    ...label("file", [spec.maps, spec.files].flatMap(keysOf)),
    ...label("resource", [spec.watchedResources, settings["renamedResources"]].flatMap(keysOf)),
    ...label("setting", [...listPaths(settings), ...keysOf(settings["renamedSettings"])]),
    ...label("route-setting", keysOf(settings["annotationSettings"])),
    ...label("step", keysOf(settings["routeSteps"])),
    ...Object.values(dialects).flatMap(({ detect, annotations }) =>
      keysOf(annotations).map((name) => `annotation ${detect.annotationPrefixes[0]}${name}`),
    ),
    ...templates
      .flatMap((group) => Object.entries<{ readonly template?: string } | undefined>(group ?? {}))
      .flatMap(([name, entry]) => listTemplateNames(name, entry?.template ?? "")),
  ];
}

/** Reads the help texts, which `npm run generate` keeps current. */
function listCommandNames(page: string): string[] {
  return [...page.matchAll(/^Usage: haptic((?: [a-z][a-z-]*)+)(.*?)^```/gms)].flatMap(([, command, help = ""]) => [
    `command${command}`,
    ...label(`flag${command}`, help.match(/(?<=^ {2}(?:-[\w-]+, )?)--?\w[\w-]*/gm) ?? []),
    ...label(`env${command}`, help.match(/(?<=\benv:\s+)[A-Z]\w+/g) ?? []),
  ]);
}

/** Each name starts with its kind, as in `snippet util-names` or `flag render --check`. */
export function collectNames(root: string, libraries = readLibraries(root)): Set<string> {
  const read = (pattern: string): string[] => readFiles(root, pattern).map(({ text }) => text);
  // The page has the computed names too, and a test compares it with the registered metrics.
  const metrics = [
    ...read("src/{**/*metric*,telemetry/*,sidecars/telemetry/*}.ts").flatMap(
      (text) => text.match(/(?<=")haptic_\w*[a-z](?=")/g) ?? [],
    ),
    ...read("docs/{,reference/}metrics.md").flatMap((text) => text.match(/(?<=^\| `)haptic_\w+/gm) ?? []),
  ];
  const values = read("charts/haptic/values.yaml").flatMap((text) => listPaths(parseYaml(text)[0]));
  return new Set([
    ...listLibraryNames(libraries),
    ...read("docs/{cli,reference/cli-flags}.md").flatMap(listCommandNames),
    // Templates compute some ACL names.
    ...label("acl", read("test/golden/rendered/*/haproxy.cfg").flatMap(findAclNames)),
    ...label("metric", metrics),
    ...label("helm-value", values),
  ]);
}
