// runner: tier full
// runner: needs helm
/** A pod with the snippets that the chart gives a trial pod, beside the pods that share a cache. */
import * as assert from "uvu/assert";
import { renderSlimChart } from "../../cluster/chart/render.ts";
import { serve } from "../harness/proxy.ts";
import { APIS, clientOf } from "../routes/site.ts";
import { cached, cacheSuite, TOKEN } from "./fleet.ts";

const objects = [cached("shop")];

async function readTrialSnippets() {
  const { get } = await renderSlimChart({ trial: { enabled: true }, cache: { varnish: { enabled: true } } });
  const { snippets } = JSON.parse(get("ConfigMap", "haptic-trial-plan").data["trial-plan"]);
  return Object.fromEntries(Object.entries(snippets).map(([name, { template }]) => [name, template]));
}

cacheSuite("the shared cache during a trial", objects, {}, (test) => {
  test("the trial pod neither stores nor reads a response, but its writes purge", async ({ render, get, results }) => {
    const rendered = await render(objects, await readTrialSnippets());
    const proxy = await serve(rendered, { HAPTIC_CACHE_TOKEN: TOKEN });
    try {
      for (const api of APIS) {
        const throughTrial = (method) => clientOf({ proxy, rendered }, api)("shop/item", { method });
        for (const method of ["GET", "HEAD"]) assert.is((await throughTrial(method)).status, 200);
        assert.is(await results("shop/item", [{ api }, { api }]), "MISS HIT", api);

        const { serial } = await get("shop/item", { api });
        assert.ok(Number((await throughTrial("GET")).headers["x-serial"]) > Number(serial), api);
        assert.is((await get("shop/item", { api })).serial, serial, api);

        await throughTrial("PUT");
        assert.is(await results("shop/item", [{ api }]), "MISS", api);
      }
    } finally {
      await proxy.close();
    }
  });
});
