// runner: tier ci
/** Each reload reason names only its own source, also if an upgrade changes a setting and a snippet at once. */
import { test } from "uvu";
import * as assert from "uvu/assert";
import { AGENT_OPS_34 } from "../../../src/agent/capabilities.ts";
import { diffPlans } from "../../../src/engine/plan/index.ts";
import { pods } from "../../support/routes-server.ts";
import { diff } from "../backends/changes.ts";
import { site, withEdge } from "../routes/site.ts";

const planOf = async (options = {}) => (await withEdge(options).render()).result.plan;
const before = await planOf();

async function reasonsAfter(snippets) {
  const next = await planOf({ extraContext: { timeouts: { client: "61s" } }, snippets });
  return diffPlans(next, before, { haproxyVersion: "3.4.7", agentOps: new Set(AGENT_OPS_34) }).reloads;
}

const UNRELATED = {
  "an unrelated snippet": "    tune.maxaccept 10\n",
  "a snippet with similar text": '{% hint := "timeout" %}    # {{ hint }}\n    # {{ "http-request" }}\n',
};

for (const [title, template] of Object.entries(UNRELATED)) {
  test(`${title} is not blamed for a changed timeout`, async () => {
    const reasons = await reasonsAfter({ "global-settings-900-own": template });
    const ofTimeout = reasons.filter(({ change }) => !change.includes("tune.maxaccept"));
    assert.ok(ofTimeout.some(({ change }) => change.includes("→ 61s")));
    for (const { change, field } of ofTimeout) assert.not.match(field, "900-own", `${change}: ${field}`);
    for (const { field } of reasons.filter((each) => !ofTimeout.includes(each))) assert.match(field, "900-own");
  });
}

test("a snippet that changes the timeout's section is not named as the only source", async () => {
  const reasons = await reasonsAfter({ "defaults-settings-001-own": "    option splice-auto\n" });
  const { change, field } = reasons.find((each) => each.change.includes("→ 61s"));
  assert.match(change, /^timeout client .*, option splice-auto is new$/);
  assert.match(field, /^[^,]+, [^,]*001-own[^,]*$/, field);
});

test("a new backend's reload names the route that asks for it, whether its Service arrives first or last", async () => {
  const checked = (name, backend) => site(name, { "health-check-uri": `/${name}` }, undefined, backend)[0];
  const live = withEdge().put(pods("web", 1));
  let last = await live.render();
  for (const [objects, expected] of [
    [checked("a", "web"), ["Ingress default/a for Service default/web"]],
    [checked("b", "web"), ["Ingress default/b for Service default/web"]],
    [checked("c", "late"), []],
    [pods("late", 1), ["Ingress default/c for Service default/late"]],
  ]) {
    const next = await live.put(objects).render();
    const ofBackends = diff(last, next).reloads.filter(({ section }) => section.startsWith("backend "));
    const named = ofBackends.map(({ object }) => object);
    assert.equal(named, expected);
    last = next;
  }
});

test.run();
