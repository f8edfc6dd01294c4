/** What the reports say about a rule that answers 503 while it waits for its policies. */
import { test as base } from "uvu";
import * as assert from "uvu/assert";
import { explain } from "../../../src/diagnosis/explain/explanation.ts";
import { listOwnedListeners } from "../../../src/diagnosis/explain/listeners.ts";
import { startSandbox } from "../../../src/diagnosis/explain/sandbox.ts";
import { findProblems } from "../../../src/diagnosis/routes/index.ts";
import { missingHaproxy, testHaproxy } from "../../support/parts.ts";
import { needing } from "../../support/skip.ts";
import { gateway, listener, route, rule, withGatewayClass } from "../gateway/objects.ts";
import { serviceOf, startPod } from "./fixtures.ts";

const test = needing(base, missingHaproxy("3.4"));
const web = await startPod("web");
const libraries = withGatewayClass().put(gateway("edge", [listener("http", "HTTP", 80)]), serviceOf("web", web));

/** Renders a new route while the reads of policies are in this state. */
async function renderNewRoute(state: string) {
  const added = route("new", [rule("/new", "web")]);
  libraries.remove(added).tracker = undefined;
  await libraries.render();
  libraries.tracker = { served: libraries.snapshot(), stateOf: () => state, isPolicyKind: () => false };
  return (await libraries.put(added).render()).result;
}

async function problemsOf({ plan, effects }) {
  const render = { plan, faults: [], settings: {} };
  const { routes, waiting } = await findProblems(render, effects, Date.now(), async () => {});
  return [routes, waiting].map((problems) => problems.map(({ object, reason }) => `${object} ${reason}`));
}

test("a route that only waits is not failing, but one whose policies cannot be read is", async () => {
  assert.equal(await problemsOf(await renderNewRoute("pending")), [[], ["HTTPRoute default/new WaitingForPolicies"]]);
  assert.equal(await problemsOf(await renderNewRoute("failed")), [["HTTPRoute default/new PolicyWatchStale"], []]);
  assert.equal(await problemsOf(await renderNewRoute("confirmed")), [[], []]);
});

test("explain names the wait as the cause of the 503", async () => {
  const result = await renderNewRoute("pending");
  const sandbox = await startSandbox(result.plan, testHaproxy("3.4")!, false);
  try {
    const subject = {
      outcome: { result, problems: [], isolated: [] },
      objects: [],
      renderWith: async () => undefined,
      locate: async () => undefined,
    };
    const probe = {
      hostname: "a.test",
      method: "GET",
      target: "/new",
      headers: { host: "a.test" },
      client: "127.0.0.1",
    };
    const listeners = listOwnedListeners(result, sandbox.config.binds);
    const { status, cause } = await explain(subject, sandbox, listeners, { ...probe, tls: false });
    assert.equal([status, cause?.reason], [503, "waits_for_policies"]);
  } finally {
    await sandbox.close();
  }
});

test.run();
