/** TLS settings belong to the served host, whichever certificate, connection or session a client arrives with. */
import { execFileSync } from "node:child_process";
import { once } from "node:events";
import { text } from "node:stream/consumers";
import { setTimeout as sleep } from "node:timers/promises";
import { connect, type ConnectionOptions, type TLSSocket } from "node:tls";
import * as assert from "uvu/assert";
import { createAuthority } from "../../../src/adapters/pki/authority.ts";
import { isAwsLc } from "../../support/tls-library.ts";
import { allDialects } from "../annotations/fixtures.ts";
import { caBundle, certificates, gateway, listener, podPort, route, rule } from "../gateway/objects.ts";
import { ingress, issue, Libraries, reasons, secret, service, trafficSuite } from "../harness/index.ts";
import { type LivePod, podSuite } from "./pod.ts";
import { serving, startApps } from "./services.ts";

async function createCa(name: string) {
  const authority = await createAuthority(name, new Date());
  const { certificate: cert, key } = await authority.issue(["client"], "client");
  const pem = `${authority.certificate}\n`;
  const object = { apiVersion: "v1", kind: "Secret", metadata: service(name).metadata, data: { "ca.crt": btoa(pem) } };
  return { authority, objects: [object, caBundle(name, pem)], client: { cert, key } };
}
const [red, blue] = await Promise.all(["red", "blue"].map(createCa));
const [app] = await startApps("app", 1);
const WILDCARD = "*.example.com";
const identity = await issue([WILDCARD]);
const request = `req -x509 -newkey rsa:2048 -nodes -keyout - -subj /CN=rsa -addext subjectAltName=DNS:${WILDCARD}`;
const rsa = execFileSync("openssl", request.split(" "), { encoding: "utf8", stdio: "pipe" });

const own = (name: string, value: string) => ({ [`haproxy-haptic.org/${name}`]: value });
const trusting = (ca: string) => own("auth-tls-secret", ca);
const listing = { tls: [{ hosts: [WILDCARD], secretName: "wildcard" }] };
const site = (name: string, annotations = {}, spec: object = listing) =>
  ingress(name.replace("*", "all"), { [`${name}.example.com/`]: "web" }, spec, annotations);
const oldest = [secret("other/wildcard", identity), ingress("other/open", { "open.example.com/": "web" }, listing)];

const ask = (pod: LivePod, name: string, tls: ConnectionOptions = {}, http2 = false) =>
  pod.outcome(`${name}.example.com`, { tls, http2 }).catch(() => "rejected");
/** Whether a client of the red CA, one of the blue CA and one without a certificate are served. */
const admitted = (pod: LivePod, name: string, tls = {}) =>
  Promise.all([red.client, blue.client, {}].map(async (id) => (await ask(pod, name, { ...id, ...tls })) === "app-1"));

async function open(pod: LivePod, name: string, options: ConnectionOptions): Promise<TLSSocket> {
  const servername = `${name}.example.com`;
  const socket = connect({ host: pod.address, port: 8443, servername, rejectUnauthorized: false, ...options });
  await once(socket, "secureConnect");
  return socket;
}

async function lastStatus(socket: TLSSocket, name: string): Promise<string> {
  socket.write(`HEAD / HTTP/1.1\r\nhost: ${name}.example.com\r\nconnection: close\r\n\r\n`);
  return (await text(socket).catch(() => "")).split(" ")[1] ?? "closed";
}

const DIALECTS = {
  nginx: { "nginx.ingress.kubernetes.io/auth-tls-secret": "default/blue" },
  community: { "haproxy-ingress.github.io/auth-tls-secret": "blue" },
};
const AES_128 = { ciphers: "ECDHE-ECDSA-AES128-GCM-SHA256", maxVersion: "TLSv1.2" } as const;
const AES_128_SUITE = { ciphers: "TLS_AES_128_GCM_SHA256" };
const strict = site("strict", {
  ...own("ssl-ciphers", "ECDHE-ECDSA-AES256-GCM-SHA384"),
  ...own("ssl-ciphersuites", "TLS_AES_256_GCM_SHA384"),
  ...own("tls-alpn", "http/1.1"),
});

// With a client CA on a Gateway, sessions resume only by tickets.
const installation = { libraries: ["nginx-ingress", "haproxy-ingress"], extraContext: { tlsSessionTickets: true } };

podSuite("TLS settings of a host", installation, (test) => {
  test("a resumed session is refused after its certificate's end date, on both APIs", async (pod) => {
    const validation = { caCertificateRefs: [{ group: "", kind: "ConfigMap", name: "red" }] };
    const https = listener("https", "HTTPS", 443, { tls: certificates("wildcard") });
    await pod.deploy(serving("web", [app]), red.objects, secret("wildcard", identity), [
      secret("default-certificate", identity),
      site("a", trusting("red")),
      gateway("mutual", [https], { tls: { frontend: { default: { validation } } } }),
      route("mutual", [rule("/", "web")], { parentRefs: [{ name: "mutual" }] }),
    ]);
    const ports = [8443, podPort(await pod.libraries.render(), 443, "mutual")];
    const ends = new Date(Date.now() + 4_000);
    const { certificate: cert, key } = await red.authority.issue(["brief"], "client", ends);
    const visits = ports.flatMap((port) =>
      (["TLSv1.2", "TLSv1.3"] as const).map(async (maxVersion) => {
        const first = await open(pod, "a", { port, maxVersion, cert, key });
        let session = first.getSession();
        first.on("session", (ticket) => (session = ticket));
        const resume = async () => lastStatus(await open(pod, "a", { port, maxVersion, session }), "a");
        assert.equal([await lastStatus(first, "a"), await resume()], ["200", "200"]);
        await sleep(ends.getTime() + 1_100 - Date.now());
        return resume().catch(() => "closed");
      }),
    );
    assert.equal(await Promise.all(visits), ["403", "403", "closed", "closed"]);
  });

  test("a session from before its host got a CA does not pass for a certificate", async (pod) => {
    await pod.deploy(site("ticket"));
    const options = { maxVersion: "TLSv1.2" } as const;
    const first = await open(pod, "ticket", options);
    const session = first.getSession();
    assert.is(await lastStatus(first, "ticket"), "200");
    await pod.deploy(site("ticket", trusting("red")));
    assert.is(await lastStatus(await open(pod, "ticket", { ...options, session }), "ticket"), "403");
  });

  test("hosts that list one wildcard each have their own client CA, or none", async (pod) => {
    const dialects = Object.entries(DIALECTS).map(([name, annotations]) => site(name, annotations));
    const b = site("b", { ...trusting("blue"), ...own("host-alias", "alias.example.com") });
    await pod.deploy(blue.objects, dialects, [b, strict, site("www"), site("bare", trusting("blue"), {})]);
    assert.equal(await admitted(pod, "a"), [true, false, false]);
    for (const name of ["b", "alias", "bare", ...Object.keys(DIALECTS)]) {
      assert.equal(await admitted(pod, name), [false, true, false], name);
    }
    assert.equal(await admitted(pod, "www"), [true, true, true]);
    assert.equal(reasons(await pod.libraries.render(), "Ingress default/b"), []);
  });

  test("an Ingress is warned if another one replaces its settings, and regains them by listing its host", async (pod) => {
    const exact = { tls: [{ hosts: ["taken.example.com"], secretName: "wildcard" }] };
    const owner = site("taken", trusting("red"));
    const sibling = ingress("sibling", {}, exact);
    const rival = ingress("rival/x", {}, exact, own("tls-alpn", "h2"));
    const warnings = async () => reasons(await pod.libraries.render(), "Ingress default/taken");
    await pod.deploy(owner, sibling);
    assert.equal(await warnings(), []);
    pod.libraries.remove(sibling);
    await pod.deploy(secret("rival/wildcard", identity), rival);
    assert.equal(await warnings(), ["CertificateConflict"]);
    await pod.deploy({ ...owner, spec: { ...owner.spec, ...exact } });
    assert.equal([await warnings(), await admitted(pod, "taken")], [[], [true, false, false]]);
    pod.libraries.remove([owner, rival]);
  });

  test("ciphers and protocols apply to their own host only", async (pod) => {
    for (const tls of [AES_128, AES_128_SUITE]) {
      assert.equal([await ask(pod, "strict", tls), await ask(pod, "www", tls)], [isAwsLc ? 503 : "rejected", "app-1"]);
    }
    for (const [name, protocol] of Object.entries({ strict: "http/1.1", www: "h2" })) {
      const socket = await open(pod, name, { ALPNProtocols: ["h2", "http/1.1"] });
      socket.destroy();
      assert.is(socket.alpnProtocol, protocol);
    }
  });

  test("an HTTP/2 connection to a neighbor carries no request for a host with other requirements", async (pod) => {
    const reuse = (name: string) => ask(pod, name, { ...red.client, servername: "a.example.com" }, true);
    assert.equal(await Promise.all(["b", "strict", "www"].map(reuse)), [421, 421, "app-1"]);
  });

  test("a connection from before its host got a CA, or another one, gets 421", async (pod) => {
    await pod.deploy(site("late"), site("moved", trusting("red")));
    const late = await open(pod, "late", blue.client);
    const moved = await open(pod, "moved", red.client);
    const pid = await pod.workerPid();
    await pod.deploy(site("late", trusting("blue")), site("moved", trusting("blue")));
    assert.is(await pod.workerPid(), pid);
    late.write("HEAD / HTTP/1.1\r\nhost: late.example.com\r\n\r\n");
    assert.match(String(await once(late, "data")), /^HTTP\/1.1 421.*connection: close/s);
    late.destroy();
    assert.is(await lastStatus(moved, "moved"), "421");
    assert.equal(await admitted(pod, "late"), [false, true, false]);
  });

  test("an older open Ingress of another namespace takes no host's CA away", async (pod) => {
    await pod.deploy(oldest);
    assert.equal(await admitted(pod, "a"), [true, false, false]);
  });

  test("the CA of a rule for the wildcard applies only to hosts without rules of their own", async (pod) => {
    await pod.deploy(site("*", trusting("blue")), site("plain", {}, {}));
    assert.equal(await admitted(pod, "preview"), [false, true, false]);
    assert.equal(await admitted(pod, "a"), [true, false, false]);
    for (const name of ["www", "plain"]) assert.equal(await admitted(pod, name), [true, true, true], name);
  });

  test("a host keeps its CA with the key algorithm that only the wildcard has", async (pod) => {
    const tls = [{ hosts: ["rsa.example.com"], secretName: "rsa" }];
    const [key, certificate] = rsa.split(/(?=-----BEGIN CERTIFICATE)/);
    await pod.deploy(secret("rsa", { certificate, key }), site("rsa", trusting("red"), { tls }));
    for (const options of [{}, { ciphers: "ECDHE-RSA-AES128-GCM-SHA256", maxVersion: "TLSv1.2" }]) {
      assert.equal(await admitted(pod, "rsa", options), [true, false, false]);
    }
  });
});

const AES_256 = "ECDHE-ECDSA-AES256-GCM-SHA384";
const ciphers = own("ssl-ciphers", AES_256);
const sibling = (name: string) => ingress(`${name}-2`, { [`${name}.example.com/2`]: "web" }, {}, ciphers);
const standard = await issue(["*.default.example.com"]);
const SOURCES = {
  nginx: site("nginx", { "nginx.ingress.kubernetes.io/ssl-ciphers": AES_256 }),
  community: site("community", { "haproxy-ingress.github.io/ssl-ciphers": AES_256 }),
  alias: site("main", { ...ciphers, ...own("host-alias", "alias.example.com") }),
  exact: [site("exact", {}, { tls: [{ secretName: "wildcard" }] }), sibling("exact")],
  mixed: [site("mixed", own("tls-alpn", "h2,http/1.1")), sibling("mixed")],
  "a.default": site("a.default", ciphers, {}),
};

trafficSuite(
  "the ciphers of a host",
  (version) =>
    allDialects({ version }).put(
      serving("web", [app]),
      secret("wildcard", identity),
      secret("default-certificate", standard),
      ...Object.values(SOURCES),
      site("www"),
    ),
  (test) => {
    test("they hold in each dialect, for an alias, from a second Ingress and with the default certificate", async ({
      proxy,
    }) => {
      const status = (name: string, tls: ConnectionOptions) =>
        proxy.request({ host: `${name}.example.com`, tls, http2: "servername" in tls }).then(
          (response) => response.status,
          () => "rejected",
        );
      const clients = [{ ...AES_128, ciphers: AES_256 }, AES_128, { ...AES_128, servername: "www.example.com" }];
      const expected = isAwsLc ? [503, 503, 421] : [200, "rejected", 421];
      for (const name of Object.keys(SOURCES)) {
        assert.equal(await Promise.all(clients.map((tls) => status(name, tls))), expected, name);
      }
      assert.is(await status("www", AES_128), 200);
    });
  },
);

const requireClientsIf = (condition: string) => `{%- import "util-ca-bundle" for RegisterCABundle -%}
{%%- if ${condition} {
  tls["options"] = "verify required ca-file " + RegisterCABundle(${JSON.stringify(red.authority.certificate)})
} -%%}`;

for (const [subject, condition] of Object.entries({
  "the wildcard": `tls.host == "${WILDCARD}"`,
  "the wildcard's oldest Ingress": 'ingress.metadata.name == "first"',
})) {
  trafficSuite(
    `a user's TLS snippet for ${subject}`,
    (version) =>
      new Libraries({ version, snippets: { "ingress-tls-900-own": requireClientsIf(condition) } }).put(
        serving("web", [app]),
        secret("wildcard", identity),
        secret("default-certificate", standard),
        ingress("other/first", { "first.example.com/": "web" }, listing),
        secret("other/wildcard", identity),
        site("strict", strict.metadata.annotations),
      ),
    (test) => {
      test("a host with settings of its own still needs the certificate that its wildcard requires", async ({
        proxy,
      }) => {
        const status = (tls: ConnectionOptions) =>
          proxy.request({ host: "strict.example.com", tls }).then(
            (response) => response.status,
            () => "rejected",
          );
        assert.equal([await status(red.client), await status({})], [200, "rejected"]);
      });
    },
  );
}
