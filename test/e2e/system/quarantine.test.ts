// runner: tier full
/** Rejected objects fail closed, and restarts change no response. The tests share one system, with a tenant each. */
import { test as base } from "uvu";
import * as assert from "uvu/assert";
import { createAuthority } from "../../../src/adapters/pki/authority.ts";
import { send } from "../../libraries/harness/index.ts";
import { missingHaproxy } from "../../support/parts.ts";
import { needing } from "../../support/skip.ts";
import { awaitAnswers, whileAnswering } from "./answers.ts";
import {
  adminIngress,
  BAD_CIPHERS,
  clusterObjects,
  endpoints,
  ingress,
  keySecret,
  POISON,
  secret,
  service,
  tenant,
  tlsSecret,
  WITH_TLS,
  workload,
} from "./objects.ts";
import { eventually, System } from "./system.ts";

const test = needing(base, missingHaproxy("3.4"));
const system = new System();
test.after(() => system.close());

/** A user's snippet that fails on HTTPRoutes with the label `broken`. */
const snippets = {
  "routes-900-labels": {
    requires: ["httpRoutes"],
    incremental: { source: "httpRoutes", group: "routes" },
    template: '{%- if dig(item, "metadata", "labels", "broken") -%}{{ fail("broken") }}{%- end -%}',
  },
};
const gatewayObject = (kind: string, name: string, fields: object, labels = {}) => ({
  apiVersion: "gateway.networking.k8s.io/v1",
  kind,
  metadata: { name, namespace: "gateway", labels },
  spec: fields,
});
const httpRoute = (name: string, value: string, labels = {}) => {
  const rules = [{ matches: [{ path: { type: "PathPrefix", value } }], backendRefs: [{ name: "web", port: 80 }] }];
  return gatewayObject("HTTPRoute", name, { parentRefs: [{ name: "edge" }], rules }, labels);
};

/** Responses that must be unchanged after the restarts in the last tests. */
const lasting = {};
const settleOn = async (expected) => {
  await awaitAnswers(system, expected);
  await system.settle();
  Object.assign(lasting, await awaitAnswers(system, expected));
};
const isQuarantined = (object: string) =>
  eventually(`${object} is quarantined`, async () => (await system.quarantined()).includes(object));
const quarantinedIn = async (namespace: string) =>
  (await system.quarantined()).filter((object) => object.includes(` ${namespace}/`));

test("controllers and HAProxy pods start with Ingresses in several namespaces and a Gateway", async () => {
  const tenants = await Promise.all(["edited", "added", "renewed", "poisoned", "grown"].map(tenant));
  const listeners = [{ name: "http", protocol: "HTTP", port: 80 }];
  const gateway = [gatewayObject("Gateway", "edge", { gatewayClassName: "haptic", listeners }), httpRoute("site", "/")];
  const workloads = ["mutual", "typo", "latent", "twin", "gateway"].flatMap(workload);
  await system.start([...(await clusterObjects()), ...tenants.flat(), ...workloads, ...gateway], snippets);
});

test("a standby controller's webhook denies a new invalid Ingress even if an existing Ingress has an identical error", async () => {
  system.put(ingress("twin", "stored", ["/"], BAD_CIPHERS));
  await isQuarantined("Ingress twin/stored");
  await system.admitOnStandby();
  assert.match(await system.submit(ingress("twin", "new", ["/new"], BAD_CIPHERS)), "denied the request");
  assert.is(await system.submit(ingress("twin", "valid", ["/valid"])), "admitted");
});

test("an Ingress with a rejected edit still requires its API key and receives endpoint updates", async () => {
  await whileAnswering(system, { "edited.test/admin": 401 }, async () => {
    system.put(adminIngress("edited", BAD_CIPHERS));
    await isQuarantined("Ingress edited/admin");
    system.put(endpoints("edited", "green"));
    await settleOn({ "edited.test/admin": 401, "edited.test/admin key-0": "green" });
  });
});

test("a new invalid Ingress answers 503 instead of falling through to a shorter path prefix", async () => {
  system.put(ingress("added", "private", ["/private"], BAD_CIPHERS));
  await settleOn({ "added.test/private/x": 503, "added.test/": "blue" });
  system.put(ingress("added", "private", ["/moved"], BAD_CIPHERS));
  await settleOn({ "added.test/private/x": "blue", "added.test/moved": 503 });
});

test("a new invalid HTTPRoute answers 503 instead of falling through to a shorter path prefix", async () => {
  const port = await system.gatewayPort();
  system.put(httpRoute("private", "/private", { broken: "yes" }));
  await settleOn({ [`any.test:${port}/private`]: 503, [`any.test:${port}/`]: "blue" });
});

test("an invalid renewed certificate is reported on its Secret, and the previous one keeps serving", async () => {
  system.put(await tlsSecret("renewed", "weak", { isWeak: true }));
  await isQuarantined("Secret renewed/tls");
  await settleOn({ "tls renewed.test": "first", "renewed.test/": "blue" });
  assert.equal(await quarantinedIn("renewed"), ["Secret renewed/tls"]);
});

test("an API key removed from its Secret is refused even if the Ingress that uses the Secret fails to render", async () => {
  const admin = adminIngress("poisoned");
  system.put({ ...admin, spec: { ...admin.spec, ...WITH_TLS } }, ingress("poisoned", "site", ["/"]));
  await system.settle();
  system.put(keySecret("poisoned", "key-1", POISON));
  await awaitAnswers(system, { "poisoned.test/admin key-0": [401, 503], "tls poisoned.test": "first" });
  system.remove(secret("poisoned", "tls", {}));
  await settleOn({ "poisoned.test/admin key-0": [401, 503], "tls poisoned.test": "default", "poisoned.test/": "blue" });
});

test("a removed API key stops working even if the same edit grows its Secret to 20,000 keys", async () => {
  const paths = Array.from({ length: 10 }, (_, index) => `/admin-${index}`);
  system.put(ingress("grown", "many", paths, { "api-key-secret": "keys" }));
  await awaitAnswers(system, { "grown.test/admin-9": 401, "grown.test/admin-9 key-0": "blue" });
  system.put(keySecret("grown", Array.from({ length: 20_000 }, (_, index) => `other-${index}`).join("\n")));
  await awaitAnswers(system, { "grown.test/admin-9 key-0": [401, 503] });
  system.put(keySecret("grown", "key-1"));
  await awaitAnswers(system, { "grown.test/admin-9 key-1": "blue" });
});

test("after a client CA is replaced, certificates from the old CA are refused even if the new revocation list is malformed", async () => {
  const [old, next] = await Promise.all(["old", "next"].map((name) => createAuthority(name, new Date())));
  const { certificate: cert, key } = await old.issue(["client"], "client");
  const outcomes = async () => {
    const request = ({ address }) => send(address, { host: "mutual.test", tls: { cert, key } });
    return Promise.all(system.pods.map((pod) => request(pod).then(({ outcome }) => outcome, String)));
  };
  system.put(
    await tlsSecret("mutual", "first"),
    secret("mutual", "ca", { "ca.crt": old.certificate }),
    ingress("mutual", "site", ["/"], { "auth-tls-secret": "ca" }, WITH_TLS),
  );
  await eventually("the client is served", async () => (await outcomes()).every((outcome) => outcome === "blue"));
  await system.settle();
  const crl = "-----BEGIN X509 CRL-----\nAAAA\n-----END X509 CRL-----\n";
  system.put(secret("mutual", "ca", { "ca.crt": next.certificate, "ca.crl": crl }));
  await eventually("the client gets 503", async () => (await outcomes()).every((outcome) => outcome === 503));
  assert.not.ok((await quarantinedIn("mutual")).includes("Ingress mutual/site"));
});

test("if creating a TLS Secret reveals an Ingress's invalid ssl-ciphers annotation, that Ingress answers 503 but the Secret is used", async () => {
  const typo = ingress("typo", "typo", ["/"], { "ssl-ciphers": "NOSUCH" }, { ...WITH_TLS, host: "other.test" });
  system.put(ingress("typo", "site", ["/"], {}, WITH_TLS), typo);
  await awaitAnswers(system, { "typo.test/": "blue" });
  await system.settle();
  system.put(await tlsSecret("typo", "issued"));
  await settleOn({ "tls typo.test": "issued", "typo.test/": "blue", "other.test/": 503 });
  assert.not.ok((await quarantinedIn("typo")).includes("Secret typo/tls"));
});

test("when a Service shared by two Ingresses gets its first endpoint, only the Ingress with invalid backend ciphers answers 503", async () => {
  const late = (name, path, settings) => ingress("latent", name, [path], settings, { service: "late" });
  system.put(service("latent", "late"), endpoints("latent", undefined, "late"));
  system.put(late("site", "/", {}), late("typo", "/typo", BAD_CIPHERS));
  await awaitAnswers(system, { "latent.test/": 503 });
  await system.settle();
  system.put(endpoints("latent", "green", "late"));
  await settleOn({ "latent.test/": "green", "latent.test/typo": 503 });
});

test("restarting all controllers does not change HAProxy's responses on the routes of quarantined objects", async () => {
  const before = await system.quarantined();
  await whileAnswering(system, lasting, async () => {
    await system.restartAll();
    await system.addPod();
    system.put(endpoints("mutual", "green"), ingress("mutual", "probe", ["/"], {}, { host: "probe.test" }));
    await awaitAnswers(system, { "probe.test/": "green", ...lasting });
  });
  assert.equal(await system.quarantined(), before);
});

test("deleting a TLS Secret that has become invalid stops HAProxy from serving the Secret's last valid certificate", async () => {
  const holders = Object.entries({
    v1: ["ConfigMap", "Event"],
    "haproxy-haptic.org/v1alpha1": ["HAProxyTemplateConfig", "HAProxyCfg"],
  });
  const others = holders.flatMap(([apiVersion, kinds]) =>
    kinds.map((kind) => system.api.objects.list(apiVersion, kind)),
  );
  assert.not.match(JSON.stringify(others), /PRIVATE KEY|LS0tLS1CRUdJTi/);
  system.remove(secret("renewed", "tls", {}));
  await awaitAnswers(system, { "tls renewed.test": "default" });
});

test("a quarantined Ingress is served with its newest spec once the cause of the quarantine is fixed", async () => {
  system.put(keySecret("poisoned", "key-2"), ingress("added", "private", ["/moved"]));
  system.put(adminIngress("edited", { "api-key-header": "x-other" }));
  await awaitAnswers(system, {
    "poisoned.test/admin key-2": "blue",
    "added.test/moved": "blue",
    "edited.test/admin key-0": 401,
  });
});

test.run();
