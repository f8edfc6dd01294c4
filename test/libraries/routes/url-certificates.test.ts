/** Which certificates of auth and mirror URLs are verified, and against which CAs. */
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { test } from "uvu";
import * as assert from "uvu/assert";
import { createAuthority } from "../../../src/adapters/pki/authority.ts";
import { until } from "../../support/poll.ts";
import { client, haproxyIngress, native, nginx, site as dialectSite } from "../annotations/fixtures.ts";
import { podPort, route } from "../gateway/objects.ts";
import { service, startBackend, startDns, startGrpcAuth, trafficSuite, workload } from "../harness/index.ts";
import { serve } from "../harness/proxy.ts";
import { annotated, onBothApis, site, withEdge } from "./site.ts";

const [system, company, unknown] = await Promise.all(
  ["system", "company", "unknown"].map((name) => createAuthority(name, new Date())),
);
const folder = mkdtempSync(join(tmpdir(), "haptic-system-cas-"));
process.on("exit", () => rmSync(folder, { recursive: true }));
writeFileSync(join(folder, "system.pem"), system.certificate);
const companyFile = join(folder, "company");
writeFileSync(companyFile, company.certificate);

/** These stand for addresses outside the cluster. `serveLocally` connects to loopback instead. */
const ADDRESSES = ["192.0.2.1", "192.0.2.2", "192.0.2.3"];
const serveLocally = ({ files, cfg, version }, environment) =>
  serve(
    { version, files: new Map(files).set("haproxy.cfg", cfg.replaceAll(/ 192\.0\.2\.\d:/g, " 127.0.0.1:")) },
    environment,
  );

async function identityOf(authority, names: string[]) {
  const { certificate: cert, key } = await authority.issue(names, "server");
  return { cert, key };
}

/** An HTTPS and a gRPC server that allow every request. */
async function startServers(name: string, authority, names = ["*.outside.test"]) {
  const tls = await identityOf(authority, names);
  return { https: await startBackend(name, { tls }), grpcs: await startGrpcAuth(name, () => ({}), tls) };
}
const servers = {
  public: await startServers("public", system),
  private: await startServers("private", company),
  untrusted: await startServers("untrusted", unknown),
  misnamed: await startServers("misnamed", system, ["elsewhere.test"]),
  address: await startServers("address", system, [ADDRESSES[0]]),
  "private address": await startServers("private-address", company, ["auth.company.test", ADDRESSES[2]]),
};
type Server = keyof typeof servers;

const urlOf = (host: string, server: Server, scheme = "https") => `${scheme}://${host}:${servers[server][scheme].port}`;
const countRequests = (server: Server) => servers[server].https.requests.length + servers[server].grpcs.requests.length;

const ADMITTED = "web";
const REFUSED = 500;

/** By the case's name: the URL's host, its server and the outcome. */
const CASES: Record<string, [host: string, server: Server, outcome: string | number]> = {
  "a system CA's certificate": ["auth.outside.test", "public", ADMITTED],
  "an untrusted certificate": ["auth.outside.test", "untrusted", REFUSED],
  "a certificate for another name": ["auth.outside.test", "misnamed", REFUSED],
  "a private CA without a setting": ["auth.outside.test", "private", REFUSED],
  "a private CA that the host has": ["company.outside.test", "private", ADMITTED],
  "a system CA in place of the host's own": ["company.outside.test", "public", REFUSED],
  "the host's own CA and another name": ["company.test", "private", REFUSED],
  "an exempt host": ["exempt.outside.test", "untrusted", ADMITTED],
  "an address that is the certificate's common name": [ADDRESSES[0], "address", ADMITTED],
  "an address that the certificate lacks": [ADDRESSES[0], "public", REFUSED],
  "an address with an untrusted certificate": [ADDRESSES[0], "untrusted", REFUSED],
  "an exempt address": [ADDRESSES[1], "untrusted", ADMITTED],
  "an address with its CA and serverName": [ADDRESSES[2], "private address", ADMITTED],
  "a Service under another cluster domain": ["untrusted.default.svc.cluster.example", "untrusted", ADMITTED],
  "a Service's pod": ["pod-0.untrusted.default.svc.cluster.example", "untrusted", ADMITTED],
  "a pod's own name": ["10-0-0-1.default.pod.cluster.local", "untrusted", ADMITTED],
  "a name that only looks like a Service's": ["login.eu.svc.outside.test", "untrusted", REFUSED],
};
const urlHosts = {
  "company.outside.test": { ca: company.certificate },
  "company.test": { ca: company.certificate },
  "exempt.outside.test": { verify: false },
  [ADDRESSES[1]]: { verify: false },
  [ADDRESSES[2]]: { ca: company.certificate, serverName: "auth.company.test" },
  "private.default.svc": { ca: company.certificate, serverName: "auth.outside.test" },
  "alias-listed.default.svc": { verify: false },
  "strict.default.svc": { verify: true },
  "strict.outside.test": { verify: true },
};

const SERVICE_URLS = {
  short: ["https://untrusted:80", ADMITTED],
  namespaced: ["https://untrusted.default:80", ADMITTED],
  full: ["https://untrusted.default.svc.cluster.local:80", ADMITTED],
  "own-ca": ["https://private.default.svc:80", ADMITTED],
  strict: ["https://strict.default.svc:80", REFUSED],
};

/** ExternalName Services by name: the external name, its server and the outcome. */
const ALIASES = {
  alias: ["auth.outside.test", "untrusted", REFUSED],
  "alias-trusted": ["auth.outside.test", "public", ADMITTED],
  "alias-misnamed": ["auth.outside.test", "misnamed", REFUSED],
  "alias-own-ca": ["company.outside.test", "private", ADMITTED],
  "alias-exempt": ["exempt.outside.test", "untrusted", ADMITTED],
  "alias-listed": ["auth.outside.test", "untrusted", ADMITTED],
  "alias-twice": ["alias.default.svc.cluster.local", "untrusted", REFUSED],
  "alias-inside": ["untrusted.default.svc.cluster.local", "untrusted", ADMITTED],
};

const untrustedUrl = urlOf("auth.outside.test", "untrusted");
const mirroring = (host: string, server: Server, path: string) => ({ "mirror-target": urlOf(host, server) + path });
const common = [
  workload(await startBackend("web")),
  workload(servers.untrusted.https),
  workload(servers.private.https),
  workload({ ...servers.untrusted.https, name: "strict" }),
];
const objects = [
  ...common,
  ...Object.values(CASES).flatMap(([host, server], index) =>
    ["https", "grpcs"].map((scheme) => site(`${scheme}-${index}`, { "auth-url": urlOf(host, server, scheme) })),
  ),
  ...Object.entries(SERVICE_URLS).map(([name, [url]]) => site(name, { "auth-url": url })),
  ...Object.entries(ALIASES).flatMap(([name, [externalName, server]]) => [
    service(name, { type: "ExternalName", externalName }),
    ["https", "grpcs"].flatMap((scheme) =>
      site(`${scheme}-${name}`, { "auth-url": urlOf(`${name}.default.svc`, server, scheme) }),
    ),
  ]),
  dialectSite("nginx-alias", nginx({ "auth-url": urlOf("alias.default.svc", "untrusted") })),
  dialectSite("mirror-alias", native(mirroring("alias.default.svc", "untrusted", "/refused"))),
  annotated(
    route("calls", [{ backendRefs: [{ name: "web", port: 80 }] }], { hostnames: ["calls.test"] }, "GRPCRoute"),
    native({ "auth-url": untrustedUrl }),
  ),
  dialectSite("nginx", nginx({ "auth-url": untrustedUrl })),
  dialectSite("community", haproxyIngress({ "auth-url": untrustedUrl })),
  dialectSite("nginx-strict", nginx({ "auth-url": urlOf("strict.outside.test", "untrusted") })),
  dialectSite("mirror-untrusted", native(mirroring("copy.outside.test", "untrusted", "/refused"))),
  dialectSite("mirror-public", native(mirroring("copy.outside.test", "public", "/public"))),
  dialectSite("mirror-private", native(mirroring("company.outside.test", "private", "/private"))),
  dialectSite("mirror-nginx", nginx(mirroring("copy.outside.test", "untrusted", "/nginx"))),
];

const dns = { nameservers: [await startDns()], externalName: { allowLoopback: true } };
const libraries = ["nginx-ingress", "haproxy-ingress"];
const environment = { SSL_CERT_DIR: folder };

const untilResolved = (proxy) =>
  until(
    "all names have an address",
    async () => !(await proxy.runtime("show servers state")).includes("255.255.255.255"),
  );

trafficSuite(
  "certificates of auth and mirror URLs",
  (version) => withEdge({ version, libraries, extraContext: { ...dns, annotations: { urlHosts } } }).put(...objects),
  (test) => {
    test("the hosts' names resolve", ({ proxy }) => untilResolved(proxy));

    for (const scheme of ["https", "grpcs"]) {
      onBothApis(test)(`${scheme}:// admits no request through a host that fails verification`, async (get) => {
        const before = Object.keys(servers).map(countRequests);
        const refused = Object.entries(CASES).flatMap(([name, [, , outcome]], index) =>
          outcome === REFUSED ? [[name, index]] : [],
        );
        await Promise.all(
          refused.map(async ([name, index]) => assert.is((await get(`${scheme}-${index}`)).outcome, REFUSED, name)),
        );
        assert.equal(Object.keys(servers).map(countRequests), before, "a server got a request");
      });

      onBothApis(test)(`${scheme}:// asks a host that is verified, exempt or in the cluster`, async (get) => {
        for (const [index, [name, [, , outcome]]] of Object.entries(CASES).entries()) {
          if (outcome === ADMITTED) assert.is((await get(`${scheme}-${index}`)).outcome, ADMITTED, name);
        }
      });
    }

    test("a GRPCRoute verifies its auth service too", async ({ proxy, rendered }) => {
      const headers = { "content-type": "application/grpc" };
      await proxy.request({ host: "calls.test", port: podPort(rendered), method: "POST", http2: true, headers });
      assert.match(await proxy.logLine("calls.test"), "auth_service_untrusted_certificate");
    });

    test("the access log names a failed verification, for a wrong CA and for a wrong name", async ({ proxy }) => {
      for (const host of ["https-1.test", "https-2.test", "grpcs-1.test", "grpcs-2.test"]) {
        assert.match(await proxy.logLine(host), "auth_service_untrusted_certificate");
      }
    });

    onBothApis(test)("a Service is verified only if its host has a setting", async (get) => {
      for (const [name, [, outcome]] of Object.entries(SERVICE_URLS)) {
        assert.is((await get(name)).outcome, outcome, name);
      }
    });

    onBothApis(test)("an outside host behind an ExternalName is verified as if the URL named it", async (get) => {
      const checks = Object.entries(ALIASES).flatMap(([name, [, , outcome]]) =>
        ["https", "grpcs"].map(async (scheme) => assert.is((await get(`${scheme}-${name}`)).outcome, outcome, name)),
      );
      await Promise.all(checks);
    });

    test("other controllers' annotations verify only a host that has a setting", async ({ proxy }) => {
      const outcomes = ["nginx", "nginx-alias", "community", "nginx-strict"].map(
        async (name) => (await client(proxy)(name)).outcome,
      );
      assert.equal(await Promise.all(outcomes), [ADMITTED, ADMITTED, ADMITTED, REFUSED]);
    });

    test("a mirror that fails verification gets no copy, and the client is still served", async ({ proxy }) => {
      const hasCopy = (server: Server, path: string) => servers[server].https.requests.some(({ url }) => url === path);
      for (const name of ["untrusted", "alias", "public", "private", "nginx"]) {
        assert.is((await client(proxy)(`mirror-${name}`)).outcome, "web");
      }
      await until(
        "the other mirrors have their copies",
        () => hasCopy("public", "/public") && hasCopy("private", "/private") && hasCopy("untrusted", "/nginx"),
      );
      await until("no copy is under way", async () =>
        /^route-mirror,FRONTEND,,,0,/m.test(await proxy.runtime("show stat")),
      );
      assert.not(hasCopy("untrusted", "/refused"));
    });
  },
  environment,
  serveLocally,
);

const outcomesOf = (get, ...names: string[]) => Promise.all(names.map(async (name) => (await get(name)).outcome));

trafficSuite(
  "certificates of auth URLs with annotations.caFile",
  (version) =>
    withEdge({ version, libraries, extraContext: { ...dns, annotations: { urlHosts, caFile: companyFile } } }).put(
      ...common,
      site("private", { "auth-url": urlOf("auth.outside.test", "private") }),
      site("exempt", { "auth-url": urlOf("exempt.outside.test", "untrusted") }),
      site("public", { "auth-url": urlOf("auth.outside.test", "public") }),
      site("service", { "auth-url": SERVICE_URLS.short[0] }),
      dialectSite("nginx", nginx({ "auth-url": untrustedUrl })),
    ),
  (test) => {
    test("the file verifies Services and every dialect, but not an exempt host", async ({ proxy }) => {
      await untilResolved(proxy);
      const outcomes = await outcomesOf(client(proxy), "private", "exempt", "public", "service", "nginx");
      assert.equal(outcomes, [ADMITTED, ADMITTED, REFUSED, REFUSED, REFUSED]);
    });
  },
  environment,
);

trafficSuite(
  "the certificate of routeDefaults' auth URL",
  (version) =>
    withEdge({ version, libraries, extraContext: { ...dns, routeDefaults: { "auth-url": untrustedUrl } } }).put(
      ...common,
      site("plain"),
      dialectSite("nginx", nginx({ "enable-global-auth": true })),
    ),
  (test) => {
    onBothApis(test)("it is verified for every route", async (get, { proxy }) => {
      await untilResolved(proxy);
      const before = countRequests("untrusted");
      const outcomes = await Promise.all([outcomesOf(get, "plain"), outcomesOf(client(proxy), "nginx")]);
      assert.equal([outcomes.flat(), countRequests("untrusted")], [[REFUSED, REFUSED], before]);
    });
  },
  environment,
);

test("an invalid entry of urlHosts is rejected with its fix", async () => {
  const entries = [
    [{ "https://auth.test": { verify: false } }, /Use the host of a URL/],
    [{ "*.auth.test": { verify: false } }, /Use the host of a URL/],
    [{ "auth.test": { verify: "false" } }, /verify/],
    [{ "auth.test": false }, /Give it ca|should be a map/],
    [{ "auth.test": { ca: "/etc/ssl/ca.pem" } }, /not a file name/],
    [{ "auth.test": { ca: company.certificate, verify: false } }, /Remove one/],
    [{ "auth.test": { serverName: "a) verify none #" } }, /invalid serverName/],
  ];
  for (const [hosts, expected] of entries) {
    const render = async () => withEdge({ extraContext: { annotations: { urlHosts: hosts } } }).render();
    assert.match(await render().then(() => "accepted", String), expected);
  }
});

test.run();
