// runner: tier full
// runner: limit 900 s
/** The record across changes of the configuration and the release, and at full size. */
import { test as base } from "uvu";
import * as assert from "uvu/assert";
import { importFrom } from "../../support/last-release.ts";
import { missingHaproxy } from "../../support/parts.ts";
import { needing } from "../../support/skip.ts";
import { withGatewayClass } from "../gateway/objects.ts";
import { handingOver, sharedGateway } from "../gateway/shared-objects.ts";
import type { Rendered } from "../harness/index.ts";
import { serve } from "../harness/proxy.ts";
import { basics, guardedRoute, openIngress, SHARED, SHOP, WILDCARD } from "./objects.ts";

const test = needing(base, missingHaproxy("3.4"));
const released = await importFrom("0.4.0", "test/libraries/gateway/objects.ts");
const RECORD = "shared-hand-overs.map";
const site = [...basics, sharedGateway(), openIngress("ann/shop"), handingOver(guardedRoute("ann/shop"))];
/** Without its policy the route could not get the host, so only the record keeps it there. */
const faultySite = site.filter(({ kind }) => kind !== "HAProxyRoutePolicy");
const renderSite = (create = withGatewayClass) => create(SHARED).put(site).render();

async function adminOutcome(rendered: Rendered) {
  const proxy = await serve(rendered);
  return (await proxy.request({ host: SHOP, path: "/admin" }).finally(() => proxy.close())).outcome;
}

/** The release's harness reads only its own last render, so a snippet makes that render print the record. */
async function rollBack(record: string, objects: object[] = faultySite): Promise<Rendered> {
  const template = `{%%
    fileRegistry.Register("map", "${RECORD}", tostring(extraContext.record))
    for name in []string{"shared-challenges.map", "shared-hosts.map", "shared-wildcards.map"} {
      fileRegistry.Register("map", name, "#\\n" + incremental_ranked_text_fragment("shared-hosts", name))
    }
  %%}`;
  const snippets = { "global-settings-510-shared-address": template };
  const libraries = released.withGatewayClass({
    ...SHARED,
    snippets,
    extraContext: { ...SHARED.extraContext, record },
  });
  await libraries.render();
  return libraries.put(objects).render();
}

test("an upgrade keeps a hand-over, and without a record age decides", async () => {
  const libraries = withGatewayClass(SHARED).put(faultySite);
  assert.is(await adminOutcome(await libraries.render()), "ann/old");
  libraries.resumeFrom(await renderSite(released.withGatewayClass));
  assert.is(await adminOutcome(await libraries.render()), 503);
});

test("0.4.0 reads a hand-over from a record of 10,000 hosts", async () => {
  const record = (await renderSite()).files.get(`maps/${RECORD}`)!;
  const others = Array.from({ length: 9_999 }, (_, index) =>
    record.replace(/^#.*\n/, "").replaceAll("shop.", `app-${index}.`),
  );
  assert.is(await adminOutcome(await rollBack("#\n")), "ann/old");
  assert.is(await adminOutcome(await rollBack(record + others.join(""))), 503);
});

test("a rollback keeps a hand-over after renames and new wildcards", async () => {
  const renamed = [handingOver(guardedRoute("ann/second")), openIngress("ann/second")];
  const wildcards = ["ann/previews", "bob/previews"].map((id) => openIngress(id, WILDCARD));
  const objects = [...faultySite.filter(({ metadata }) => metadata.name !== "shop"), ...renamed, ...wildcards];
  const { files } = await withGatewayClass(SHARED)
    .resumeFrom(await renderSite())
    .put(objects)
    .render();
  assert.is(await adminOutcome(await rollBack(files.get(`maps/${RECORD}`)!, objects)), 503);
});

test("unlisting the Gateway's namespace frees the host, but not for the handed-over Ingress", async () => {
  const libraries = withGatewayClass({ ...SHARED, extraContext: { sharedAddress: { namespaces: ["bob"] } } });
  libraries.resumeFrom(await renderSite()).put(site);
  assert.is(await adminOutcome(await libraries.render()), 404);
  assert.is(await adminOutcome(await libraries.put(openIngress("bob/shop")).render()), "bob/old");
});

test("turning the feature off returns the host to its Ingress", async () => {
  const libraries = withGatewayClass().resumeFrom(await renderSite());
  assert.is(await adminOutcome(await libraries.put(site).render()), "ann/old");
});

async function countRunsForNewHost(size: number): Promise<number[]> {
  const libraries = withGatewayClass({ ...SHARED, extraContext: { ...SHARED.extraContext, reserveHosts: true } }).put(
    site,
  );
  for (let index = 0; index < size; index++) {
    libraries.put(
      guardedRoute(`ann/r${index}`, `r${index}.corp.test`),
      openIngress(`bob/i${index}`, `i${index}.corp.test`),
    );
  }
  // The second render reads the record of the first.
  const renderTwice = async () => [await libraries.render(), await libraries.render()];
  await renderTwice();
  libraries.put(guardedRoute("cy/new", "new.corp.test"));
  return (await renderTwice()).map(({ result }) => result.stats.executed);
}

test("the snippets that a new host runs do not depend on the size of the record", async () =>
  assert.equal(await countRunsForNewHost(40), await countRunsForNewHost(4)));

test.run();
