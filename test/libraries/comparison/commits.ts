/** Runs `haptic diff --requests` once for a table of commits, each in a namespace of its own. */
import assert from "node:assert/strict";
import { test } from "uvu";
import { Folder } from "../../e2e/cli/harness.ts";
import { testHaproxy } from "../../support/parts.ts";
import { clusterVersion } from "../../support/tier.ts";
import { formatText } from "../../../src/cli/diff/request-report.ts";
import { gateway, listener, route, rule } from "../gateway/objects.ts";
import { ingress } from "../harness/index.ts";

const prefixed = (prefix) => (settings) =>
  Object.fromEntries(Object.entries(settings).map(([name, value]) => [`${prefix}/${name}`, String(value)]));
export const [native, nginx, haproxyIngress, haproxytech] = [
  "haproxy-haptic.org",
  "nginx.ingress.kubernetes.io",
  "haproxy-ingress.github.io",
  "haproxy.org",
].map(prefixed);
export const office = { "allowlist-source-range": "10.0.0.0/8" };
export const signIn = { "auth-url": "http://login.auth.svc.cluster.local/check" };
export const forbidden = native({ "fixed-response": true, "fixed-response-code": 403 });

/** HOST stands for the case's own domain. */
export const site = (name, url, annotations = {}, backend = "web", spec = {}) =>
  ingress(name, { [url]: backend }, { ingressClassName: "haptic", ...spec }, annotations);
export const annotated = (object, annotations) => ({ ...object, metadata: { ...object.metadata, annotations } });
export const attached = (name, parents, rules = [rule("/", "web")], host = "HOST") =>
  route(name, rules, { hostnames: [host], parentRefs: [parents].flat().map((each) => ({ name: each })) });
export const http = listener("http", "HTTP", 80);
export const gateways = [gateway("internal", [http]), gateway("public", [http])];
export const object = (apiVersion, kind, name, content) => ({ apiVersion, kind, metadata: { name }, ...content });

/** Adds a test for each case, which has its objects before or after the commit, and all that makes it fail. */
export async function testCommits(cases, { flags = [], files = {} } = {}) {
  const titles = Object.keys(cases);
  const namespaceOf = (title) => `case-${titles.indexOf(title)}-x`;
  const manifests = (isNew) =>
    Object.entries(cases)
      .flatMap(([title, [build]]) =>
        [build(isNew)].flat(Infinity).map(({ metadata, ...rest }) => {
          const namespace = rest.kind === "IngressClass" ? undefined : namespaceOf(title);
          return JSON.stringify({ ...rest, metadata: { ...metadata, namespace } })
            .replaceAll("HOST", `${namespace}.test`)
            .replaceAll("NAMESPACE", namespace);
        }),
      )
      .join("\n");

  const folder = new Folder().write({ "old.json": manifests(false), "new.json": manifests(true), ...files });
  const libraries = ["default", "nginx-ingress", "haproxy-ingress", "haproxytech"].flatMap((name) => [
    "--library",
    name,
  ]);
  const words = ["diff", "--requests", "--haproxy", testHaproxy(clusterVersion), ...libraries, ...flags, "-o", "json"];
  const { out, err } = await folder.haptic([...words, "old.json", "new.json"]).finally(() => folder.remove());
  const report = JSON.parse(out || "{}");
  assert.ok(report.ok, out + err);

  function reportOf(title) {
    const own = (entries) => entries.filter((each) => JSON.stringify(each).includes(namespaceOf(title)));
    return {
      ...report,
      changes: own(report.changes),
      unverified: own(report.unverified),
      warnings: own(report.warnings),
    };
  }

  for (const [title, [, expected]] of Object.entries(cases)) {
    test(`${title}: ${expected || "passes"}`, () => {
      const own = reportOf(title);
      const found = [
        ...[...own.changes, ...own.unverified]
          .filter(({ protection }) => protection !== "kept")
          .map(({ cause, protection }) => cause ?? protection),
        ...own.changes.filter(({ isBroken }) => isBroken).map(() => "broken"),
        ...own.warnings
          .map(({ reason }) => reason)
          .filter((reason) => /^(TargetPortNotDeclared|HostNotInCertificate)$/.test(reason)),
      ];
      assert.equal([...new Set(found)].sort().join(" "), expected, `${found}\n${formatText(own)}`);
    });
  }

  return { report, reportOf };
}
