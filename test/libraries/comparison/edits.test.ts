// runner: tier fast
/** Checks the table of edits without HAProxy. `features.test.ts` compares every form with requests. */
import assert from "node:assert/strict";
import { test } from "uvu";
import { listRules } from "../../../src/toolkit/comparison/rules/rules.ts";
import { compareSettings, worstOf } from "../../../src/toolkit/comparison/rules/setting-changes.ts";
import { native, nginx } from "../annotations/fixtures.ts";
import { placementsOf } from "../features/features.ts";
import { guards } from "../features/guards.ts";
import { featureOptions, objectsOf, sitesOf } from "../features/routes.ts";
import { ingress } from "../harness/index.ts";
import { serviceOf } from "../policies/fixtures.ts";
import { edited, edits, rows, secrets } from "./edits.ts";
import { versionOf } from "./versions.ts";

/** The protection of each host's route in the second version. */
async function rate(hosts, ...versions) {
  const [before, after] = versions.map((version) => listRules(version, new Map()));
  const settingsOf = (rules, host) => rules.find((rule) => rule.host === host).settings;
  return hosts.map((host) => worstOf(compareSettings(settingsOf(before, host), settingsOf(after, host))));
}

test("each row of the feature table has an edit", () => {
  assert.deepEqual(Object.keys(edits).sort(), rows.map(({ name }) => name).sort());
});

test("each guard's edit gets its rating, which for lost needs `looser` in the step catalog", async () => {
  const sites = sitesOf(rows.filter(({ name }) => name in guards).flatMap((row) => placementsOf([row], "Ingress")));
  const render = (change) =>
    versionOf(
      [objectsOf(sites.map((site) => ({ ...site, placed: site.placed.map(change) }))), secrets],
      featureOptions,
    );
  const ratings = await rate(
    sites.map(({ host }) => host),
    await render((row) => row),
    await render(edited),
  );
  const names = sites.map(({ placed }) => placed[0].name);
  assert.deepEqual(
    names.map((name, index) => `${name}: ${ratings[index]}`),
    names.map((name) => `${name}: ${edits[name][2]}`),
  );
});

test("a user's guard is rated by its own catalog entry", async () => {
  const entry = { fields: "most least teams banned owner note other text", guard: true, enforcedByRules: true };
  const looser = "most:higher least:lower teams:more banned:fewer owner:empty note:never text:higher";
  const base = { most: "5", least: "5", teams: "a b", banned: "a b", owner: "ann", note: "a", other: "a", text: "a" };
  const cases = [
    [{ most: "10" }, "lost"],
    [{ least: "4" }, "lost"],
    [{ teams: "a c" }, "lost"],
    [{ banned: "a" }, "lost"],
    [{ owner: "" }, "lost"],
    [{ owner: "bob" }, "unverified"],
    [{ other: "b" }, "unverified"],
    [{ text: "b" }, "unverified"],
    [{ most: "4", least: "10", teams: "b", banned: "a b c", note: "b" }, "kept"],
  ];
  const hosts = cases.map((_, index) => `site-${index}.test`);
  const hook = `{%- import "util-route-filters" for Filter -%}
    {%- a := ingress.metadata.annotations -%}
    {{- Filter("own", a.most, a.least, a.teams, a.banned, a.owner, a.note, a.other, a.text) -}}`;
  const options = {
    extraContext: { routeSteps: { own: { ...entry, looser } } },
    snippets: { "annotation-policy-250-own": hook },
  };
  const render = (changes) => {
    const sites = hosts.map((host, index) =>
      ingress(
        `site-${index}`,
        { [`${host}/`]: "web" },
        {},
        { ...base, ...changes(index), "haproxy-haptic.org/allowed-methods": "GET" },
      ),
    );
    return versionOf([sites, serviceOf("web")], options);
  };
  assert.deepEqual(
    await rate(hosts, await render(() => ({})), await render((index) => cases[index][0])),
    cases.map(([, rating]) => rating),
  );
});

test("a user's limit without `looser` is rated like the bundled ones", async () => {
  const options = {
    extraContext: { routeSteps: { own_limit: { fields: "limit status", guard: true, enforcedByRules: true } } },
    snippets: {
      "annotation-policy-250-own": `{%- import "util-route-filters" for Filter -%}
        {{- Filter("own_limit", ingress.metadata.annotations.limit, ingress.metadata.annotations.status) -}}`,
    },
  };
  const base = { limit: "5", status: "429", "haproxy-haptic.org/allowed-methods": "GET" };
  const site = (name, changes) => ingress(name, { [`${name}.test/`]: "web" }, {}, { ...base, ...changes });
  const render = (a = {}, b = {}) => versionOf([site("a", a), site("b", b), serviceOf("web")], options);
  const versions = [await render(), await render({ limit: "9" }, { status: "503" })];
  assert.deepEqual(await rate(["a.test", "b.test"], ...versions), ["lost", "kept"]);
});

test("an upgrade from 0.8.0 keeps the protection of an unchanged limit, and not that of a raised one", async () => {
  const hosts = ["nginx.test", "own.test", "concurrent.test"];
  const render = (limit) => {
    const annotations = [
      nginx({ "limit-rps": limit }),
      native({ "rate-limit-rps": limit }),
      native({ "rate-limit-connections": limit }),
    ];
    const sites = hosts.map((host, index) => ingress(`site-${index}`, { [`${host}/`]: "web" }, {}, annotations[index]));
    return versionOf([sites, serviceOf("web")], { libraries: ["nginx-ingress"] });
  };
  const unchanged = await render(5);
  // The catalog of 0.8.0 lacks the last fields of these steps, and their directions.
  const routeSteps = { ...unchanged.extraContext.routeSteps };
  const withoutNew = (text) => text.replaceAll(/ (host_bits|retry_after|extra)\S*/g, "");
  for (const name of ["rate_limit", "connection_limit"]) {
    const { fields, looser } = routeSteps[name];
    routeSteps[name] = { ...routeSteps[name], fields: withoutNew(fields), looser: withoutNew(looser) };
  }
  const released = { ...unchanged, extraContext: { ...unchanged.extraContext, routeSteps } };
  assert.deepEqual(await rate(hosts, released, unchanged), ["kept", "kept", "kept"]);
  assert.deepEqual(await rate(hosts, released, await render(6)), ["lost", "lost", "lost"]);
});

test.run();
