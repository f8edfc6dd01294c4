// runner: tier full
// runner: limit 600 s
import assert from "node:assert/strict";
import { test } from "uvu";
import { placementsOf } from "../features/features.ts";
import { guards } from "../features/guards.ts";
import { featureOptions, objectsOf, sitesOf, titleOf } from "../features/routes.ts";
import { edited, edits, rows, secrets } from "./edits.ts";
import { compare, versionOf } from "./versions.ts";

const placements = rows.map((row) => [...placementsOf([row], "Ingress"), ...placementsOf([row], "HTTPRoute")]);
const sites = sitesOf(placements.flat());

const objectsWith = (change) => objectsOf(sites.map((site) => ({ ...site, placed: site.placed.map(change) })));
const render = (objects) => versionOf([objects, secrets], featureOptions);

/** A Gateway's name comes from its row, so that row stays, without its settings. */
const withoutSetting = ({ name, form, service }) => ({
  name,
  service,
  form: form.startsWith("Gateway") ? form : "none",
});
const isEmptyPolicy = ({ kind, spec }) => kind === "HAProxyRoutePolicy" && Object.keys(spec).length === 1;

const objects = objectsWith((row) => row).flat(Infinity);
const full = await render(objects);
const bare = await render(
  objectsWith(withoutSetting)
    .flat(Infinity)
    .filter((object) => !isEmptyPolicy(object)),
);

function assertEach({ changes, unverified }, expectedOf, gainingGateway = []) {
  const faults = sites.flatMap((site) => {
    const found = changes.find(({ host }) => host === site.host || host.endsWith(`.${site.host}`));
    const expected = expectedOf(site.placed[0].name, site);
    return found?.protection === expected ? [] : `${titleOf(site)} is not ${expected}: ${JSON.stringify(found)}`;
  });
  assert.equal(faults.join("\n"), "");
  assert.deepEqual(
    unverified.map(({ cause, subject }) => `${cause} ${subject}`).sort(),
    gainingGateway.map(({ host }) => `gateway ${host}/`).sort(),
  );
}

test("adding any feature is a change that loses no protection", async () => {
  assertEach(await compare(bare, full), () => "kept");
});

test("removing any feature is a change, and removing a guard loses protection", async () => {
  const protects = (name) => name in guards || name === "HSTS" || name === "fixed response";
  // A Gateway that only redirected now leads to the pods.
  const redirecting = sites.filter(({ placed: [row] }) => row.form.startsWith("Gateway") && row.name === "redirect");
  assertEach(
    await compare(full, bare),
    (name, site) => {
      const hidPaths =
        ["path rewrite", "prefix rewrite", "redirect to another host"].includes(name) || redirecting.includes(site);
      if (protects(name) || hidPaths) return "lost";
      return name === "header removal" ? "unverified" : "kept";
    },
    redirecting,
  );
});

test("editing any feature is a change, and a looser guard never counts as kept", async () => {
  assertEach(await compare(full, await render(objectsWith(edited))), (name) => edits[name][2] ?? "kept");
});

test("the order of objects and keys changes nothing, and every rule is reached", async () => {
  const reverseKeys = (_, value) =>
    value?.constructor === Object ? Object.fromEntries(Object.entries(value).reverse()) : value;
  const reordered = await render(JSON.parse(JSON.stringify(objects.toReversed()), reverseKeys));
  const { changes, unverified, routes, unchanged } = await compare(full, reordered);
  assert.deepEqual([changes, unverified, unchanged], [[], [], routes]);
  assert.ok(routes >= sites.length);
});

test("with another global setting, no feature's requests differ by chance", async () => {
  const snippets = { "global-settings-900-own": "    tune.maxrewrite 2048\n" };
  const { changes, unverified } = await compare(full, await versionOf(objects, { ...featureOptions, snippets }));
  assert.deepEqual(changes, []);
  assert.deepEqual(
    unverified.map(({ cause, subject }) => `${cause} ${subject}`),
    ["configuration haproxy.cfg"],
  );
});

test.run();
