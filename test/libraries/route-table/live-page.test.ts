/** The answers that the live page takes from the route table. */
import { test } from "uvu";
import * as assert from "uvu/assert";
import { parseViewQuery } from "../../../src/adapters/observe/live/view-query.ts";
import { assessTable, readView } from "../../../src/diagnosis/health/views.ts";
import { buildTable } from "../../../src/diagnosis/routes/index.ts";
import { annotated, pods } from "../../support/routes-server.ts";
import { certificates, gateway, listener, route, rule, withGatewayClass } from "../gateway/objects.ts";
import { ingress } from "../harness/index.ts";
import { ecdsaSecret, rsaSecret } from "../owners/certificates.ts";
import { immutable } from "../policies/fixtures.ts";
import { BCRYPT } from "../routes/site.ts";

/** Returns a function that reads the rows of a view. */
async function show(...objects) {
  const libraries = withGatewayClass().put(pods("web", 1), ...objects);
  const { plan, effects } = (await libraries.render()).result;
  const render = { plan, settings: libraries.extraContext, faults: [] };
  const table = await buildTable(render, effects, Date.now());
  const current = { render, table, assessment: await assessTable(table, render) };
  return async (view, query = {}) =>
    (await readView(parseViewQuery(view, new URLSearchParams(query)), {}, current)).body.rows;
}

test("a search for a URL or a host puts the route that HAProxy uses first", async () => {
  const read = await show(
    ingress("shop", { "shop.test/": "web", "shop.test/api": "web", "=shop.test/Login": "web" }),
    ingress("others", { "*.apps.test/": "web", "/status": "web", "myshop.test/": "web" }),
    annotated("files", { "~files.test/[a-z]+\\.png": "web" }, { "path-type": "regex" }),
    ingress("root", { "files.test/": "web" }),
    gateway("edge", [listener("http", "HTTP", 80)]),
    route("deep", [rule("/", "web")], { hostnames: ["*.deep.test"] }),
  );
  const expected = {
    "https://SHOP.test:8443/api/v1?page=2#top": ["shop.test/api", "shop.test/"],
    "http://shop.test/apis": ["shop.test/"],
    "http://shop.test/Login?next=/": ["shop.test/Login", "shop.test/"],
    "http://shop.test/Login/help": ["shop.test/"],
    "http://a.apps.test/status": ["*.apps.test/", "/status"],
    "http://other.test/": [],
    "http://shop.test/api/v1 absent": [],
    "http://[[": [],
    "https://shop.test/ap": ["shop.test/", "shop.test/api"],
    "shop.test:443/ap": ["shop.test/", "shop.test/api"],
    "shop.test/api": ["shop.test/api", "shop.test/"],
    "files.test/logo.png": ["files.test/[a-z]+\\.png", "files.test/"],
    "files.test/logo.gif": ["files.test/"],
    "apps.test": ["*.apps.test/"],
    "a.apps.test": ["*.apps.test/"],
    "a.b.apps.test": [],
    "http://a.b.apps.test/": [],
    "a.b.deep.test": ["*.deep.test/"],
    "shop.test": ["shop.test/", "shop.test/Login", "shop.test/api", "myshop.test/"],
  };
  const found = {};
  for (const search of Object.keys(expected)) {
    found[search] = (await read("routes", { search })).map(({ host, path }) => host + path);
  }
  assert.equal(found, expected);
});

test("an expired certificate below a wildcard rule, or a host's second one, has a failing row with its route", async () => {
  const offer = (host, ...secrets) => secrets.map((secretName) => ({ hosts: [host], secretName }));
  const read = await show(
    [await ecdsaSecret("below", "old.apps.test", -1), await ecdsaSecret("wild", "*.apps.test")],
    ingress(
      "apps",
      { "*.apps.test/": "web" },
      { tls: [...offer("*.apps.test", "wild"), ...offer("old.apps.test", "below")] },
    ),
    [rsaSecret("first", "shop.test"), await ecdsaSecret("second", "shop.test", -1)],
    gateway("edge", [listener("https", "HTTPS", 443, { hostname: "shop.test", tls: certificates("first", "second") })]),
    route("shop", [rule("/", "web")]),
  );
  const summaries = [];
  for (const { object, health, hosts } of await read("certificates", { sort: "object" })) {
    const routes = (await read("routes", { object })).filter(({ match }) => match !== "none");
    summaries.push([object, health, ...hosts, ...routes.map((each) => each.object)].join(", "));
  }
  assert.equal(summaries, [
    "Secret default/below, failing, old.apps.test, Ingress default/apps",
    "Secret default/first, healthy, shop.test, HTTPRoute default/shop",
    "Secret default/second, failing, shop.test, HTTPRoute default/shop",
    "Secret default/wild, healthy, *.apps.test, Ingress default/apps",
  ]);
});

test("a route whose checks admit everyone is marked, and the page shows no network", async () => {
  const either = (name, networks) =>
    annotated(
      name,
      { [`${name}.test/`]: "web" },
      { "auth-secret": "users", "allowlist-source-range": networks, satisfy: "any" },
    );
  const read = await show(
    immutable("users", { auth: `ann:${BCRYPT}` }),
    either("all", "0.0.0.0/0"),
    either("inside", "10.0.0.0/8"),
  );
  const checks = ["allow list or basic auth"];
  assert.equal(
    (await read("routes")).map(({ access }) => access),
    [
      { open: "yes", checks, isOpenDespiteChecks: true },
      { open: "no", checks, isOpenDespiteChecks: false },
    ],
  );
});

test.run();
