// runner: tier full
import assert from "node:assert/strict";
import { randomUUID } from "node:crypto";
import { test as plainTest } from "uvu";
import { parseAddress } from "../../../src/toolkit/migration/check/replay.ts";
import { Folder } from "../../e2e/cli/harness.ts";
import { allDialects, nginx, site } from "../annotations/fixtures.ts";
import { ingress, issue, startBackend, trafficSuite, workload } from "../harness/index.ts";
import { settings } from "./controller.ts";

const web = await startBackend("web", {
  handle({ headers }, response) {
    if (headers.host === "login.test") response.writeHead(302, { location: `/sso?state=${randomUUID()}` }).end();
  },
});

// The old proxy has a guard and a header that the Ingresses do not describe.
let open = 0;
let mostOpen = 0;
async function handle({ headers: { host }, url }, response) {
  mostOpen = Math.max(mostOpen, ++open);
  await new Promise((resolve) => setTimeout(resolve, 2));
  open--;
  if (host === "shop.test" && url.startsWith("/admin")) response.statusCode = 403;
  if (host === "regex.test" && /^\/(v[12]\/admin|[a-z]{2}\/admin|reports\/\d{4}|[b-z]\/x)/.test(url)) {
    response.statusCode = 403;
  }
  if (host === "framed.test") response.setHeader("x-frame-options", "DENY");
  if (host === "login.test") response.writeHead(302, { location: `/sso?state=${randomUUID()}` }).end();
}
const { certificate, key } = await issue(["default"]);
const old = [
  await startBackend("old", { handle }),
  await startBackend("old", { handle, tls: { cert: certificate, key } }),
];
const oldAddress = `127.0.0.1:${old[0].port}:${old[1].port}`;

const unchanged = [site("login", {}), ingress("api", { "*.api.test/": "web", "~*.api.test/v[0-9]+(/|$)(.*)": "web" })];
const changed = [
  ingress("shop", { "shop.test/": "web", "shop.test/admin": "web" }),
  site("framed", {}),
  site("office", nginx({ "whitelist-source-range": "192.0.2.0/24" })),
];
const guarded = site(
  "guarded",
  nginx({
    "server-snippet": `location ~* "^/(actuator|metrics)" { deny all; } location ~ \\.(?:sql|env)$ { deny all; }
      location "/my files" { deny all; } location /über { deny all; } location = /c++ { deny all; }`,
    "configuration-snippet": "if ($request_uri ~* ^/(staff|ops)) { return 403; } if ($uri = /debug) { return 403; }",
  }),
);
const EXPRESSIONS = ["/v[12]/admin", "/[a-z]{2}/admin", String.raw`/reports/\d{4}`, "/(?!a)[a-z]/x"];
const expressions = ingress(
  "regex",
  Object.fromEntries(EXPRESSIONS.map((path) => [`~regex.test${path}`, "web"])),
  {},
  nginx({ "server-snippet": "location ~ ^/[[:digit:]] { deny all; }" }),
);
const list = (items) => JSON.stringify({ apiVersion: "v1", kind: "List", items });
const folder = new Folder().write({
  "unchanged.json": list(unchanged),
  "expressions.json": list([expressions]),
  "changed.json": list(changed),
  "guarded.json": list([guarded, settings("main", { "server-snippet": "location ~ /\\.git { deny all; }" })]),
});
process.on("exit", () => folder.remove());
const compare = (...args) => folder.haptic(["migrate-check", "--compare", ...args]);

trafficSuite(
  "--compare",
  (version) => allDialects({ version }).put(workload(web), unchanged, changed, site("regex", {})),
  (test) => {
    test("migrate-check --compare exits 0 if the old ingress controller and HAPTIC give the same response to every request", async ({
      proxy,
    }) => {
      mostOpen = 0;
      const args = ["-f", "unchanged.json", "--concurrency", "2", "--fail-on", "different"];
      const { code, out, err } = await compare(oldAddress, `${proxy.address}:8080:8443`, ...args);
      assert.equal(code, 0, out + err);
      assert.match(out, /^Compared (\d+) requests: \1 same/);
      assert.ok(mostOpen <= 2, `${mostOpen} concurrent requests`);
      for (const { requests } of old) {
        assert.deepEqual(new Set(requests.map(({ method }) => method)), new Set(["GET", "HEAD", "OPTIONS"]));
        assert.ok(requests.some(({ headers, url }) => headers.host + url === "haptic-check.api.test/v1/a"));
      }
    });

    test("migrate-check --compare lists requests that the old controller denies but HAPTIC allows before all other differences", async ({
      proxy,
    }) => {
      const { code, out } = await compare(oldAddress, `http://${proxy.address}:8080`, "-f", "changed.json");
      assert.equal(code, 1);
      const [exposed, blocked, different] = out.split("\n\n");
      assert.match(exposed, /^EXPOSED.*\n {2}GET http:\/\/shop.test\/admin: 403 -> 200 \(Ingress default\/shop\)/);
      assert.match(exposed, /GET http:\/\/shop.test\/admin%2Fhaptic-check: 403 -> 200/);
      assert.match(blocked, /^BLOCKED.*\n {2}GET http:\/\/office.test\/: 200 -> 403/);
      assert.match(different, /framed.test\/: 200 -> 200 .*\n +x-frame-options: DENY -> \(none\)/);
    });

    test("migrate-check --compare requests every path that an NGINX snippet annotation names", async ({ proxy }) => {
      const { err } = await compare(oldAddress, `http://${proxy.address}:8080`, "-f", "guarded.json");
      const urls = new Set(old[0].requests.map(({ url }) => url));
      const paths = "/actuator /metrics /.sql /.env /my%20files /%C3%BCber /c++ /staff /ops /debug /.git".split(" ");
      assert.deepEqual(
        paths.filter((path) => !urls.has(path)),
        [],
        err,
      );
    });

    test("migrate-check --compare requests a path that each expression matches, or reports it as unverified", async ({
      proxy,
    }) => {
      const { code, out } = await compare(
        oldAddress,
        `http://${proxy.address}:8080`,
        "-f",
        "expressions.json",
        "-o",
        "json",
      );
      const { exposed, unverified } = Object.groupBy(JSON.parse(out).differences, ({ verdict }) => verdict);
      assert.equal(code, 1);
      for (const path of ["/v1/admin", "/aa/admin", "/reports/1111"]) {
        assert.ok(
          exposed.some(({ url }) => url.endsWith(path)),
          path,
        );
      }
      assert.deepEqual(unverified.map(({ unreached }) => unreached).sort(), ["/(?!a)[a-z]/x", "^/[[:digit:]]"]);
    });

    test("migrate-check --compare exits 2 with a connection error if a proxy is unreachable", async ({ proxy }) => {
      const { code, err } = await compare(`${proxy.address}:8081`, `${proxy.address}:8080`, "-f", "changed.json");
      assert.equal(code, 2);
      assert.match(err, /cannot connect to .* on port 8081: ECONNREFUSED/);
    });
  },
);

plainTest("migrate-check --compare accepts only a URL or a host with optional ports as a proxy address", () => {
  assert.deepEqual(parseAddress("::1"), { host: "::1", ports: { http: 80, https: 443 } });
  assert.deepEqual(parseAddress("https://[::1]:8443/"), { host: "::1", ports: { https: 8443 } });
  for (const text of ["", "a:0", "a:1:2:3", "http://a/path", "http://a:1:2"]) {
    assert.throws(() => parseAddress(text), /is not an address/);
  }
});

plainTest.run();
