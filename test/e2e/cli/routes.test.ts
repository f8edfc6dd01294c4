/** `haptic routes` on files. test/cluster/tenant/ has the tests with a cluster. */
import assert from "node:assert/strict";
import { join } from "node:path";
import { test } from "uvu";
import { ingress, issue, secret } from "../../libraries/harness/index.ts";
import { Folder, root } from "./harness.ts";

const folder = new Folder();
test.after(() => folder.remove());

const CREDENTIAL = "hunter2";
const GATEWAY_API = "gateway.networking.k8s.io/v1";

function site(name, annotations = {}, spec = {}) {
  const prefixed = Object.entries(annotations).map(([key, value]) => [`haproxy-haptic.org/${key}`, value]);
  return ingress(
    name,
    { [`${name}.test/`]: "web" },
    { ingressClassName: "haptic", ...spec },
    Object.fromEntries(prefixed),
  );
}

const opaque = (name, key, text) => ({
  apiVersion: "v1",
  kind: "Secret",
  metadata: { name },
  data: { [key]: btoa(text) },
});
const password = { "auth-type": "basic", "auth-secret": "users" };
const identity = await issue(["partners.test"]);

const objects = [
  opaque("users", "auth", `alice:{PLAIN}${CREDENTIAL}`),
  opaque("clients", "ca.crt", identity.ca),
  secret("partners", identity),
  site("public", { "request-set-header": `Authorization ${CREDENTIAL}` }),
  site("blocked", { "denylist-source-range": "192.0.2.0/24", "rate-limit-rps": "5" }),
  site("office", { "allowlist-source-range": "10.0.0.0/8" }),
  site("ipv6", { "allowlist-source-range": "10.0.0.0/8, ::/0" }),
  site("login", password),
  site("either", { ...password, "allowlist-source-range": "0.0.0.0/0", satisfy: "any" }),
  site("unseen", { "auth-type": "basic", "auth-secret": "not-in-the-files" }),
  site("sso", { "auth-url": `http://auth.default.svc/check?token=${CREDENTIAL}` }),
  site("partners", { "auth-tls-secret": "clients" }, { tls: [{ hosts: ["partners.test"], secretName: "partners" }] }),
  site("other", {}, { ingressClassName: "internal" }),
  { apiVersion: "traefik.io/v1alpha1", kind: "IngressRoute", metadata: { name: "legacy" }, spec: { routes: [] } },
  {
    apiVersion: GATEWAY_API,
    kind: "HTTPRoute",
    metadata: { name: "api" },
    spec: {
      parentRefs: [{ name: "edge", namespace: "platform", sectionName: "https" }],
      hostnames: ["api.test"],
      rules: [
        {
          matches: [{ path: { type: "Exact", value: "/v1" }, headers: [{ name: "x-key", value: CREDENTIAL }] }],
          backendRefs: [
            { name: "web", port: 80, weight: 3 },
            { name: "next", port: 80, weight: 1 },
          ],
        },
      ],
    },
  },
];
folder.write({ "all.yaml": objects.map((object) => JSON.stringify(object)).join("\n---\n") });

async function routes(...args) {
  const { code, out, err } = await folder.call(["routes", ...args]);
  assert.equal(code, 0, err);
  for (const text of [CREDENTIAL, "PRIVATE KEY"]) assert.ok(!(out + err).includes(text), out + err);
  return { out, err };
}

/** The cells of the text output's lines, by their first. */
const readTable = (out) =>
  Object.fromEntries(
    out
      .split("\n\n")[0]
      .split("\n")
      .map((line) => line.split(/ {2,}/))
      .map(([first, ...cells]) => [first, cells]),
  );

test("--open lists the routes without effective protection, and those that cannot be judged", async () => {
  const { out } = await routes("-f", "all.yaml", "--open", "-o", "json");
  const listed = JSON.parse(out).routes.map(({ object, open }) => `${object.replace("default/", "")} ${open}`);
  assert.deepEqual(listed.toSorted(), [
    "HTTPRoute api yes",
    "Ingress blocked yes",
    "Ingress either yes",
    "Ingress ipv6 yes",
    "Ingress other unknown",
    "Ingress public yes",
    "Ingress sso unknown",
    "IngressRoute legacy unknown",
  ]);
});

test("each route has its owner, backends, checks and certificate, and -o wide adds the TLS settings", async () => {
  const { out, err } = await routes("-f", "all.yaml", "-o", "wide");
  const table = readTable(out);
  assert.deepEqual(table.HOST, [
    "PATH",
    "PORTS",
    "OWNER",
    "BACKEND",
    "OPEN",
    "ACCESS",
    "CERTIFICATE",
    "TLS",
    "CLIENT CA",
  ]);
  assert.deepEqual(table["partners.test"], [
    "/",
    "https:443,http:80",
    "Ingress default/partners",
    "default/web:80",
    "no",
    "client certificate",
    "default/partners",
    "TLSv1.2-TLSv1.3",
    "CN=test-ca",
  ]);
  assert.deepEqual(table["api.test"].slice(0, 4), [
    "=/v1 if header x-key",
    "https:443",
    "HTTPRoute default/api",
    "default/web:80 (75%), default/next:80 (25%)",
  ]);
  const access = (name) => table[`${name}.test`].slice(4, 6);
  assert.deepEqual(access("either"), ["yes", "allow list 0.0.0.0/0 or basic auth"]);
  assert.deepEqual(access("office"), ["no", "allow list 10.0.0.0/8"]);
  assert.deepEqual(access("unseen"), ["no", "basic auth"]);
  assert.match(err, /assuming valid content in the Secret default\/not-in-the-files/);
  assert.match(out, /\nBased on: +a render of the given files\n/);
});

test("a route that answers 503 has its cause, without the credential that caused it", async () => {
  const broken = [
    site("typo", { "allowlist-source-range": "10.0.0.300/8" }),
    site("url", { "auth-url": `htp://ann:${CREDENTIAL}@auth.test/check?token=${CREDENTIAL}` }),
    site("header", { "request-set-header": `Authorization:${CREDENTIAL}`, "allowed-methods": "G E T?" }),
    site("fine"),
  ];
  folder.write({ "broken.yaml": broken.map((object) => JSON.stringify(object)).join("\n---\n") });
  const { out } = await routes("-f", "broken.yaml");
  assert.match(out, /^Ingress default\/typo answers 503: .*allowlist-source-range/m);
  assert.match(out, /^Ingress default\/url answers 503: .*auth-url/m);
  const listed = JSON.parse((await routes("-f", "broken.yaml", "-o", "json")).out).routes;
  assert.deepEqual(
    listed.filter(({ causes }) => causes === undefined).map(({ host }) => host),
    ["fine.test"],
  );
});

function writeClientLists(clientLists) {
  const spec = { templatingSettings: { extraContext: { clientLists } } };
  const metadata = { name: "haptic" };
  const config = { apiVersion: "haproxy-haptic.org/v1alpha1", kind: "HAProxyTemplateConfig", metadata, spec };
  folder.write({ "lists.yaml": JSON.stringify(config) });
}

test("an invalid client list is reported once, and a missing library with its flag", async () => {
  writeClientLists({ bots: { action: "block", routes: "all", configMap: "default/bots" } });
  const command = ["routes", "-f", "all.yaml", "-f", "lists.yaml"];
  assert.match((await folder.call(command)).err, /pass --library client-lists/);
  const { code, err } = await folder.call([...command, "--library", "client-lists"]);
  assert.deepEqual([code, err.match(/bots\.action is missing or invalid/g).length], [1, 1]);
});

test("with custom templates, --open says unknown instead of listing nothing", async () => {
  const { out } = await routes("-f", join(root, "examples/minimal"), "--open", "-o", "json");
  const verdicts = JSON.parse(out).routes.map(({ open }) => open);
  assert.deepEqual([...new Set(verdicts)], ["unknown"]);
});

test("an input without routes does not read as a passed audit", async () => {
  folder.write({ "secret.yaml": JSON.stringify(objects[0]) });
  const { out, err } = await routes("-f", "secret.yaml", "--open");
  assert.match(out, /^There are no routes/);
  assert.match(err, /Found no routes/);
});

test("files cannot be combined with a cluster", async () => {
  const { code, err } = await folder.call(["routes", "-f", "all.yaml", "--release-namespace", "edge"]);
  assert.equal(code, 2);
  assert.match(err, /cannot be combined with the flags that select a cluster/);
});

test.run();
