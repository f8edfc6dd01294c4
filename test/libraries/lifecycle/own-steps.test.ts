// runner: tier full
/** The step catalog alone decides which fields of a step name a backend. */
import * as assert from "uvu/assert";
import { agent, annotated, defer } from "./pending.ts";
import { podSuite } from "./pod.ts";
import { apps } from "./failover.ts";
import { serving } from "./services.ts";

const routeSteps = { report: { doc: "Answers with its fields", guard: true, fields: "count:int text target:backend" } };
const script = `function Routes.request.report(_, step) return { status = 418, body = step.text .. " " .. step.target } end`;
const snippets = {
  "global-settings-900-own": `{%- import "util-lua" for LoadLua -%}{{ LoadLua("own.lua", \`${script}\`) }}`,
  "annotation-policy-250-own": `{%- import "util-route-filters" for Filter -%}
    {{- Filter("report", 1, route.backend, route.backend) -}}`,
};
const sticky = (name) => [
  annotated(name, name, { affinity: "cookie", "session-cookie-name": name }),
  ...serving(name, [apps[0]]),
];

podSuite("a user's step with a backend field", { agent, snippets, extraContext: { routeSteps } }, (test) => {
  test("only that field is replaced while its backend waits for a reload", async (pod) => {
    const fieldsOf = async (name) => (await pod.get(`${name}.test`)).body.split(" ");
    await pod.deploy(sticky("loaded"));
    await defer(pod, ...sticky("waiting"));
    const loaded = await fieldsOf("loaded");
    const waiting = await fieldsOf("waiting");
    assert.match(loaded[1], /^default_loaded_/);
    assert.match(waiting[0], /^default_waiting_/);
    assert.is(waiting[1], "haptic-reload-pending");
  });
});
