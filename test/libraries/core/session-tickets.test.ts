/** Which binds issue session tickets, and where sessions still resume. http3.test.ts covers QUIC. */
import { randomBytes } from "node:crypto";
import { once } from "node:events";
import { connect } from "node:net";
import { text } from "node:stream/consumers";
import { connect as connectTls } from "node:tls";
import * as assert from "uvu/assert";
import { createAuthority } from "../../../src/adapters/pki/authority.ts";
import { isAwsLc } from "../../support/tls-library.ts";
import { native, opaque } from "../annotations/fixtures.ts";
import {
  caBundle,
  certificates,
  gateway,
  listener,
  podPort,
  route,
  rule,
  withGatewayClass,
} from "../gateway/objects.ts";
import { https, validating } from "../gateway/port-objects.ts";
import { ingress, issue, secret, startBackend, startDns, trafficSuite, workload } from "../harness/index.ts";
import { traefikObject } from "../traefik/objects.ts";

async function createCa(name: string) {
  const authority = await createAuthority(name, new Date());
  const { certificate: cert, key } = await authority.issue(["client"], "client");
  const pem = authority.certificate;
  return { objects: [opaque(name, { "ca.crt": pem }), caBundle(name, pem)], client: { cert, key } };
}
const [red, blue] = await Promise.all(["red", "blue"].map(createCa));

const site = (name: string, settings = {}) =>
  ingress(name, { [`${name}.site.test/`]: "web" }, { tls: [{ secretName: "site" }] }, native(settings));
const edge = (spec = {}) =>
  gateway("edge", [https("https", 443), listener("stream", "TLS", 9443, { tls: certificates("site") })], spec);
const objects = [
  workload(await startBackend("web")),
  secret("site", await issue(["*.site.test"])),
  red.objects,
  blue.objects,
  site("www"),
  edge(),
  route("www", [rule("/", "web")]),
  route("www", [rule("/", "web")], { hostnames: ["www.site.test"] }, "TLSRoute"),
];

const TLS_VERSIONS = ["TLSv1.2", "TLSv1.3"];
/** Without tickets, TLS 1.3 sends the session's id in place of one. */
const SESSION_ID_BYTES = 32;

async function visit({ address }, { host = "www.site.test", port = 8443, preamble = "", ...options }) {
  const socket = connect({ host: address, port });
  await once(socket, "connect");
  await new Promise((done) => socket.write(preamble, done));
  const secured = connectTls({ socket, servername: host, rejectUnauthorized: false, ...options });
  const seen = { session: undefined, isResumed: false, hasTicket: false };
  secured.on("secureConnect", () => (seen.isResumed = secured.isSessionReused()));
  secured.on("session", (session) => (seen.session = session));
  secured.write(`HEAD / HTTP/1.1\r\nhost: ${host}\r\nconnection: close\r\n\r\n`);
  secured.once("readable", () => (seen.hasTicket = secured.getTLSTicket()?.length > SESSION_ID_BYTES));
  const status = (await text(secured).catch(() => "")).split(" ")[1] ?? "closed";
  return { ...seen, status };
}

/** Requires that a second connection resumes by "ticket" or from the "cache", or needs a "full handshake". */
async function assertResumption(proxy, target, expected: string): Promise<void> {
  for (const maxVersion of TLS_VERSIONS) {
    const first = await visit(proxy, { ...target, maxVersion });
    const second = await visit(proxy, { ...target, maxVersion, session: first.session });
    const withoutTicket = second.isResumed ? "cache" : "full handshake";
    const actual = first.hasTicket && second.isResumed ? "ticket" : withoutTicket;
    assert.equal([first.status, second.status, actual], ["200", "200", expected], maxVersion);
    assert.is(first.hasTicket, expected === "ticket", maxVersion);
  }
}

const BY_DEFAULT = isAwsLc ? "ticket" : "cache";
const BINDS = {
  "the Ingresses' port": () => ({}),
  "the port for the PROXY protocol": () => ({ port: 8444, preamble: "PROXY TCP4 192.0.2.7 192.0.2.1 1234 443\r\n" }),
  "a Gateway's HTTPS listener": (rendered) => ({ port: podPort(rendered, 443) }),
  "a Gateway's TLS listener": (rendered) => ({ port: podPort(rendered, 9443) }),
};
const proxyProtocol = { enabled: true, httpsPort: 8444 };

const ticketKeys = {
  "ticket.keys": { template: [1, 2, 3].map(() => `${randomBytes(80).toString("base64")}\n`).join("") },
};
const KEYS_OPTION = 'tls-ticket-keys {{ pathResolver.GetPath("ticket.keys", "file") }}';
const CRT_LIST = '{{ pathResolver.GetPath("certificates.list", "crt-list") }}';
const ownBind = {
  "https-bind-extra-900-own": `    bind "$HAPTIC_BIND_ADDRESS:7443" ssl crt-list ${CRT_LIST} ${KEYS_OPTION}\n`,
};

trafficSuite(
  "session tickets by default",
  (version) =>
    withGatewayClass({ version, extraContext: { proxyProtocol }, snippets: ownBind, files: ticketKeys }).put(
      ...objects,
      site("red", { "auth-tls-secret": "red" }),
    ),
  (test) => {
    for (const [name, targetOf] of Object.entries(BINDS)) {
      test(`${name} resumes sessions without a ticket whose key never changes`, ({ proxy, rendered }) =>
        assertResumption(proxy, targetOf(rendered), BY_DEFAULT));
    }

    test("a client with a certificate resumes while Ingresses have one CA", ({ proxy }) =>
      assertResumption(proxy, { host: "red.site.test", ...red.client }, BY_DEFAULT));

    test("a cached session from a port without a CA does not pass for a certificate", async ({ proxy, rendered }) => {
      for (const maxVersion of TLS_VERSIONS) {
        const { session } = await visit(proxy, { port: podPort(rendered, 443), maxVersion });
        assert.is((await visit(proxy, { host: "red.site.test", maxVersion, session })).status, "403");
      }
    });

    test("a user's bind with tls-ticket-keys keeps its tickets", ({ proxy }) =>
      assertResumption(proxy, { port: 7443 }, "ticket"));
  },
);

const stream = traefikObject("IngressRouteTCP", "stream", {
  entryPoints: ["websecure"],
  routes: [{ match: "HostSNI(`stream.site.test`)", services: [{ name: "web", port: 80 }] }],
  tls: { secretName: "site" },
});

const withTraefik = { libraries: ["traefik"], extraContext: { nameservers: [await startDns()] } };

trafficSuite(
  "session tickets with Traefik's objects",
  (version) => withGatewayClass({ version, ...withTraefik }).put(...objects, stream),
  (test) => {
    test("an IngressRouteTCP resumes sessions without a ticket whose key never changes", ({ proxy }) =>
      assertResumption(proxy, { host: "stream.site.test" }, BY_DEFAULT));

    test("so does an Ingress behind the frontend that reads the SNI name", ({ proxy }) =>
      assertResumption(proxy, {}, BY_DEFAULT));
  },
);

const optionsWithKeys = {
  "ssl-bind-options": `{% lines := incremental_ranked_text_fragment("routes", "certificates.list") %}
    ssl crt-list {{ fileRegistry.Register("crt-list", "certificates.list", lines) }} strict-sni ${KEYS_OPTION}`,
};

trafficSuite(
  "session tickets with a user's bind options",
  (version) => withGatewayClass({ version, snippets: optionsWithKeys, files: ticketKeys }).put(...objects),
  (test) => {
    test("the Ingresses' port keeps its tickets if its options have tls-ticket-keys", ({ proxy }) =>
      assertResumption(proxy, {}, "ticket"));
  },
);

trafficSuite(
  "session tickets with a client CA on a Gateway",
  (version) => withGatewayClass({ version }).put(...objects, edge(validating("red", 443))),
  (test) => {
    test("the cache stays off on every port", async ({ proxy, rendered }) => {
      const expected = isAwsLc ? "ticket" : "full handshake";
      await assertResumption(proxy, {}, expected);
      await assertResumption(proxy, { port: podPort(rendered, 443), ...red.client }, expected);
    });
  },
);

const WITH_TICKETS = {
  tlsSessionTickets: { extraContext: { proxyProtocol, tlsSessionTickets: true } },
  "AWS-LC": { extraContext: { proxyProtocol }, features: ["OPENSSL", "OPENSSL_AWSLC"] },
};

for (const [cause, options] of Object.entries(WITH_TICKETS)) {
  const build = (version) => withGatewayClass({ version, ...options }).put(...objects);

  trafficSuite(`session tickets with ${cause}`, build, (test) => {
    test(`with ${cause}, every port issues tickets`, async ({ proxy, rendered }) => {
      for (const targetOf of Object.values(BINDS)) await assertResumption(proxy, targetOf(rendered), "ticket");
    });
  });

  trafficSuite(
    `session tickets with ${cause} and two client CAs`,
    (version) => build(version).put(...["red", "blue"].map((name) => site(name, { "auth-tls-secret": name }))),
    (test) => {
      test(`despite ${cause}, no session resumes while Ingresses have two CAs`, async ({ proxy }) => {
        await assertResumption(proxy, {}, "full handshake");
        await assertResumption(proxy, { host: "red.site.test", ...red.client }, "full handshake");
        for (const maxVersion of TLS_VERSIONS) {
          const { session } = await visit(proxy, { host: "red.site.test", maxVersion, ...red.client });
          const { isResumed, status } = await visit(proxy, { host: "blue.site.test", maxVersion, session });
          assert.equal([isResumed, status], [false, "403"]);
        }
      });
    },
  );
}
