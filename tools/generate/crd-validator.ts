/**
 * Compiles the schemas of the configuration CRDs with ajv, which cannot run in HAPTIC itself because it generates code.
 *
 *     node tools/generate/crd-validator.ts            writes src/toolkit/input/crd-validator.generated.ts
 *     node tools/generate/crd-validator.ts --check    fails if that file is out of date
 */
import { readFileSync, writeFileSync } from "node:fs";
import { Ajv } from "ajv";
import standalone from "ajv/dist/standalone/index.js";
import { isRecord } from "../../src/common/json.ts";
import { parseYaml } from "../../src/engine/manifest/index.ts";

type Schema = Record<string, unknown> & { readonly properties: Record<string, Schema> };

/** Drops descriptions and CEL rules. src/engine/config/structure.ts checks what the rules check. */
function readSchema(plural: string): Schema {
  const [crd] = parseYaml(readFileSync(new URL(`../../crds/${plural}.yaml`, import.meta.url), "utf8"));
  const { spec } = crd as { spec: { versions: { schema: { openAPIV3Schema: Schema } }[] } };
  const text = JSON.stringify(spec.versions[0]!.schema.openAPIV3Schema.properties["spec"], (key, value: unknown) =>
    ["description", "format", "x-kubernetes-validations"].includes(key) && !isRecord(value) ? undefined : value,
  );
  return JSON.parse(text) as Schema;
}

const schemas = {
  HAProxyTemplateConfig: readSchema("haproxytemplateconfigs"),
  HAProxyTemplateLibrary: readSchema("haproxytemplatelibraries"),
};
const ajv = new Ajv({ strict: false, allErrors: true, inlineRefs: false, code: { source: true, esm: true } });

// The two kinds share most fields. Each distinct field is compiled once.
const ids = new Map<string, string>();
function reference(schema: Schema): { $ref: string } {
  const text = JSON.stringify(schema);
  if (!ids.has(text)) {
    ids.set(text, `f${ids.size}`);
    ajv.addSchema(schema, ids.get(text));
  }
  return { $ref: ids.get(text)! };
}
for (const [kind, schema] of Object.entries(schemas)) {
  const properties = Object.fromEntries(
    Object.entries(schema.properties).map(([name, field]) => [name, reference(field)]),
  );
  ajv.addSchema({ ...schema, properties }, kind);
}

const code = standalone
  .default(ajv, { validateConfigSpec: "HAProxyTemplateConfig", validateLibrarySpec: "HAProxyTemplateLibrary" })
  .replace('require("ajv/dist/runtime/ucs2length").default', "countCharacters")
  .replaceAll(/schemaPath:"[^"]*",/g, "")
  .replaceAll("function validate", "\nfunction validate");
const text = `// Generated from crds/ by \`npm run generate crds\`. Do not edit.
// @ts-nocheck
import ucs2length from "ajv/dist/runtime/ucs2length.js";
// Ajv's loop is slow for long templates, and only a text with surrogates needs it.
const countCharacters = (text) => (/[\\ud800-\\udbff]/.test(text) ? ucs2length.default(text) : text.length);
export const specSchemas: Readonly<Record<string, object>> = ${JSON.stringify(schemas)};
${code}
`;

const target = new URL("../../src/toolkit/input/crd-validator.generated.ts", import.meta.url);
if (!process.argv.includes("--check")) {
  writeFileSync(target, text);
} else if (readFileSync(target, "utf8") !== text) {
  console.error("src/toolkit/input/crd-validator.generated.ts is out of date; run npm run generate crds");
  process.exitCode = 1;
}
