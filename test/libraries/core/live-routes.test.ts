// runner: tier full
// runner: limit 240 s
import { X509Certificate } from "node:crypto";
import { mkdtempSync, readdirSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { mock } from "node:test";
import { test as base } from "uvu";
import * as assert from "uvu/assert";
import { listPublicFiles } from "../../../src/diagnosis/routes/public-files.ts";
import { missingHaproxy } from "../../support/parts.ts";
import { annotated, demoSite, pods, SECRET, startRoutesServer } from "../../support/routes-server.ts";
import { needing } from "../../support/skip.ts";
import { backendRef, certificates, gateway, listener, route, rule, withGatewayClass } from "../gateway/objects.ts";
import { ingress, issue, Libraries, secret } from "../harness/index.ts";

const test = needing(base, missingHaproxy("3.4"));
const site = await demoSite();

/**
 * Runs a routes server whose clock stands still, so that it never serves an outdated route table or rate-limits
 * explanations.
 */
async function serving(libraries, run, options = {}) {
  const began = Date.now();
  const server = await startRoutesServer({ now: () => began, ...options });
  try {
    await run(server, await server.show(libraries));
  } finally {
    await server.close();
  }
}

const summarize = ({ host, path, match, conditions, port, object, policies, backends, answers, certificate }) =>
  [
    `${host}${port ? `:${port}` : ""}${path} ${match}`,
    object,
    ...conditions,
    ...policies,
    ...backends.map(({ ready, total }) => `${ready}/${total}`),
    answers,
    certificate && `${certificate.daysLeft} days`,
  ]
    .filter(Boolean)
    .join(", ");

test("the live page's route list shows each route's Ingress or HTTPRoute, endpoint count and certificate expiry", () =>
  serving(site, async ({ list }) => {
    const page = await list();
    assert.equal(page.rows.filter(({ match }) => match !== "none").map(summarize), [
      "*.reports.example.com/ prefix, Ingress default/reports, headers, 0/0",
      "admin.example.com/ prefix, Ingress default/admin, basic auth, 3/3, 5 days",
      "api.example.com/v1 prefix, Ingress default/api, API key, 2/3",
      "api.example.com/v2 prefix, Ingress default/api-v2, rate limit, JWT, 2/3",
      "old.example.com/ prefix, Ingress default/old, redirect, 301",
      "shop.example.com/ prefix, Ingress default/shop, 3/3, 29 days",
      "shop.example.com/cart prefix, Ingress default/cart, 503, 29 days",
      "shop.example.com/health exact, Ingress default/shop, 3/3, 29 days",
      "store.example.com:443/ prefix, HTTPRoute default/store, traffic split, 3/3, 1/1, 26 days",
      "store.example.com:443/ prefix, HTTPRoute default/store, header x-preview, 1/1, 26 days",
    ]);
    assert.not.match(JSON.stringify(page), SECRET);
    assert.is((await list(`search=${SECRET}`)).matches, 0);
    const problems = (await list("problems=true")).rows.filter(({ match }) => match !== "none");
    assert.equal(
      problems.map(({ object }) => object.split("/")[1]),
      ["reports", "admin", "cart"],
    );
    assert.is(problems[2].warnings[0].reason, "ServiceNotFound");
  }));

test("the live page's route list includes regex paths, TCPRoutes, default backends and unattached HTTPRoutes", () =>
  serving(
    withGatewayClass().put(
      pods("web", 1),
      ingress("fallback", {}, { defaultBackend: { service: { name: "web", port: { number: 80 } } } }),
      annotated("pattern", { "~a.test/v[0-9]+": "web" }, { "path-type": "regex" }),
      annotated("closed", { "b.test/": "web" }, { "allowlist-source-range": "10.0.0.0/33" }),
      gateway("edge", [listener("http", "HTTP", 80), listener("db", "TCP", 5432)]),
      route("db", [{ backendRefs: [backendRef("web")] }], {}, "TCPRoute"),
      route("files", [rule({ path: { type: "RegularExpression", value: "/f.*" }, method: "PUT" }, "web")]),
      route("lost", [rule("/", "web")], { parentRefs: [{ name: "edge", sectionName: "absent" }] }),
    ),
    async ({ list }) => {
      const { rows } = await list();
      assert.equal(rows.map(summarize), [
        "a.test/v[0-9]+ regex, Ingress default/pattern, 1/1",
        "b.test/ prefix, Ingress default/closed, fixed response, 503",
        ":5432 stream, TCPRoute default/db, 1/1",
        "/ default, Ingress default/fallback, 1/1",
        ":80/f.* regex, HTTPRoute default/files, method PUT, 1/1",
        " none, Gateway default/edge",
        " none, HTTPRoute default/lost",
      ]);
      assert.is(rows.at(-1).warnings[0].reason, "NoMatchingParent");
    },
  ));

test("the routes API flags expired, not yet valid and wrong-host certificates, and names their Secrets", async () => {
  const withCertificate = async (name, host, days) => [
    secret(name, await issue([host], new Date(Date.now() + days * 86_400_000))),
    ingress(name, { [`${name}.test/`]: "web" }, { tls: [{ hosts: [`${name}.test`], secretName: name }] }),
  ];
  const libraries = new Libraries().put(
    pods("web", 1),
    await withCertificate("early", "early.test", 10),
    await withCertificate("expired", "expired.test", -40),
    await withCertificate("other", "else.test", 0),
    await withCertificate("valid", "valid.test", 0),
  );
  await serving(libraries, async ({ list, explain }) => {
    const rows = (await list("problems=true")).rows.filter(({ match }) => match !== "none");
    assert.equal(
      rows.map(({ certificate: { finding } }) => `${finding.severity} ${finding.code} ${finding.object}`).sort(),
      [
        "error CertificateExpired Secret default/expired",
        "error CertificateHostMismatch Secret default/other",
        "error CertificateNotYetValid Secret default/early",
      ],
    );
    const { cause, certificate } = await explain("https://early.test/");
    assert.equal([cause.reason, certificate.secret], ["certificate_rejected", "default/early"]);
  });
});

test("if an Ingress's TLS Secrets are missing, the live page marks its TLS hosts as failing, but not its plain HTTP host", async () => {
  const tls = ["a", "b"].map((name) => ({ hosts: [`${name}.test`], secretName: name }));
  const libraries = new Libraries().put(
    pods("web", 1),
    secret("default-certificate", await issue(["default.test"])),
    ingress("site", { "a.test/": "web", "b.test/": "web", "plain.test/": "web" }, { tls }),
    ingress("staff", { "staff.test/": "web" }, {}, { "haproxy-haptic.org/auth-secret": "absent" }),
  );
  await serving(libraries, async ({ list, explain }) => {
    const { rows } = await list("sort=host");
    assert.equal(
      rows.map(({ host, health, findings }) => `${host} ${health} ${findings.map(({ severity }) => severity)}`),
      [
        "a.test failing error,error",
        "b.test failing error,error",
        "plain.test warning error,error",
        "staff.test failing error",
      ],
    );
    assert.match((await explain("http://staff.test/")).cause.message, /auth-secret: .*absent/);
  });
});

test("the route debugging API reports why an Ingress or HTTPRoute for a given host is not served", () =>
  serving(
    withGatewayClass().put(
      pods("web", 1),
      ingress("one", { "typo.test/": "web" }, { ingressClassName: "hatpic" }),
      gateway("edge", [listener("http", "HTTP", 80, { hostname: "*.edge.test" })]),
      gateway("bare", [listener("https", "HTTPS", 8444, { tls: certificates("missing") })]),
      route("two", [rule("/", "web")], { hostnames: ["lost.test"] }),
      route("three", [rule("/", "web")], { hostnames: ["bare.test"], parentRefs: [{ name: "bare" }] }),
    ),
    async ({ list, explain }) => {
      for (const [url, row, object, reason] of [
        ["http://typo.test/", "Ingress default/one", "Ingress default/one", "IngressClassNotFound"],
        ["http://lost.test/", "HTTPRoute default/two", "HTTPRoute default/two", "NoMatchingListenerHostname"],
        ["https://bare.test:8444/", "HTTPRoute default/three", "Gateway default/bare", "InvalidCertificateRef"],
      ]) {
        const { rows } = await list(`search=${new URL(url).hostname}`);
        assert.equal(
          rows.map((each) => each.object),
          [row],
        );
        const { cause, warnings } = await explain(url);
        assert.is(cause.object, object);
        assert.ok(
          warnings.some((each) => each.object === object && each.reason === reason),
          url,
        );
      }
    },
  ));

test("the routes API lists the Service's endpoints for a rule with both retries and a request timeout", () =>
  serving(
    withGatewayClass().put(
      pods("web", 2),
      gateway("edge", [listener("http", "HTTP", 80)]),
      route("slow", [rule("/", "web", { timeouts: { request: "5s" }, retry: { attempts: 2 } })]),
    ),
    async ({ list }) => assert.is(summarize((await list()).rows[0]), ":80/ prefix, HTTPRoute default/slow, 2/2"),
  ));

test("the live page's route list is built on the first request, and rebuilt only after the configuration changes", () =>
  serving(new Libraries().put(pods("web", 1)), async ({ list, show, counts }) => {
    assert.is(counts.builds, 0);
    await Promise.all([list(), list("search=a")]);
    assert.equal([(await list()).total, counts.builds], [0, 1]);
    await show(new Libraries().put(pods("web", 1), ingress("a", { "a.test/": "web" })));
    assert.equal([counts.builds, (await list()).total, counts.builds], [1, 1, 2]);
    await show(undefined);
    assert.is((await list()).code, 503);
  }));

test("the temporary HAProxy that simulates requests for debugging is given no password hashes, API keys or private keys", () =>
  serving(site, async (_, { plan }) => {
    const files = await listPublicFiles(plan, "shop.example.com");
    const given = new Map(files.map(({ path, chunks }) => [path, Buffer.concat(chunks).toString()]));
    const real = (path) => Buffer.concat(plan.files.get(path).blocks.map(({ bytes }) => bytes)).toString();
    assert.match(real("haproxy.cfg"), "$2y$04$");
    assert.not.match(given.get("haproxy.cfg"), "$2y$04$");
    assert.match(real("maps/annotation-credentials.map"), SECRET);
    assert.is(given.get("maps/annotation-credentials.map"), "");
    const verification = [...given.keys()].find((path) => path.endsWith(".jwt.pem"));
    const [hidden, shown] = [real(verification), given.get(verification)].map(
      (pem) => new X509Certificate(pem).publicKey,
    );
    assert.not.ok(hidden.equals(shown));
    for (const text of given.values()) assert.not.match(text, /PRIVATE KEY-----\s+\w/);
  }));

test("the request simulation API reveals neither whether an API key is valid nor a redirect's location", () =>
  serving(site, async ({ explain }) => {
    const right = await explain(`http://api.example.com/v1?key=${SECRET}`);
    assert.equal([right.code, right.status, right.rule.object], [200, 401, "Ingress default/api"]);
    assert.equal(await explain("http://api.example.com/v1?key=wrong"), right);
    const moved = await explain("old.example.com");
    assert.is(moved.status, 301);
    assert.not.match(JSON.stringify(moved), SECRET);
  }));

test("the route debugging API returns 4xx for cross-site calls, oversized input and input with credentials", () =>
  serving(site, async ({ explain, list, origin, counts }) => {
    const url = "http://shop.example.com/";
    for (const [code, body, headers] of [
      [403, url, { origin: "http://other.test" }],
      [403, url, { origin: "http://127.0.0.1:1" }],
      [403, url, { origin: "null" }],
      [403, url, { "sec-fetch-site": "cross-site" }],
      [415, url, { "content-type": "text/plain" }],
      [413, url + "a".repeat(5000)],
      [400, url + "a".repeat(2100)],
      [400, { url, headers: { authorization: "Basic x" } }],
      [400, { url, client: "10.0.0.1" }],
      [400, { url, method: "CONNECT" }],
      [400, null],
      [400, `http://ann:${SECRET}@admin.example.com/`],
      [400, "file:///etc/hosts"],
      [400, `${url}\ud800`],
    ]) {
      const reply = await explain(body, headers);
      assert.is(reply.code, code, JSON.stringify([body, headers]).slice(0, 100));
      assert.not.match(JSON.stringify(reply), SECRET);
    }
    assert.is((await fetch(`${origin}/live/api/explain`)).status, 405);
    assert.is((await fetch(`${origin}/live/api/explain`, { method: "POST", body: "{}" })).status, 403);
    assert.is((await fetch(`${origin}/live/api/routes`, { headers: { "sec-fetch-site": "same-site" } })).status, 403);
    for (const query of ["offset=-1", "offset=x", `search=${"a".repeat(201)}`]) {
      assert.is((await list(query)).code, 400);
    }
    assert.is(counts.builds, 0);
  }));

test("the routes API discards its cached table after a minute without requests", () => {
  mock.timers.enable({ apis: ["setInterval", "Date"], now: Date.now() });
  return serving(site, async ({ list, counts }) => {
    const builds = [];
    for (const idleMs of [0, 59_000, 59_000, 60_000]) {
      mock.timers.tick(idleMs);
      await list();
      builds.push(counts.builds);
    }
    assert.equal(builds, [1, 1, 1, 2]);
  }).finally(() => mock.timers.reset());
});

test("the request simulation API rejects concurrent calls, enforces time limits and leaves no temp files", async () => {
  const before = tmpdir();
  const folder = mkdtempSync(join(tmpdir(), "routes-"));
  let time = Date.now();
  let step = 0;
  process.env["TMPDIR"] = folder;
  try {
    await serving(
      site,
      async ({ explain }) => {
        const replies = await Promise.all([explain("shop.example.com"), explain("shop.example.com")]);
        assert.equal(new Set(replies.map(({ code }) => code)), new Set([429, 504]));
        assert.equal(readdirSync(folder), []);
        step = 1_000;
        assert.is((await explain("shop.example.com")).code, 504);
        step = 0;
        assert.match((await explain("shop.example.com")).error, "used up their time");
        time += 600_000;
        assert.is((await explain("shop.example.com")).code, 504);
      },
      { timeLimitMs: 100, now: () => (time += step) },
    );
  } finally {
    process.env["TMPDIR"] = before;
    rmSync(folder, { recursive: true });
  }
});

test("the request simulation API returns 422 for a configuration that loads a custom Lua script", () =>
  serving(
    new Libraries({
      snippets: {
        "global-settings-900-own": `    lua-load {{ fileRegistry.Register("file", "own.lua", "core.Info('own')") }}\n`,
      },
    }),
    async ({ explain }) => {
      const { code, error } = await explain("a.test");
      assert.is(code, 422);
      assert.match(error, "Lua that is not bundled");
    },
  ));

test.run();
