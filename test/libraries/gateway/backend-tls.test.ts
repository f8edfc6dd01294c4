// runner: tier ci
/** BackendTLSPolicy with partial chains, other names than its hostname, and gRPC. */
import { execFileSync } from "node:child_process";
import { once } from "node:events";
import { mkdtempSync, readFileSync, rmSync } from "node:fs";
import { createSecureServer } from "node:http2";
import { tmpdir } from "node:os";
import { join } from "node:path";
import * as assert from "uvu/assert";
import { isAwsLc } from "../../support/tls-library.ts";
import { reasons, secret, trafficSuite, workload } from "../harness/index.ts";
import {
  backendRef,
  caBundle,
  gateway,
  listener,
  podPort,
  problems,
  resource,
  route,
  rule,
  statusOf,
  withGatewayClass,
} from "./objects.ts";

const directory = mkdtempSync(join(tmpdir(), "haptic-pki-"));
function issue(name: string, flags: string) {
  const command = `req -x509 -nodes -newkey ec -pkeyopt ec_paramgen_curve:P-256 -subj /CN=${name} -keyout ${name}.key -out ${name}.crt ${flags}`;
  execFileSync("openssl", command.trim().split(" "), { cwd: directory, stdio: "pipe" });
  const [cert, key] = ["crt", "key"].map((ending) => readFileSync(join(directory, `${name}.${ending}`), "utf8"));
  return { cert, key };
}
const LEAF = "-addext subjectAltName=DNS:real.test,DNS:alias.test -addext keyUsage=digitalSignature";
const root = issue("root", "");
const intermediate = issue("ca", "-CA root.crt -CAkey root.key");
const leaf = issue("leaf", `-CA ca.crt -CAkey ca.key ${LEAF}`);
// AWS-LC trusts a self-signed certificate only if it may sign certificates.
const selfSigned = issue("self", isAwsLc ? `${LEAF},keyCertSign` : LEAF);
rmSync(directory, { recursive: true });

/** A Service and its policy. The pod offers h2 and http/1.1, and responds with the version that it got. */
async function secured(name, { ca = intermediate.cert + root.cert, identity = leaf, appProtocol, ...validation } = {}) {
  const server = createSecureServer({ ...identity, allowHTTP1: true }, (request, response) =>
    response.end(request.httpVersion),
  );
  await once(server.listen(0, "127.0.0.1").unref(), "listening");
  const objects = workload({ name, ...server.address() });
  if (appProtocol) objects[0].spec.ports[0].appProtocol = appProtocol;
  return [
    ...objects,
    caBundle(name, ca),
    resource("BackendTLSPolicy", name, {
      targetRefs: [{ group: "", kind: "Service", name }],
      validation: { hostname: "real.test", caCertificateRefs: [{ group: "", kind: "ConfigMap", name }], ...validation },
    }),
    route(name, [rule(`/${name}`, name)]),
  ];
}

const subjectAltNames = [{ type: "Hostname", hostname: "alias.test" }];
const objects = [
  secret("default-certificate", { certificate: selfSigned.cert, key: selfSigned.key }),
  gateway("edge", [listener("http", "HTTP", 80)]),
  await secured("chain"),
  await secured("rootless", { ca: intermediate.cert }),
  await secured("pinned", { ca: selfSigned.cert, identity: selfSigned }),
  await secured("declared", { appProtocol: "https" }),
  await secured("names", { subjectAltNames }),
  await secured("unnamed", { subjectAltNames, hostname: "pod.internal.test" }),
  route("more", [
    rule("/split", "chain", { backendRefs: [backendRef("chain"), backendRef("pinned")] }),
    rule("/deadline", "chain", { retry: {}, timeouts: { request: "30s" } }),
    rule("/session", "chain", { sessionPersistence: { type: "Header", sessionName: "x-session" } }),
  ]),
];

const get = ({ proxy, rendered }, name, type = "text/plain") =>
  proxy.request({ port: podPort(rendered), path: `/${name}`, headers: { "content-type": type } });

trafficSuite(
  "backend TLS",
  (version) => withGatewayClass({ version }).put(...objects),
  (test) => {
    test("a CA bundle without a root is reported, and a self-signed pod certificate counts as one", async (site) => {
      const { ancestors } = statusOf(site.rendered, "BackendTLSPolicy", "rootless");
      assert.is(problems(ancestors[0]), "ResolvedRefs=False/InvalidCACertificateRef");
      assert.match(site.rendered.events.join("\n"), /BackendTLSPolicy default\/rootless: .*no root CA/);
      assert.is((await get(site, "rootless")).status, 500);
      for (const name of ["chain", "pinned"]) {
        assert.equal(
          [(await get(site, name)).status, reasons(site.rendered, `BackendTLSPolicy default/${name}`)],
          [200, []],
        );
      }
    });

    test("a policy with subjectAltNames gets an Event, because the certificate must also name its hostname", async (site) => {
      assert.equal(reasons(site.rendered, "BackendTLSPolicy default/unnamed"), ["HostnameAlsoVerified"]);
      assert.is((await get(site, "unnamed")).status, 502);
    });

    test("an HTTPRoute sends only gRPC calls over HTTP/2, and only if the Service declares no protocol", async (site) => {
      const types = ["application/grpc", "application/grpc+proto", "application/grpc-web", "text/plain"];
      for (const name of ["chain", "names", "split", "deadline", "session"]) {
        const versions = await Promise.all(types.map(async (type) => (await get(site, name, type)).body));
        assert.equal(versions, ["2.0", "2.0", "1.1", "1.1"], name);
      }
      assert.is((await get(site, "declared", types[0])).body, "1.1");
      assert.ok((await get(site, "session", types[0])).headers["x-session"]);
    });
  },
);
