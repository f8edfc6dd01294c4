// runner: tier ci
/** An upgrade that changes a setting and a snippet at once: each reload reason names only its own source. */
import { test } from "uvu";
import * as assert from "uvu/assert";
import { AGENT_OPS_34 } from "../../../src/agent/capabilities.ts";
import { diffPlans } from "../../../src/engine/plan/index.ts";
import { withEdge } from "../routes/site.ts";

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

test.run();
