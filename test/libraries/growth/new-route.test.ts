// runner: tier ci
// runner: own process
// runner: limit 1800 s
/**
 * One new route costs the same beside few routes and beside ten times as many. `HAPTIC_CASES=REGEX` selects by title.
 *
 * It adds one route beside 2 and beside 20 others that share its Gateway, Secrets, Service, host or wildcard. The
 * snippet runs must not grow, and the steps by at most 3 %. The exception is a Service whose routes each need a backend
 * of their own, because it renders them all. CI takes two guards, and the full tier every feature in each of its forms.
 */
import { test } from "uvu";
import * as assert from "uvu/assert";
import { Budget } from "../../../src/engine/templating/runtime/budget.ts";
import { isFullTier } from "../../support/tier.ts";
import { native, site } from "../annotations/fixtures.ts";
import { features, placementsOf } from "../features/features.ts";
import { featureOptions, titleOf } from "../features/routes.ts";
import { gateway, listener, problems, route, rule, statusOf, withGatewayClass } from "../gateway/objects.ts";
import { service } from "../harness/index.ts";
import { policy, target } from "../policies/fixtures.ts";
import { commonObjects, routeAt, SHARED } from "./neighbors.ts";
import { settle } from "./shared-cluster.ts";

const FEW = 2;
/** Loops are charged in batches, and longer texts cost a little more. */
const STEP_TOLERANCE = 1.03;
const SHORT_FORM = /with (allow list \((Gateway )?annotation|JWT \(Gateway policy)/;
const wanted = new RegExp(process.env["HAPTIC_CASES"] ?? (isFullTier ? "" : SHORT_FORM));
const times = (count, make) => Array.from({ length: count }, (_, i) => make(i));

let steps = 0;
Budget.prototype.charge = new Proxy(Reflect.get(Budget.prototype, "charge"), {
  apply(charge, budget, [units]) {
    steps += units;
    charge.call(budget, units);
  },
});

const live = withGatewayClass(featureOptions).put(commonObjects);

/** The snippet runs and steps of one new route, beside each of these numbers of neighbors. */
async function measure(placement, shared, sizes) {
  const { neighbors: places, added: place } = shared;
  const neighbors = times(sizes.at(-1), (i) => routeAt(placement, shared, places[i % places.length], i).own);
  const added = routeAt(placement, shared, place, 9999);
  const costs = [];
  try {
    for (const size of sizes) {
      await settle(live.put(added.shared, neighbors.slice(0, size)));
      steps = 0;
      const { runs, rendered } = await settle(live.put(added.own));
      costs.push({ runs, steps });
      const isServed = [...rendered.files.values()].some((file) => /(ingress|httproute)\/\w+\/r9999/.test(file));
      assert.ok(isServed, `the new route is not served: ${rendered.events.join("\n")}`);
      live.remove(added.own);
    }
    return costs;
  } finally {
    live.remove(added.shared, added.own, neighbors);
  }
}

const placements = features.flatMap((row) => ["Ingress", "HTTPRoute"].flatMap((kind) => placementsOf([row], kind)));

for (const placement of placements.filter((each) => wanted.test(titleOf(each)))) {
  test(`the cost of a new ${titleOf(placement)} does not grow with its neighbors`, async () => {
    const growing = [];
    for (const [name, shared] of Object.entries(SHARED)) {
      const [few, many] = await measure(placement, shared, [FEW, 10 * FEW]);
      if (many.runs > few.runs || many.steps > few.steps * STEP_TOLERANCE) {
        growing.push(`sharing ${name}: ${few.runs} to ${many.runs} runs, ${few.steps} to ${many.steps} steps`);
      }
    }
    assert.ok(growing.length === 0, growing.join("\n"));
  });
}

test("the cost of a new backend does not grow with the other backends of its Service", async () => {
  const withTimeout = (i) => site(`slow-${i}`, native({ "timeout-server": `${100 + i}s` }), "web");
  const added = withTimeout(9999);
  const costs = [];
  for (const size of [FEW, 10 * FEW]) {
    const neighbors = times(size, withTimeout);
    await settle(live.put(neighbors));
    steps = 0;
    const { runs } = await settle(live.put(added));
    costs.push({ runs, steps });
    live.remove(neighbors, added);
  }
  const [few, many] = costs;
  assert.is(many.runs, few.runs);
  assert.ok(many.steps <= few.steps * STEP_TOLERANCE, `${few.steps} to ${many.steps} steps`);
});

test("a Gateway's guard adds no run to a new route beside 75 others on its wildcard listeners", async () => {
  const guarded = placements.find((each) => titleOf(each) === "HTTPRoute with allow list (Gateway policy)");
  const { added } = SHARED["a wildcard, as a path"];
  const [withGuard] = await measure(guarded, { added, neighbors: [added] }, [75]);
  const [without] = await measure({ kind: "HTTPRoute", placed: [] }, { added, neighbors: [added] }, [75]);
  assert.is(withGuard.runs, without.runs);
  // The route has to render the guard itself.
  assert.ok(withGuard.steps < 1.5 * without.steps, `${withGuard.steps} steps, and ${without.steps} without the guard`);
});

test("a guarded HTTPRoute with 16 hostnames and 128 matches on six listeners fits its work budget", async () => {
  const matchesOf = (number) => times(8, (i) => ({ path: { value: `/api/v1/group-${number}/item-${i}` } }));
  const rules = times(16, (number) => rule("/", "web", { matches: matchesOf(number) }));
  const listeners = times(6, (i) => listener(`http-${i}`, "HTTP", 8000 + i));
  const rendered = await withGatewayClass()
    .put(service("web"), gateway("edge", listeners))
    .put(policy("office", { ...target("edge"), sourceAddress: { allow: ["10.0.0.0/8"] } }))
    .put(route("large", rules, { hostnames: times(16, (i) => `site-${i}.corp.test`) }))
    .render();
  assert.is(problems(statusOf(rendered, "HTTPRoute", "large").parents[0]), "");
  assert.is(rendered.map("gateway-paths.map").length, 16 * 128 * 6);
});

test.run();
