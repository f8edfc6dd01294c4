// runner: needs helm
/** A message that names a setting prints the path that the user must type. */
import { test as base } from "uvu";
import * as assert from "uvu/assert";
import { renderChart } from "../../cluster/chart/render.ts";
import { missingPrograms } from "../../parts/index.ts";
import { needing } from "../../support/skip.ts";
import { ingress, Libraries, service } from "../harness/index.ts";
import { guarded, serviceOf } from "../policies/fixtures.ts";
import { withEdge } from "../routes/site.ts";

const test = needing(base, missingPrograms("helm"));
const settingsOf = async (values) =>
  (await renderChart(values)).get("HAProxyTemplateConfig").spec.templatingSettings.extraContext;
const withSnippet = ingress("shop", { "shop.test/": "web" }, {}, { "haproxy-haptic.org/config-backend": "retries 1" });
const eventsWith = async (extraContext) =>
  (await new Libraries({ extraContext }).put(service("web"), withSnippet).render()).events.join("\n");

test("under Helm, setting the value that an Event names resolves the Event", async () => {
  const { settingsPath } = await settingsOf({});
  const [, path] = /the value needs (\S+\w)/.exec(await eventsWith({ settingsPath }));
  const values = path.split(".").reduceRight((value, key) => ({ [key]: value }), true);
  const { annotations } = await settingsOf(values);
  assert.not.match(await eventsWith({ settingsPath, annotations }), "AnnotationNotAllowed");
});

test("without Helm, Events and errors name the field of the HAProxyTemplateConfig", async () => {
  assert.match(await eventsWith({}), "needs spec.templatingSettings.extraContext.annotations.allowSnippets");
  const error = await new Libraries({ extraContext: { trustedProxies: ["x"] } }).render().catch(String);
  assert.match(error, 'spec.templatingSettings.extraContext.trustedProxies is ["x"]');
});

test("a route's condition names the whole path", async () => {
  const route = guarded("app", { waf: { policy: "strict", catalogRef: { name: "rules" } } });
  const rendered = await withEdge({ libraries: ["spoa-hub"] })
    .put(serviceOf("web"), route)
    .render();
  const status = JSON.stringify(rendered.status("HTTPRoute", "app"));
  assert.match(status, "needs spec.templatingSettings.extraContext.spoaHub.allowCatalogs");
});

test.run();
