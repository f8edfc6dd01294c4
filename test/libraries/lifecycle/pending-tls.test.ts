/** Listeners and client CAs change while a reload is pending. */
import { once } from "node:events";
import { connect } from "node:tls";
import * as assert from "uvu/assert";
import { createAuthority } from "../../../src/adapters/pki/authority.ts";
import { caBundle, certificates, gateway, listener, podPort, resource, route, rule } from "../gateway/objects.ts";
import { ingress, issue, secret, service, startBackend, workload } from "../harness/index.ts";
import { agent, annotated, defer, PASSWORD_HASHES, passwords } from "./pending.ts";
import { type LivePod, podSuite } from "./pod.ts";
import { serving, startApps } from "./services.ts";

async function createCa(name: string) {
  const authority = await createAuthority(name, new Date());
  const { certificate: cert, key } = await authority.issue(["client"], "client");
  return { pem: `${authority.certificate}\n`, client: { cert, key } };
}
const [first, second, third, namesake] = await Promise.all(["first", "second", "third", "first"].map(createCa));
const [app] = await startApps("app", 1);
const identity = await issue(["tls.test"]);
const secure = await startBackend("secure", { tls: { cert: identity.certificate, key: identity.key } });
const podCa = { pem: `${identity.ca}\n` };

const trust = (name: string, ...cas) => {
  const pem = cas.map((ca) => ca.pem).join("");
  const data = { "ca.crt": btoa(pem) };
  return [caBundle(name, pem), { apiVersion: "v1", kind: "Secret", metadata: service(name).metadata, data }];
};
const httpsGateway = (name: string, spec = {}) =>
  gateway(name, [listener("https", "HTTPS", 443, { tls: certificates("tls") })], spec);
const validating = (name: string) => ({
  tls: { frontend: { default: { validation: { caCertificateRefs: [{ group: "", kind: "ConfigMap", name }] } } } },
});
const routeOn = (name: string) => route(name, [rule("/", "web")], { parentRefs: [{ name }] });

/** An Ingress and a Gateway for NAME.test that require a client certificate. */
const mutual = (name: string, ...cas) => [
  ...trust(name, ...cas),
  secret(`${name}-tls`, identity),
  ingress(
    name,
    { [`${name}.test/`]: "web" },
    { tls: [{ hosts: [`${name}.test`], secretName: `${name}-tls` }] },
    { "haproxy-haptic.org/auth-tls-secret": name },
  ),
  httpsGateway(name, validating(name)),
  routeOn(name),
];
const passthrough = resource("ListenerSet", "team", {
  parentRef: { name: "shared" },
  listeners: [listener("tls", "TLS", 443, { hostname: "team.test", tls: { mode: "Passthrough" } })],
});

const ask = (pod: LivePod, name: string, tls, port?: number) =>
  pod.outcome(`${name}.test`, { tls, port }).catch(() => "rejected");
const askGateway = async (pod: LivePod, name: string, tls) =>
  ask(pod, name, tls, podPort(await pod.libraries.render(), 443, name));

async function assertBothApis(pod: LivePod, name: string, { client }, expected: string | number): Promise<void> {
  assert.equal([await ask(pod, name, client), await askGateway(pod, name, client)], [expected, expected]);
}

podSuite("TLS during a pending reload", { agent }, (test) => {
  test("deleting a port's last passthrough listener does not interrupt its HTTPS listener", async (pod) => {
    await pod.deploy(
      serving("web", [app]),
      secret("tls", identity),
      [httpsGateway("shared", { allowedListeners: { namespaces: { from: "All" } } }), routeOn("shared"), passthrough],
      [annotated("login", "web", { "auth-secret": "users" }), passwords("users", PASSWORD_HASHES[0])],
      mutual("rotated", first, second),
      mutual("renewed", first, namesake),
      mutual("switched", third),
      [...workload(secure), ...trust("pods", podCa)],
      annotated("secure", "secure", { "backend-protocol": "https", "backend-ca-secret": "pods", affinity: "cookie" }),
    );
    assert.match(await pod.runtime("show stat"), "gateway-tls,");
    await defer(pod, passwords("users", PASSWORD_HASHES[1]));
    pod.libraries.remove(passthrough);
    await defer(pod);
    assert.is(await askGateway(pod, "shared", true), "app-1");
  });

  test("clients of a bundle's CAs are still served after another CA is added", async (pod) => {
    await defer(pod, trust("rotated", first, second, third));
    await assertBothApis(pod, "rotated", first, "app-1");
    await assertBothApis(pod, "rotated", second, "app-1");
    await assertBothApis(pod, "rotated", namesake, "rejected");
    assert.is(await ask(pod, "rotated", true), 403);
  });

  test("a backend is still served after a CA is added to its bundle, and not after its own is removed", async (pod) => {
    await defer(pod, trust("pods", podCa, first));
    assert.is(await pod.outcome("secure.test"), "secure");
    await defer(pod, trust("pods", first));
    assert.is(await pod.outcome("secure.test"), 503);
  });

  test("a removed CA stops working at once and the others still work, also under a new leader", async (pod) => {
    await pod.failOver();
    await defer(pod, trust("rotated", second, third));
    await assertBothApis(pod, "rotated", first, 503);
    await assertBothApis(pod, "rotated", second, "app-1");
  });

  test("a removed CA stops working even if a remaining one has its name", async (pod) => {
    await defer(pod, trust("renewed", namesake));
    await assertBothApis(pod, "renewed", first, 503);
  });

  test("an open connection of a removed CA is not served after its host changes to a loaded bundle", async (pod) => {
    const options = { host: pod.address, port: 8443, servername: "switched.test", rejectUnauthorized: false };
    const socket = connect({ ...options, ...third.client });
    const status = async () => {
      socket.write("HEAD / HTTP/1.1\r\nhost: switched.test\r\n\r\n");
      return String(await once(socket, "data")).split(" ")[1];
    };
    try {
      assert.is(await status(), "200");
      await defer(pod, trust("switched", first, second));
      assert.equal([await status(), await ask(pod, "switched", first.client)], ["421", "app-1"]);
    } finally {
      socket.destroy();
    }
  });

  test("a Gateway that starts to require certificates answers 503, and closes no other new route", async (pod) => {
    await defer(pod, httpsGateway("shared", validating("rotated")), annotated("other", "web", {}));
    assert.equal([await askGateway(pod, "shared", true), await pod.outcome("other.test")], [503, "app-1"]);
  });
});
