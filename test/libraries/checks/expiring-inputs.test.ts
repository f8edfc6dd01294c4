// runner: tier ci
/** CAs, revocation lists and intermediates get an Event before and after they fail handshakes, and only then. */
import { rootCertificates } from "node:tls";
import { test } from "uvu";
import * as assert from "uvu/assert";
import { findProblems } from "../../../src/diagnosis/routes/index.ts";
import { startRoutesServer } from "../../support/routes-server.ts";
import { native, nginx, opaque, site, withTls } from "../annotations/fixtures.ts";
import { caBundle, certificates, gateway, listener, resource } from "../gateway/objects.ts";
import { reasons, secret, service, startBackend, trafficSuite, workload } from "../harness/index.ts";
import { withEdge } from "../routes/site.ts";
import { certificate, day, key, rekeyedRoot, revocationList } from "./dated-pki.ts";

const root = await certificate("root");
const intermediate = await certificate("issuing", "root");
const oldRoot = await certificate("root", "root", -1000, -1);
const oldIntermediate = await certificate("issuing", "root", -1000, -1);
const leaf = await certificate("site.test", "issuing");
const g1 = await certificate("G1", "G1", -1000, -1);
const oldKey = await rekeyedRoot(-500);
const newKey = await rekeyedRoot();
const expiredKey = await rekeyedRoot(-900, -1);
const ISRG = "C=US, O=Internet Security Research Group, CN=ISRG Root X1";
const publicStore = `${rootCertificates.join("\n")}\n${await certificate("retired", "retired", -7300, -1)}`;

const reference = (kind, name = "ca") => ({ group: "", kind, name });
const clientCheck = (name = "ca") => site(name, native({ "auth-tls-secret": name }), "web", withTls);
const backendPolicy = (...caCertificateRefs) =>
  resource("BackendTLSPolicy", "web", {
    targetRefs: [reference("Service", "web")],
    validation: { hostname: "web.test", caCertificateRefs },
  });
const tlsListener = (name) => listener("https", "HTTPS", 443, { tls: certificates(name) });
const frontend = { default: { validation: { caCertificateRefs: [reference("ConfigMap")] } } };

let today = 0;
const live = withEdge({ libraries: ["nginx-ingress"], wallClock: () => day(today).getTime() }).put(service("web"));

/** Renders with these objects on a day, and removes them again. */
async function renderOn(days: number, ...objects) {
  today = days;
  const rendered = await live.put(...objects).render();
  live.remove(...objects);
  return rendered;
}

function problemsOf({ result }) {
  const settings = { defaultCertificate: { namespace: "default", name: "default-certificate" } };
  return findProblems({ plan: result.plan, settings, faults: [] }, result.effects, Date.now(), async () => {});
}

const USERS = {
  "an Ingress's client check": ["Secret", clientCheck()],
  "the nginx dialect's client check": ["Secret", site("a", nginx({ "auth-tls-secret": "default/ca" }), "web", withTls)],
  "an Ingress's pods": ["Secret", site("a", native({ "backend-protocol": "https", "backend-ca-secret": "ca" }))],
  "a Gateway's client check": [
    "ConfigMap",
    gateway("mutual", [tlsListener("default-certificate")], { tls: { frontend } }),
  ],
  "a BackendTLSPolicy": ["ConfigMap", backendPolicy(reference("ConfigMap"))],
  "a BackendTLSPolicy with a Secret": ["Secret", backendPolicy(reference("Secret"))],
};

for (const [title, [kind, user]] of Object.entries(USERS)) {
  test(`the CA of ${title} gets an Event with its name and date, beforehand and afterwards`, async () => {
    const pem = await certificate("root", "root", -100, 20);
    const source = kind === "Secret" ? opaque("ca", { "ca.crt": pem }) : caBundle("ca", pem);
    const seen = [];
    for (const days of [5, 7, 21]) {
      const { events } = await renderOn(days, source, user);
      seen.push(events.filter((event) => event.includes(`${kind} default/ca:`)).join());
    }
    const date = day(20).toISOString().replace(".000", "");
    assert.is(seen[0], "");
    assert.match(seen[1], new RegExp(`^CAExpiring .*"root" .* expires at ${date}`));
    assert.match(seen[2], new RegExp(`^CAExpired .*"root" .* expired at ${date}`));
  });

  test(`the expired CA of ${title} raises no alert while a newer one is valid`, async () => {
    const pem = (await certificate("G1", "G1", -1000, 20)) + (await certificate("G2", "G2", 30, 200));
    const source = kind === "Secret" ? opaque("ca", { "ca.crt": pem }) : caBundle("ca", pem);
    const seen = [];
    for (const days of [10, 21, 31, 201]) {
      const rendered = await renderOn(days, source, user);
      const { tlsInputs } = await problemsOf(rendered);
      seen.push([reasons(rendered, `${kind} default/ca`).join(), tlsInputs.length > 0]);
    }
    assert.equal(seen, [
      ["CAExpiring", true],
      ["CAExpired", true],
      ["CASuperseded", false],
      ["CAExpired,CAExpired", true],
    ]);
  });
}

const BUNDLES = {
  "a renewed CA beside its predecessor": [oldRoot + root, "", ""],
  "an expired CA with another name": [root + (await certificate("other", "other", -100, -1)), "", "CAExpired"],
  "an expired CA beside a newer one": [g1 + root, "", "CASuperseded"],
  "an expired CA beside an older one": [root + (await certificate("G2", "G2", -50, -1)), "", "CAExpired"],
  "an expired root beside its newer intermediate": [oldRoot + intermediate, "", "CAExpired"],
  "an expired intermediate beside its newer root": [root + oldIntermediate, "", "CAExpired"],
  "an expired intermediate beside a newer one": [
    root + (await certificate("G1", "root", -1000, -1)) + intermediate,
    "",
    "CASuperseded",
  ],
  "a superseded CA without a list": [g1 + root, await revocationList("root"), "CASuperseded"],
  "a superseded CA with its last list": [
    g1 + root,
    (await revocationList("G1", -30, -2)) + (await revocationList("root")),
    "CASuperseded",
  ],
  "a short-lived CA at its renewal": [await certificate("root", "root", -2, 1), "", ""],
  "a public store with an expired root": [publicStore, "", ""],
  "a public store with an expired private CA": [publicStore + oldRoot, "", "CAExpired"],
  "a public store with a root of ten years that expired long ago": [
    publicStore + (await certificate("brief", "brief", -4000, -350)),
    "",
    "",
  ],
  "an expired CA whose successor is not valid yet": [
    oldRoot + (await certificate("root", "root", 30)),
    "",
    "CAExpired",
  ],
  "a CA that was renewed after a gap": [root + (await certificate("root", "root", -1000, -500)), "", ""],
  "an expired list whose successor is not valid yet": [
    root,
    (await revocationList("root", -30, -1)) + (await revocationList("root", 5)),
    "RevocationListExpired",
  ],
  "a list that spells its CA differently": [
    root,
    (await revocationList("ROOT")) + (await revocationList("issuing")),
    "",
  ],
  "a list past its next update": [root, await revocationList("root", -30, -1), "RevocationListExpired"],
  "a monthly list in its last week": [root, await revocationList("root", -25, 5), "RevocationListExpiring"],
  "a list of 30 days that is renewed weekly": [root, await revocationList("root", -7, 23), ""],
  "a list of eight days that is renewed weekly": [root, await revocationList("root", -7, 1), ""],
  "a list of 25 hours that is renewed daily": [root, await revocationList("root", -1, 1 / 24), ""],
  "a daily list in its last minutes": [root, await revocationList("root", -1, 0.01), "RevocationListExpiring"],
  "a new list beside the old one": [root, (await revocationList("root", -30, -1)) + (await revocationList("root")), ""],
  "only the intermediate's list": [root + intermediate, await revocationList("issuing"), "RevocationListMissing"],
  "only the list of an intermediate that clients send": [
    root,
    await revocationList("issuing"),
    "RevocationListMissing",
  ],
  "both lists": [root + intermediate, (await revocationList("issuing")) + (await revocationList("root")), ""],
};

/** CAs of one name. The last item is the CA of a client that HAProxy admits only if there is no Event. */
const bothKeys = oldKey.pem + newKey.pem;
const newList = await newKey.list();
const KEYS = {
  "two keys with a list each": [bothKeys, (await oldKey.list()) + newList, "", oldKey],
  "two keys without the old one's list": [bothKeys, newList, "RevocationListMissing", oldKey],
  "two keys without the new one's list": [bothKeys, await oldKey.list(), "RevocationListMissing", newKey],
  "two keys and the old one's expired list": [
    bothKeys,
    (await oldKey.list(-30, -1)) + newList,
    "RevocationListExpired",
    oldKey,
  ],
  "a new key with the old one's list": [newKey.pem, await oldKey.list(), "RevocationListMissing", newKey],
  "the expired list of a removed key": [newKey.pem, (await oldKey.list(-30, -1)) + newList, "", newKey],
  "an expired key without a list": [expiredKey.pem + newKey.pem, newList, "", newKey],
};

test("the Event for a list names the key if two CAs share a name", async () => {
  const { events } = await renderOn(0, opaque("ca", { "ca.crt": bothKeys, "ca.crl": newList }), clientCheck());
  const keyId = oldKey.keyId.toUpperCase().match(/../g).join(":");
  assert.match(events.join(), `no list of the CA "root" with the key identifier ${keyId}, so`);
});

for (const [title, [bundle, lists, expected]] of Object.entries({ ...BUNDLES, ...KEYS })) {
  test(`${title}: ${expected || "no Event"}`, async () => {
    const rendered = await renderOn(0, opaque("ca", { "ca.crt": bundle, "ca.crl": lists }), clientCheck());
    assert.is(reasons(rendered, "Secret default/ca").join(), expected);
  });
}

test("a CA that another reference of the policy renews gets no Event", async () => {
  const policy = backendPolicy(reference("ConfigMap"), reference("ConfigMap", "renewed"));
  const rendered = await renderOn(0, caBundle("ca", oldRoot), caBundle("renewed", root), policy);
  assert.equal(reasons(rendered, "ConfigMap default/ca"), []);
});

test("a newer CA in another reference of the policy supersedes an expired one", async () => {
  const policy = backendPolicy(reference("ConfigMap"), reference("ConfigMap", "newer"));
  const rendered = await renderOn(0, caBundle("ca", g1), caBundle("newer", root), policy);
  assert.equal(reasons(rendered, "ConfigMap default/ca"), ["CASuperseded"]);
});

test("a newer CA supersedes an expired one in a urlHosts entry too", async () => {
  const extraContext = { annotations: { urlHosts: { "auth.default.svc": { ca: g1 + root } } } };
  const guarded = site("a", native({ "auth-url": "https://auth.default.svc:80/" }));
  const rendered = await withEdge({ extraContext }).put(service("web"), service("auth"), guarded).render();
  assert.equal(reasons(rendered, "Ingress default/a"), ["CASuperseded"]);
});

const crossSigned = await certificate("root", "retired", -1000, -1);
const CHAINS = {
  "an expired intermediate": [leaf + oldIntermediate, "", "IntermediateExpired"],
  "an intermediate near its end": [leaf + (await certificate("issuing", "root", -1000, 3)), "", "IntermediateExpiring"],
  "an expired second intermediate": [leaf + intermediate + crossSigned, "", "IntermediateExpired"],
  "an expired root": [leaf + intermediate + oldRoot, "", ""],
  "an expired intermediate beside its successor": [leaf + oldIntermediate + intermediate, "", ""],
  "an expired cross-signature of the root in ca.crt": [leaf + intermediate + crossSigned, root, ""],
  "an expired cross-signature of a public root": [
    leaf + (await certificate("issuing", ISRG)) + (await certificate(ISRG, "retired", -1000, -1)),
    "",
    "",
  ],
};
const servers = [site("site", {}, "web", { tls: [{ secretName: "chain" }] }), gateway("tls", [tlsListener("chain")])];

for (const [title, [chain, ca, expected]] of Object.entries(CHAINS)) {
  test(`a chain with ${title}: ${expected || "no Event"}`, async () => {
    const source = secret("chain", { certificate: chain, key });
    source.data["ca.crt"] = btoa(ca);
    for (const server of servers) {
      const rendered = await renderOn(0, source, server);
      assert.is(reasons(rendered, "Secret default/chain").join(), expected, server.kind);
    }
  });
}

test("the live page shows an expired intermediate on its certificate and its route", async () => {
  const page = await startRoutesServer({ now: Date.now });
  const objects = [secret("chain", { certificate: leaf + oldIntermediate, key }), servers[0]];
  today = 0;
  try {
    await page.show(live.put(objects), [], []);
    const { findings } = (await page.list("search=site.test")).rows.find(({ host }) => host === "site.test");
    assert.ok(findings.some(({ code }) => code === "IntermediateExpired"));
    const { rows } = await page.get("certificates");
    assert.is(rows.find(({ object }) => object === "Secret default/chain").health, "warning");
  } finally {
    live.remove(...objects);
    await page.close();
  }
});

test("the alerts cover these Events and the certificate for pods, and the served certificates' metric is unchanged", async () => {
  const forPods = async (name, from, to) => [
    secret(name, { certificate: await certificate("client.test", "root", from, to), key }),
    site(name, native({ "backend-protocol": "https", "backend-crt-secret": name }), "pods"),
  ];
  const rendered = await renderOn(
    0,
    ...workload({ name: "pods", address: "192.0.2.1", port: 443 }),
    opaque("ca", { "ca.crt": oldRoot }),
    clientCheck(),
    ...(await forPods("expired", -30, -1)),
    ...(await forPods("short-lived", -2, 1)),
  );
  const found = await problemsOf(rendered);
  assert.equal(found.certificates, []);
  assert.equal(
    found.tlsInputs.map(({ object, reason }) => `${object} ${reason}`),
    ["Secret default/expired CertificateExpired", "Secret default/ca CAExpired"],
  );
});

test.run();

const web = await startBackend("web");
const client = { cert: (await certificate("client.test", "issuing")) + intermediate, key };
const cases = Object.entries(BUNDLES)
  .filter(([title]) =>
    /past its|only the|both lists|predecessor|successor|spells|gap|newer one|its newer intermediate/.test(title),
  )
  .concat(Object.entries(KEYS))
  .map(([title, [bundle, lists, reason, ca]], index) => ({ title, bundle, lists, reason, ca, name: `case${index}` }));
const objects = cases.flatMap(({ name, bundle, lists }) => [
  opaque(name, { "ca.crt": bundle, "ca.crl": lists }),
  clientCheck(name),
]);

trafficSuite(
  "expiring inputs",
  (version) => withEdge({ version }).put(workload(web), objects),
  (each) => {
    for (const { title, name, reason, ca } of cases) {
      const isAdmitted = reason === "" || reason === "CASuperseded";
      const tls = ca === undefined ? client : { cert: ca.client, key };
      each(`with ${title}, HAProxy ${isAdmitted ? "admits" : "rejects"} a valid client`, async ({ proxy }) => {
        const response = await proxy.request({ host: `${name}.test`, tls }).catch(() => undefined);
        assert.is(response?.outcome === "web", isAdmitted);
      });
    }
  },
);
