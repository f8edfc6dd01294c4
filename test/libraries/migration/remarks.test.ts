// runner: tier ci
/** migrate-check calls an annotation different only if its remark applies to the value. */
import assert from "node:assert/strict";
import { test } from "uvu";
import { loadObjects } from "../../../src/toolkit/input/loading.ts";
import { settingsOf } from "../../../src/toolkit/input/settings.ts";
import { loadRules } from "../../../src/toolkit/migration/check/input.ts";
import { ingress, service } from "../harness/objects.ts";
import { check, findingsOf } from "./controller.ts";

const NGINX = "nginx.ingress.kubernetes.io/";
/** The status of the first annotation, and the annotations. */
const CASES = [
  ["same", NGINX, { "ssl-redirect": "true" }],
  ["same", NGINX, { "ssl-redirect": "false" }],
  ["lost", NGINX, { "ssl-redirect": "perhaps" }],
  ["same", NGINX, { "backend-protocol": "HTTPS" }],
  ["different", NGINX, { "backend-protocol": "AUTO_HTTP" }],
  ["same", NGINX, { "load-balance": "round_robin" }],
  ["different", NGINX, { "load-balance": "ewma" }],
  ["same", NGINX, { "proxy-next-upstream-tries": "10" }],
  ["different", NGINX, { "proxy-next-upstream-tries": "0" }],
  ["same", NGINX, { "proxy-body-size": "0", "backend-protocol": "GRPC" }],
  ["different", NGINX, { "proxy-body-size": "1m", "backend-protocol": "GRPC" }],
  ["same", NGINX, { "proxy-read-timeout": "600", "proxy-send-timeout": "600" }],
  ["different", NGINX, { "proxy-read-timeout": "600" }],
  ["same", NGINX, { "proxy-ssl-name": "web.test" }],
  ["same", NGINX, { "proxy-buffer-size": "16k" }],
  ["lost", NGINX, { "proxy-buffer-size": "8m" }],
  ["same", NGINX, { "auth-secret": "users", "auth-type": "basic" }],
  ["different", NGINX, { "auth-secret": "users" }],
  ["same", "haproxy.org/", { "request-set-header": "X-A a\nX-B b" }],
  ["different", "haproxy.org/", { "request-set-header": "X-A a\nX-B %[src]" }],
  ["same", "haproxy-ingress.github.io/", { "balance-algorithm": "leastconn" }],
  ["different", "haproxy-ingress.github.io/", { "balance-algorithm": "source" }],
];

test("a remark stays only with the values that it is about", async () => {
  const sites = CASES.map(([, prefix, short], index) => {
    const annotations = Object.fromEntries(Object.entries(short).map(([name, value]) => [prefix + name, value]));
    const ingressClassName = prefix === NGINX ? "nginx" : "edge";
    return ingress(`site-${index}`, { [`${index}.test/`]: "web" }, { ingressClassName }, annotations);
  });
  const users = { apiVersion: "v1", kind: "Secret", metadata: { name: "users" }, stringData: { auth: "a:{PLAIN}b" } };
  const report = await check([sites, service("web"), users]);
  const found = CASES.map(([, prefix, short], index) => {
    const key = prefix + Object.keys(short)[0];
    const { status, message } = findingsOf(report, `site-${index}`).find((each) => each.key === key);
    assert.equal(message === "", status === "same", `${key}: ${message}`);
    return [status, prefix, short];
  });
  assert.deepEqual(found, CASES);
});

test("each exception names an annotation that has a remark", () => {
  const rules = loadRules();
  const bundled = ["default", ...rules.dialects, "spoa-hub"];
  const { annotationDialects } = settingsOf(
    loadObjects({ objects: [], problems: [], notes: [] }, "", { bundled }).spec,
  );
  const { sameIf, sameIfEqual } = rules.spec.templatingSettings.extraContext.migration;
  for (const [library, names] of [...Object.entries(sameIf), ...Object.entries(sameIfEqual)]) {
    for (const name of Object.keys(names)) {
      assert.equal(annotationDialects[library].annotations[name]?.status, "different", `${library} ${name}`);
    }
  }
});

test.run();
