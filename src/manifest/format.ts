/** Writes YAML that kubectl and this reader parse back to the same value. */
import { defineScalarTag, dump, DUMP_SCHEMA, NOT_RESOLVED } from "js-yaml";
import { resolvePlain } from "./scalars.ts";

/** Writes bigints, and forces quotes around strings that only kubectl's rules take for numbers, such as `0X1F`. */
const kubectlNumber = defineScalarTag("!number", {
  implicit: true,
  resolve: (text) => (typeof resolvePlain(text) === "string" ? NOT_RESOLVED : text),
  identify: (value) => typeof value === "bigint",
  represent: String,
  representTagName: () => "tag:yaml.org,2002:int",
});

export function formatYaml(value: unknown): string {
  return dump(value, { schema: DUMP_SCHEMA.withTags(kubectlNumber), lineWidth: -1, noRefs: true, skipInvalid: true });
}
