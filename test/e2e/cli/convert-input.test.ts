// runner: tier full
// runner: needs haproxy
// runner: limit 400 s
/** `haptic convert` with incomplete values, and with its output in a file. */
import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import { closeSync, openSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { test } from "uvu";
import { ingress } from "../../libraries/harness/objects.ts";
import { testHaproxy } from "../../support/parts.ts";
import { asList } from "./convert/site.ts";
import { Folder, root } from "./harness.ts";

const GUARDS = {
  "haproxy.org/allow-list": "haproxytech",
  "haproxy.com/allow-list": "haproxytech",
  "haproxy-ingress.github.io/allowlist-source-range": "haproxyIngress",
  "ingress.kubernetes.io/whitelist-source-range": "haproxyIngress",
  "nginx.ingress.kubernetes.io/whitelist-source-range": "nginxIngress",
};
const folder = new Folder().write({
  "values.yaml": "sharedAddress: {namespaces: [infra]}",
  "all.json": asList([
    ingress("open", { "open.test/": "web" }),
    ...Object.keys(GUARDS).map((key, index) =>
      ingress(`guarded-${index}`, { [`guarded-${index}.test/`]: "web" }, {}, { [key]: "10.0.0.0/8" }),
    ),
  ]),
});

function convertInto(file: string, ...flags: string[]) {
  const output = openSync(join(folder.path, file), "w");
  const args = ["convert", "--haproxy", testHaproxy("3.4")!, "-f", "all.json", "--values", "values.yaml", ...flags];
  const { status, stderr } = spawnSync(process.execPath, [join(root, "bin/haptic.mjs"), ...args], {
    cwd: folder.path,
    stdio: ["ignore", output, "pipe"],
    encoding: "utf8",
  });
  closeSync(output);
  return { status, report: stderr, objects: readFileSync(join(folder.path, file), "utf8") };
}

const first = convertInto("first batch.yaml");

test("an Ingress with annotations of a disabled library is not converted, and the reason names the Helm value", () => {
  assert.equal(first.status, 1, first.report);
  assert.match(first.objects, /open\.test/);
  assert.doesNotMatch(first.objects, /guarded/);
  for (const [key, library] of Object.entries(GUARDS)) {
    assert.match(first.report, new RegExp(` ${key}: .*templateLibraries\\.${library}\\.enabled`));
  }
});

test("the steps name the file that the objects were written to", () => {
  assert.match(first.report, /kubectl create -f 'first batch\.yaml'/);
});

test("writing to an input file is an error", () => {
  const { status, report } = convertInto("gateway.yaml", "-f", "gateway.yaml");
  assert.equal(status, 2);
  assert.match(report, /gateway\.yaml is both an input and the output/);
});

test.after(() => folder.remove());
test.run();
