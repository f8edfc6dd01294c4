/** `haptic schemas json`: writes JSON Schemas for the YAML language server. */
import { join } from "node:path";
import { replaceFile } from "../common/replace-file.ts";
import { createOutputDirectory } from "./output/directory.ts";
import { say } from "./output/print.ts";
import { defineCommand } from "./program/command.ts";
import { buildJsonSchemas } from "./schemas/json-schemas.ts";

export const command = defineCommand({
  description:
    "Write JSON Schemas for HAProxyTemplateConfig, HAProxyTemplateLibrary, the bundled libraries' settings and the Helm values.",
  flags: { "output-dir": { value: "dir", default: ".haptic", help: "Directory to write to" } },
  epilog: "Use one with a first line such as: # yaml-language-server: $schema=.haptic/haproxytemplateconfig.json",
  run({ "output-dir": directory }) {
    const schemas = Object.entries(buildJsonSchemas());
    createOutputDirectory(directory);
    for (const [name, schema] of schemas) replaceFile(join(directory, name), `${JSON.stringify(schema, null, 2)}\n`);
    say(`${schemas.map(([name]) => name).join(", ")} written to ${directory}`);
    return 0;
  },
});
