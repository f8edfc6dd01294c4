/** Writes YAML that kubectl and this reader parse back to the same value. */
import { defineScalarTag, dump, DUMP_SCHEMA, NOT_RESOLVED } from "js-yaml";
import { resolvePlain } from "./scalars.ts";

/** Also writes bigints. */
const integers = defineScalarTag("tag:yaml.org,2002:int", {
  implicit: true,
  resolve: (text) => {
    const value = resolvePlain(text);
    return typeof value === "bigint" || Number.isInteger(value) ? value : NOT_RESOLVED;
  },
  identify: (value) => typeof value === "bigint" || Number.isSafeInteger(value),
  represent: String,
});

/** Forces quotes around strings that only kubectl takes for numbers, or that look like a document marker. */
const otherScalars = defineScalarTag("!ambiguous", {
  implicit: true,
  resolve: (text) => (resolvePlain(text) === text && !/^(---|\.\.\.)/.test(text) ? NOT_RESOLVED : text),
  identify: () => false,
});

export function formatYaml(value: unknown): string {
  return dump(value, {
    schema: DUMP_SCHEMA.withTags(integers, otherScalars),
    lineWidth: -1,
    noRefs: true,
    skipInvalid: true,
  });
}
