/** ClusterTrustBundles as CAs, and the headers that tell a Gateway's pods about the client. */
import { text } from "node:stream/consumers";
import { connect } from "node:tls";
import * as assert from "uvu/assert";
import { createAuthority } from "../../../src/adapters/pki/authority.ts";
import { ingress, issue, reasons, secret, service, startBackend, workload } from "../harness/index.ts";
import { agent, annotated, defer } from "../lifecycle/pending.ts";
import { httpRoute, podSuite } from "../lifecycle/pod.ts";
import {
  certificates,
  gateway,
  listener,
  listenerProblems,
  podPort,
  problems,
  resource,
  route,
  rule,
  statusOf,
  withGatewayClass,
} from "./objects.ts";

async function createCa(name: string) {
  const authority = await createAuthority(name, new Date());
  const { certificate: cert, key } = await authority.issue([`${name}-client`], "client");
  return { pem: `${authority.certificate}\n`, client: { cert, key } };
}
const [first, second, foreign] = await Promise.all(["first", "second", "foreign"].map(createCa));
const identity = await issue(["tls.test"]);
const web = await startBackend("web");
const secure = await startBackend("secure", { tls: { cert: identity.certificate, key: identity.key } });

const bundle = (name, trustBundle) => ({
  apiVersion: "certificates.k8s.io/v1",
  kind: "ClusterTrustBundle",
  metadata: { name, uid: name },
  spec: { trustBundle },
});
const trusting = (name) => ({
  caCertificateRefs: [{ group: "certificates.k8s.io", kind: "ClusterTrustBundle", name }],
});
const optional = (name) => ({ validation: { ...trusting(name), mode: "AllowInsecureFallback" } });

function mutual(name, detail, frontend) {
  const listeners = [443, 8443].map((port) => listener(`https-${port}`, "HTTPS", port, { tls: certificates("tls") }));
  const object = gateway(name, listeners, { tls: { frontend } });
  if (detail) object.metadata.annotations = { "gateway.haproxy-haptic.org/client-certificate-headers": detail };
  return [object, route(name, [rule("/", "web")], { parentRefs: [{ name }] })];
}

const objects = [
  workload(web),
  workload(secure),
  secret("tls", identity),
  bundle("clients", first.pem + second.pem),
  bundle("others", foreign.pem),
  bundle("pods", identity.ca),
  bundle("broken", "no certificate"),
  mutual("strict", "full", { default: { validation: trusting("clients") } }),
  mutual("lenient", "identity", { default: optional("clients"), perPort: [{ port: 8443, tls: optional("others") }] }),
  mutual("silent", undefined, { default: optional("clients") }),
  mutual("mistyped", "true", { default: optional("broken") }),
  httpRoute("secure", "secure"),
  resource("BackendTLSPolicy", "secure", {
    targetRefs: [{ group: "", kind: "Service", name: "secure" }],
    validation: { hostname: "tls.test", ...trusting("pods") },
  }),
  { apiVersion: "v1", kind: "Secret", metadata: service("ca").metadata, data: { "ca.crt": btoa(first.pem) } },
  ingress(
    "mutual",
    { "tls.test/": "web" },
    { tls: [{ hosts: ["tls.test"], secretName: "tls" }] },
    { "haproxy-haptic.org/auth-tls-secret": "ca", "haproxy-haptic.org/auth-tls-cert-header": "true" },
  ),
];

const forged = { "ssl-client-verify": "SUCCESS", "x-ssl-client-cn": "admin", x_ssl_client_dn: "/CN=admin" };
const lastHeaders = () =>
  Object.fromEntries(Object.entries(web.requests.at(-1).headers).filter(([name]) => name.includes("ssl")));
const summarize = (headers) => [headers["ssl-client-verify"].split(":")[0], headers["x-ssl-client-cn"]];

/** The certificate headers that the pod gets from a client that forges some. Without a Gateway, asks the Ingress. */
async function headersAt(pod, name, tls, listenerPort = 443, more = {}) {
  const port = name && podPort(await pod.libraries.render(), listenerPort, name);
  assert.is(await pod.outcome("tls.test", { tls, port, headers: forged, ...more }), "web");
  return lastHeaders();
}

// With a client CA on a Gateway, sessions resume only by tickets.
const installation = { agent, libraries: ["cluster-trust-bundles"], extraContext: { tlsSessionTickets: true } };

podSuite("client certificates on Gateways", installation, (test) => {
  test("a ClusterTrustBundle verifies pods and clients", async (pod) => {
    await pod.deploy(...objects);
    assert.is(await pod.outcome("secure.gateway.test"), "secure");
    const port = podPort(await pod.libraries.render(), 443, "strict");
    const ask = (tls) => pod.outcome("tls.test", { tls, port }).catch(() => "rejected");
    assert.equal(await Promise.all([first.client, foreign.client, true].map(ask)), ["web", "rejected", "rejected"]);
  });

  test("an unreadable bundle, a missing library and a wrong annotation value are reported", async (pod) => {
    const rendered = await pod.libraries.render();
    assert.match(listenerProblems(rendered, "mistyped")["https-443"], /NoValidCACertificate.*InvalidCACertificateRef/);
    assert.equal(reasons(rendered, "Gateway default/mistyped"), ["UnsupportedField"]);
    assert.equal(reasons(rendered, "Gateway default/strict"), []);
    const plain = await withGatewayClass()
      .put(mutual("strict", "full", { default: optional("clients") }))
      .render();
    assert.match(listenerProblems(plain, "strict")["https-443"], /NoValidCACertificate.*InvalidCACertificateKind/);
  });

  test("a verified client has the same headers as on an Ingress, and none without the annotation", async (pod) => {
    const expected = await headersAt(pod, undefined, first.client);
    assert.equal(await headersAt(pod, "strict", first.client), expected);
    const { "ssl-client-cert": pem, "x-ssl-client-cert": der, ...names } = expected;
    assert.ok(pem && der);
    assert.equal(await headersAt(pod, "lenient", first.client), names);
    assert.equal(await headersAt(pod, "silent", first.client), {});
  });

  test("with AllowInsecureFallback every client is served, and only the port's own CA gives SUCCESS", async (pod) => {
    assert.equal(await headersAt(pod, "lenient", true), { "ssl-client-verify": "NONE" });
    assert.equal(summarize(await headersAt(pod, "lenient", foreign.client)), ["FAILED", undefined]);
    assert.equal(summarize(await headersAt(pod, "lenient", foreign.client, 8443)), ["SUCCESS", "foreign-client"]);
  });

  test("HTTP/2 gives the same headers", async (pod) => {
    for (const name of ["lenient", "silent"]) {
      for (const tls of [first.client, foreign.client, true]) {
        assert.equal(await headersAt(pod, name, tls, 443, { http2: true }), await headersAt(pod, name, tls));
      }
    }
  });

  test("a resumed session keeps its result, and does not take it to another port", async (pod) => {
    const rendered = await pod.libraries.render();
    async function visit(listenerPort, options) {
      const port = podPort(rendered, listenerPort, "lenient");
      const socket = connect({ host: pod.address, port, rejectUnauthorized: false, ...foreign.client, ...options });
      const seen = {};
      socket.on("session", (session) => (seen.session = session));
      socket.on("secureConnect", () => (seen.isResumed = socket.isSessionReused()));
      socket.write("GET / HTTP/1.1\r\nhost: tls.test\r\nconnection: close\r\n\r\n");
      assert.match(await text(socket), "HTTP/1.1 200");
      return { session: seen.session, result: [seen.isResumed, summarize(lastHeaders())[0]] };
    }
    for (const maxVersion of ["TLSv1.2", "TLSv1.3"]) {
      const resume = async (from, to) => {
        const { session } = await visit(from, { maxVersion });
        return (await visit(to, { maxVersion, session })).result;
      };
      assert.equal(await resume(443, 443), [true, "FAILED"]);
      assert.equal(await resume(8443, 8443), [true, "SUCCESS"]);
      assert.equal(await resume(8443, 443), [false, "FAILED"]);
    }
  });

  test("a client cannot supply the headers while the reload that starts them is pending", async (pod) => {
    await defer(pod, mutual("silent", "full", { default: optional("clients") }));
    for (const http2 of [false, true]) assert.equal(await headersAt(pod, "silent", foreign.client, 443, { http2 }), {});
  });

  test("a CA that leaves the bundle gives no SUCCESS while the reload is pending", async (pod) => {
    await defer(pod, bundle("clients", second.pem), annotated("other", "web", {}));
    assert.equal(summarize(await headersAt(pod, "lenient", first.client)), ["FAILED", undefined]);
    assert.equal(summarize(await headersAt(pod, "lenient", second.client)), ["SUCCESS", "second-client"]);
    assert.is(await pod.outcome("other.test"), "web");
  });

  test("deleting a bundle closes the backends that trusted it", async (pod) => {
    pod.libraries.remove(bundle("pods", ""));
    await defer(pod);
    assert.is(await pod.outcome("secure.gateway.test"), 500);
    const { ancestors } = statusOf(await pod.libraries.render(), "BackendTLSPolicy", "secure");
    assert.is(problems(ancestors[0]), "Accepted=False/NoValidCACertificate ResolvedRefs=False/InvalidCACertificateRef");
  });
});
