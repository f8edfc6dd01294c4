/** Converts the CRDs to JSON Schemas (draft 7) that also describe the bundled libraries' settings. */
import { readFileSync } from "node:fs";
import { isRecord } from "../../common/json.ts";
import { API_VERSION, CONFIG_KIND, LIBRARY_KIND, mergeAll } from "../../engine/config/index.ts";
import { parseYaml } from "../../engine/manifest/index.ts";
import { packagePath } from "../../common/package-path.ts";
import { buildSettingsSchema, type JsonSchema } from "./settings-schema.ts";

const DRAFT = { $schema: "http://json-schema.org/draft-07/schema#" };

const readPackaged = (path: string): unknown => parseYaml(readFileSync(packagePath(path), "utf8"))[0];

/**
 * An overlay is merged over other objects, so it may leave out required fields, and Helm removes a field that is null.
 */
function convert(openApi: JsonSchema, isOverlay: boolean): JsonSchema {
  const { properties, items, additionalProperties, required, type } = openApi;
  const convertChild = (child: unknown): JsonSchema => convert(child as JsonSchema, isOverlay);
  const isOpen = openApi["x-kubernetes-preserve-unknown-fields"] === true;
  return {
    ...Object.fromEntries(Object.entries(openApi).filter(([key]) => !/^(x-.*|nullable|format|required)$/.test(key))),
    ...(required !== undefined && !isOverlay && { required }),
    ...(typeof type === "string" && isOverlay && { type: [type, "null"] }),
    ...(isRecord(properties) && {
      properties: Object.fromEntries(Object.entries(properties).map(([name, child]) => [name, convertChild(child)])),
      additionalProperties: isOpen,
    }),
    ...(isRecord(additionalProperties) && { additionalProperties: convertChild(additionalProperties) }),
    // Lists are replaced as a whole.
    ...(isRecord(items) && { items: convert(items, false) }),
  };
}

const nest = (path: string, leaf: JsonSchema): JsonSchema =>
  path.split(".").reduceRight((inner, name) => ({ properties: { [name]: inner } }), leaf);

function specSchema(plural: string, isOverlay: boolean, settings: JsonSchema): JsonSchema {
  const crd = readPackaged(`crds/${plural}.yaml`) as {
    spec: { versions: { schema: { openAPIV3Schema: { properties: { spec: JsonSchema } } } }[] };
  };
  const spec = convert(crd.spec.versions[0]!.schema.openAPIV3Schema.properties.spec, isOverlay);
  return mergeAll([spec, nest("templatingSettings.extraContext", settings)]);
}

function objectSchema(kind: string, spec: JsonSchema): JsonSchema {
  return {
    ...DRAFT,
    title: kind,
    type: "object",
    required: ["apiVersion", "kind", "metadata"],
    additionalProperties: false,
    properties: {
      apiVersion: { const: API_VERSION },
      kind: { const: kind },
      metadata: { type: "object", required: ["name"] },
      spec,
      status: { type: "object" },
    },
  };
}

/** Returns the schemas by file name. */
export function buildJsonSchemas(): Record<string, JsonSchema> {
  const settings = buildSettingsSchema();
  const config = specSchema("haproxytemplateconfigs", true, settings);
  const statusPatch = { type: "boolean", description: "Grants the controller patch on the status subresource." };
  return {
    "haproxytemplateconfig.json": objectSchema(CONFIG_KIND, config),
    "haproxytemplatelibrary.json": objectSchema(LIBRARY_KIND, specSchema("haproxytemplatelibraries", false, settings)),
    "settings.json": { ...DRAFT, title: "templatingSettings.extraContext", ...settings },
    "values.json": mergeAll([
      readPackaged("charts/haptic/values.schema.json") as JsonSchema,
      nest("controller.config", config),
      nest("controller.config.watchedResources", { additionalProperties: { properties: { statusPatch } } }),
    ]),
  };
}
