// runner: tier full
// runner: needs haproxy, helm, kubernetes
// runner: limit 900 s
/** `haptic diff --requests --cluster --values` on 300 varied routes, beside a quarantined Ingress and a shared host. */
import assert from "node:assert/strict";
import { test as base } from "uvu";
import { formatText } from "../../../src/cli/diff/request-report.ts";
import { needing } from "../../support/skip.ts";
import { missing, RehearsalCluster } from "./harness.ts";

const test = needing(base, missing);
const cluster = new RehearsalCluster();
const SPECIAL = ["rejected.apps.test/", "shared.apps.test/"];

const rehearse = (edits) => cluster.rehearse(["--values", cluster.write(cluster.values(edits)), "--json"]);
const namesOf = (entries) => entries.map(({ route }) => route).sort();
const allExcept = (...kinds) =>
  [...namesOf(cluster.routes.filter(({ kind }) => !kinds.includes(kind))), ...SPECIAL].sort();
/** The first lines of a section's items. */
const headlinesOf = (json, title) =>
  new RegExp(`^${title}\n([^]*?)\n\n`, "m").exec(formatText(json))[1].match(/(?<=^ {2})\S.*/gm);

test.before(() => cluster.start("127.98.166", 300));
test.after(() => cluster.close());

test("unchanged values give no finding", async () => {
  const { code, json, err } = await rehearse();
  assert.equal(code, 0, err);
  assert.deepEqual([json.changes, json.inherited, json.warnings, json.notes], [[], [], [], []]);
  assert.deepEqual([json.protection, json.routes, json.unchanged], ["kept", 302, 302]);
  // By age alone, this route would have the shared host.
  const gaps = json.unverified.map(({ subject, isAffected }) => [subject, isAffected]);
  assert.deepEqual(gaps, [["HTTPRoute team-1/rival", false]]);
});

test("it names the routes that a snippet blocks, and those that inherit a shorter timeout", async () => {
  const template = "http-request deny if { hdr_beg(host) internal- gateway- }\n";
  const { code, json, err } = await rehearse({
    snippets: { "frontend-filters-300-block": { template } },
    settings: { timeouts: { server: "2s" } },
  });
  assert.equal(code, 1, err);
  assert.deepEqual(namesOf(json.changes), cluster.routesOf("internal", "gateway"));
  assert.deepEqual(headlinesOf(json, "Changed"), ["40 routes: 200 becomes 403"]);
  assert.match(
    formatText(json),
    /\.apps\.test\/ and 35 more\n {4}namespaces: team-0 \(8\), team-1 \(8\), team-2 \(6\),/,
  );

  assert.deepEqual(headlinesOf(json, "Inherited settings"), ["timeout server: 60s becomes 2s for 282 routes"]);
  assert.deepEqual(namesOf(json.inherited[0].routes), allExcept("slow"));
  assert.equal(json.unchanged, cluster.routesOf("slow").length);
});

test("it names the routes that lose a default guard, and those that a library no longer serves", async () => {
  const { code, json, err } = await rehearse({
    settings: { routeDefaults: {} },
    libraries: { nginxIngress: { enabled: false } },
  });
  assert.equal(code, 1, err);
  const lost = json.changes.filter(({ protection }) => protection === "lost");
  assert.deepEqual(namesOf(lost), allExcept("nginxguard"));
  // On a route with an allow list, a client of the deny list is still refused.
  assert.deepEqual(headlinesOf(json, "Lost protection"), [
    "242 routes: 403 becomes 200; the deny list is gone",
    "40 routes: the deny list is gone",
  ]);

  assert.deepEqual(namesOf(json.changes.filter(({ isBroken }) => isBroken)), cluster.routesOf("nginxguard"));
  assert.deepEqual(headlinesOf(json, "Broken"), ["20 routes: 200 becomes 503"]);
  assert.match(headlinesOf(json, "New warnings").join(), /^20 objects: .* the library nginx-ingress, which is off/);
  assert.ok(formatText(json).split("\n").length < 60);
});

test.run();
