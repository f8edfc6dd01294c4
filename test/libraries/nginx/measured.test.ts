import { readFileSync } from "node:fs";
import { test } from "uvu";
import * as assert from "uvu/assert";
import { loadCoverage } from "../../../tools/generate/annotation-coverage.ts";

const read = (...files) => files.map((file) => readFileSync(new URL(file, import.meta.url), "utf8")).join("");
const translation = read("oracle-config.ts");
const compared = read("annotations.test.ts", "connections.test.ts", "rates.test.ts");
const followed = read("controller-code.test.ts");
/** The comparisons with NGINX use only this annotation's default, so oracle-config.ts need not translate it. */
const NEEDS_NO_DIRECTIVE = new Set(["auth-secret-type"]);

test("every ingress-nginx annotation that HAPTIC lists as supported is used in an NGINX compatibility test", () => {
  const { annotations } = loadCoverage().find(({ library }) => library === "nginx-ingress");
  const names = annotations.filter(({ status }) => status === "supported").map(({ name }) => name);
  const isTranslated = (name) => translation.includes(`"${name}"`) || NEEDS_NO_DIRECTIVE.has(name);
  const isMeasured = (name) =>
    (compared.includes(`"${name}":`) && isTranslated(name)) || followed.includes(`"${name}":`);
  assert.ok(names.length > 50);
  assert.equal(
    names.filter((name) => !isMeasured(name)),
    [],
  );
});

test.run();
