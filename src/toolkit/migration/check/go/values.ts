/** Translates the Helm values of Go HAPTIC, and restores its defaults. */
import { readFileSync } from "node:fs";
import { isRecord } from "../../../../common/json.ts";
import { packagePath } from "../../../../common/package-path.ts";
import { mergeAll } from "../../../../engine/config/index.ts";
import { loadCatalog } from "../gateway/catalog.ts";
import { dig, textAt } from "../gateway/objects.ts";
import type { Finding, Subject } from "../types.ts";
import { applyValues, get, nest, type Settings, settingsOf } from "../values.ts";
import { type Difference, findingOf, loadGoCatalog } from "./catalog.ts";
import { goSettingFindings } from "./settings.ts";

const ID = "HelmValues go-haptic/values";

/** The schema of a value, `{}` inside a free-form one, or undefined if the chart rejects the name. */
function schemaAt(root: unknown, path: readonly string[]): unknown {
  return path.reduce((parent, key) => {
    const own = dig(parent, "properties", key) ?? dig(parent, "additionalProperties") ?? (parent && {});
    const reference = textAt(own, "$ref");
    return reference === "" ? own || undefined : dig(root, ...reference.split("/").slice(1));
  }, root);
}

/** With `checked`, a translated value that those values lack counts as lost. */
export function translateGoValues(old: object, checked?: Settings): { helmValues: object; subject: Subject } {
  const { renamed, omitted, protective, defaults, beside } = loadGoCatalog();
  const root: unknown = JSON.parse(readFileSync(packagePath("charts/haptic/values.schema.json"), "utf8"));
  const restricted = new RegExp(loadCatalog().restricted, "i");
  const listed = [...Object.keys(renamed), ...Object.keys(omitted)];
  const values: Record<string, unknown> = {};
  const findings: Finding[] = [];

  function carry(key: string, path: string, value: unknown, difference: Difference): void {
    values[path] = value;
    const isPrivate = path.startsWith("haproxy.service.") && restricted.test(JSON.stringify([path, value]));
    const security = isPrivate || (defaults[path]?.security === true && value === defaults[path].value);
    findings.push({ ...findingOf(ID, key, difference), security, helmValues: [path] });
  }

  function visit(key: string, inherited: string, value: unknown): void {
    const path = Object.hasOwn(renamed, key) ? renamed[key]! : inherited;
    const schema = schemaAt(root, path.split("."));
    const hasFields =
      dig(schema, "additionalProperties") === false || listed.some((each) => each.startsWith(`${key}.`));
    const given = key.endsWith(".logLevel") && typeof value === "string" ? value.toLowerCase() : value;
    const choices = dig(schema, "enum");
    if (Object.hasOwn(omitted, key)) {
      findings.push(findingOf(ID, key, { status: "lost", ...omitted[key]! }));
    } else if (isRecord(value) && hasFields) {
      for (const [name, each] of Object.entries(value)) {
        if (each !== null) visit(`${key}.${name}`, `${path}.${name}`, each);
      }
    } else if (hasFields) {
      findings.push(findingOf(ID, key, { status: "lost", note: "It must be a map here." }));
    } else if (schema === undefined && /^\w+\.podSpec\.\w+$/.test(key)) {
      carry(key, key, value, { status: "same", note: "" });
    } else if (schema === undefined || (Array.isArray(choices) && !choices.includes(given))) {
      const security = new RegExp(protective).test(key);
      findings.push(findingOf(ID, key, { status: "lost", note: "This chart has no such value.", security }));
    } else if (key === "controller.config") {
      carry(key, path, given, { status: "unverified", note: "Check its settings with haptic preflight --strict." });
    } else {
      carry(key, path, given, { status: "same", note: path === key ? "" : `It becomes ${path}.` });
    }
  }

  for (const [key, value] of Object.entries(old)) if (value !== null) visit(key, key, value);
  for (const [path, { value, note }] of Object.entries(defaults)) {
    if ((values[path] ?? get(old, path) ?? null) !== null) continue;
    if (value === undefined) findings.push(findingOf(ID, path, { note }));
    else carry(path, path, value, { note: `${note} The suggested values restore it.` });
  }
  const helmValues = mergeAll([beside, ...Object.entries(values).map(([path, value]) => nest(path, value))]);
  findings.push(...goSettingFindings(ID, settingsOf(helmValues), checked));
  return {
    helmValues,
    subject: {
      kind: "HelmValues",
      namespace: "go-haptic",
      name: "values",
      findings: checked ? findings.map((each) => applyValues(each, { values }, checked)) : findings,
    },
  };
}
