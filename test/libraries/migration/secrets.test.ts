// runner: tier ci
/** What migrate-check makes of the Secrets that a repository does not show. */
import assert from "node:assert/strict";
import { test } from "uvu";
import { readRouteCatalog } from "../../../src/engine/config/index.ts";
import { loadObjects } from "../../../src/toolkit/input/loading.ts";
import { withServerCertificates } from "../../../src/toolkit/input/model/server-certificates.ts";
import { settingsOf } from "../../../src/toolkit/input/settings.ts";
import { checkMigration } from "../../../src/toolkit/migration/check/check.ts";
import { formatHelmValues, formatReport } from "../../../src/toolkit/migration/check/format.ts";
import { fromCluster, loadRules } from "../../../src/toolkit/migration/check/input.ts";
import { KubeError } from "../../../src/common/errors.ts";
import { certificates, gateway, listener, resource, route, rule } from "../gateway/objects.ts";
import { ingress, issue, secret, service } from "../harness/objects.ts";
import { ingressRoute, middleware, rule as traefikRule } from "../traefik/objects.ts";
import { check } from "./controller.ts";

const NGINX = "nginx.ingress.kubernetes.io/";
const NO_FILES = { objects: [], problems: [], notes: [] };
const ENCRYPTED = "ENC[AES256_GCM,data:AAAA,iv:AAAA,tag:AAAA,type:str]";

const object = (apiVersion, kind, name, fields) => ({
  apiVersion,
  kind,
  metadata: { name, namespace: "default" },
  ...fields,
});
const sops = (name, fields) => object("v1", "Secret", name, { ...fields, sops: { version: "3.9.0" } });
const traefik = (kind, name, spec) => object("traefik.io/v1alpha1", kind, name, { spec });
function site(id, annotations = {}, secretName = `${id}-tls`, host = `${id}.test`) {
  const spec = { ingressClassName: "nginx", tls: [{ hosts: [host], secretName }] };
  return ingress(id, { [`${host}/${id}`]: "web" }, spec, annotations);
}
const verdictsOf = ({ objects }) => Object.fromEntries(objects.map(({ name, verdict }) => [name, verdict]));

const basicAuth = (name) => ({ [`${NGINX}auth-type`]: "basic", [`${NGINX}auth-secret`]: name });
const report = await check([
  service("web"),
  sops("unrelated", { data: { seed: ENCRYPTED } }),
  site("issued"),
  object("cert-manager.io/v1", "Certificate", "issued", { spec: { secretName: "issued-tls" } }),
  site("annotated", { "cert-manager.io/cluster-issuer": "ca" }),
  site("encrypted"),
  sops("encrypted-tls", { type: "kubernetes.io/tls", data: { "tls.crt": ENCRYPTED, "tls.key": ENCRYPTED } }),
  site("variable", {}, "${NAME/./-}-tls"),
  ingress("nameless", { "/": "web" }, { ingressClassName: "nginx", tls: [{ secretName: "nameless-tls" }] }),
  ingress(
    "pair",
    { "pair.test/": "web" },
    { ingressClassName: "nginx", tls: [{ secretName: "rsa" }, { secretName: "ecdsa" }] },
  ),
  site("broken"),
  secret("broken-tls", { certificate: "none", key: "none" }),
  site("password", basicAuth("users")),
  sops("users", { stringData: { auth: ENCRYPTED } }),
  site("fetched", basicAuth("fetched-users")),
  object("external-secrets.io/v1", "ExternalSecret", "fetched-users", { spec: { data: [{ secretKey: "auth" }] } }),
  site("own-ca", { [`${NGINX}auth-tls-secret`]: "default/own-ca-tls" }),
  site("digest", { ...basicAuth("users"), [`${NGINX}auth-type`]: "digest" }),
  site("waf", { [`${NGINX}enable-modsecurity`]: "true" }),
  gateway("edge", [listener("https", "HTTPS", 443, { hostname: "api.test", tls: certificates("edge-tls") })]),
  route("api", [rule("/", "web")]),
]);

test("a route is the same if it lacks only its server certificate, whatever supplies that", () => {
  const expected = { issued: "same", annotated: "same", encrypted: "same", edge: "same", api: "same" };
  assert.partialDeepStrictEqual(verdictsOf(report), expected, formatReport(report));
});

test("a Secret whose content matters stays unverified, and what HAPTIC cannot use stays lost or blocked", () => {
  const unverified = {
    password: "unverified",
    fetched: "unverified",
    "own-ca": "unverified",
    pair: "unverified",
    nameless: "unverified",
    variable: "unverified",
  };
  const expected = { ...unverified, broken: "lost", digest: "blocked", waf: "blocked" };
  assert.partialDeepStrictEqual(verdictsOf(report), expected, formatReport(report));
});

test("a Secret that SOPS has encrypted counts as unreadable", () => {
  assert.match(report.notes.join("\n"), /unreadable.*: default\/unrelated, default\/encrypted-tls, default\/users$/m);
});

test("the report starts with the worst verdict, and lists the same objects and the assumptions only on request", () => {
  const listed = (text) => [...new Set(text.match(/(?<=^\S.*\): )\w+$/gm))];
  const text = formatReport(report);
  assert.match(text, /^Ingress \S+ \(class nginx\): blocked\n {2}BLOCKED/);
  assert.deepEqual(listed(text), ["blocked", "lost", "unverified"]);
  assert.match(text, /^Note: 8 assumptions were made.*\n5 objects stay the same.*\nChecked 14: 5 same, /m);
  assert.doesNotMatch(text + formatHelmValues(report), /assuming|Ingress default\/issued/);
  const verbose = formatReport(report, true);
  assert.deepEqual(listed(verbose), ["blocked", "lost", "unverified", "same"]);
  assert.match(verbose, /^Note: assuming a valid certificate in the Secret default\/issued-tls$/m);
  assert.doesNotMatch(verbose, /--verbose/);
});

test("assumed certificates give the verdicts of real ones, also if namespaces share a host", async () => {
  const hostOf = (id) => `${id.replace("/", "-")}.test`;
  const certificate = (id) => ({
    ...resource("Certificate", id, { secretName: id.split("/").at(-1), dnsNames: [hostOf(id)] }),
    apiVersion: "cert-manager.io/v1",
  });
  const objects = [
    service("web"),
    service("other/web"),
    site("first", {}, "shared", "shared.test"),
    site("other/second", {}, "shared", "shared.test"),
    ingress("any", { "/any": "web" }, { ingressClassName: "nginx", tls: [{ secretName: "any" }] }),
    ingress("other/more", { "/more": "web" }, { ingressClassName: "nginx", tls: [{ secretName: "any" }] }),
    ...["any", "other/any", "b"].map(certificate),
    ingressRoute("shop", [traefikRule("Host(`shop.test`)")], { tls: { secretName: "shop" } }),
    traefik("TLSStore", "default", { defaultCertificate: { secretName: "a" }, certificates: [{ secretName: "b" }] }),
  ];
  const shared = await issue(["shared.test"]);
  const real = [secret("shared", shared), secret("other/shared", shared)];
  for (const id of ["any", "other/any", "shop", "a", "b"]) {
    real.push(secret(id, await issue([hostOf(id)])));
  }
  const assumed = await check(objects);
  assert.deepEqual(verdictsOf(assumed), verdictsOf(await check([objects, real])), formatReport(assumed));
  assert.equal(assumed.summary.unverified, 0);
});

test("no Secret is assumed that any annotation, field or setting uses as more than a server certificate", async () => {
  const rules = loadRules();
  const { spec } = loadObjects(NO_FILES, "", { bundled: ["default", ...rules.dialects, "traefik", "spoa-hub"] });
  const { dialects, features } = readRouteCatalog(settingsOf(spec));
  const namesSecret = ({ type, setting, name }) => type === "reference" && !/configmap/.test(setting ?? name);
  const keys = dialects.flatMap(({ detect, annotations }) =>
    annotations.filter(namesSecret).map(({ name }) => detect.annotationPrefixes[0] + name),
  );
  const settings = features.flatMap((feature) => feature.settings).filter(namesSecret);
  const fields = settings.flatMap(({ field }) => field ?? []);
  assert.ok(keys.length >= 15 && fields.length >= 4, `${keys} ${fields}`);

  const name = "site-tls";
  const nest = (path) => path.split(".").reduceRight((value, key) => ({ [key]: value }), name);
  const spellings = [name, `default/${name}`, `secret://default/${name} `];
  const users = [
    ...keys.flatMap((key) => spellings.map((text) => ingress("user", {}, {}, { [key]: text }))),
    service("user", undefined, { annotations: { "haproxy.org/server-ca": name } }),
    object("v1", "ConfigMap", "user", { data: { "client-ca": `default/${name}` } }),
    ...fields.map((path) => object("haproxy-haptic.org/v1alpha1", "HAProxyRoutePolicy", "user", { spec: nest(path) })),
    ...["basicAuth.secret", "forwardAuth.tls.caSecret", "forwardAuth.tls.certSecret"].map((path) =>
      middleware("user", nest(path)),
    ),
    traefik("TLSOption", "user", { clientAuth: { secretNames: [name] } }),
    ...[{ rootCAs: [{ secret: name }] }, { rootCAsSecrets: [name] }, { certificatesSecrets: [name] }].map((each) =>
      traefik("ServersTransport", "user", each),
    ),
    resource("BackendTLSPolicy", "user", { validation: { caCertificateRefs: [{ kind: "Secret", name }] } }),
    gateway("user", [], nest("tls.frontend.default.validation.caCertificateRefs.name")),
    gateway("user", [], nest("tls.backend.clientCertificateRef.name")),
  ];
  const countAssumed = async (others, extraContext = {}) =>
    (await withServerCertificates(NO_FILES, [site("default/site", {}, name), ...others], extraContext)).objects.length;
  assert.equal(await countAssumed([service(name)]), 1);
  for (const user of users) assert.equal(await countAssumed([user]), 0, JSON.stringify(user));
  for (const setting of settings) {
    assert.equal(await countAssumed([], { routeDefaults: { [setting.name]: `default/${name}` } }), 0, setting.name);
  }
});

test("nothing is assumed for a cluster, even if its Secrets may not be listed", async () => {
  const stored = { ingresses: [site("default/shop", {}, "shop-tls", "shop.test")], services: [service("default/web")] };
  const list = async (target) => {
    if (target.resource === "secrets") throw new KubeError("HAPTIC_E_KUBE_FORBIDDEN", "forbidden", { status: 403 });
    return { items: stored[target.resource] ?? [] };
  };
  const rules = loadRules();
  assert.deepEqual(verdictsOf(await checkMigration(await fromCluster({ list }, rules), rules)), { shop: "unverified" });
});

test.run();
