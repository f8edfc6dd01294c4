// runner: tier ci
/** Each feature is added to a live route while a reload is pending, on the HAProxy that can add no backend. */
import { test } from "uvu";
import * as assert from "uvu/assert";
import { agentOpsForVersion } from "../../../src/agent/index.ts";
import { diffInPlace, workerView } from "../../../src/engine/plan/index.ts";
import { withGatewayClass } from "../gateway/objects.ts";
import { ingress } from "../harness/index.ts";
import { features, isOnGateway, placementsOf } from "./features.ts";
import { featureOptions, objectsOf, sitesOf, titleOf } from "./routes.ts";

const options = { haproxyVersion: "3.2.0", agentOps: new Set(agentOpsForVersion("3.2.0")) };
const newRoute = ingress("new", { "new.test/": "web" });

for (const kind of ["Ingress", "HTTPRoute"]) {
  test(`enabling a feature on an ${kind} during a pending reload routes neither to 503 nor to a backend not yet loaded`, async () => {
    const libraries = withGatewayClass({ version: "3.2", ...featureOptions });
    const placements = features.flatMap((feature) => placementsOf([feature], kind));
    const faults = [];
    for (const [site] of placements.filter(({ placed }) => !placed.some(isOnGateway)).map((each) => sitesOf([each]))) {
      const [row] = site.placed;
      const plain = objectsOf([{ ...site, placed: [{ form: "annotation", annotations: {}, service: row.service }] }]);
      const other = ingress("other", { "other.test/": "web" });
      const before = (await libraries.put(...plain, other).render()).result.plan;
      const changed = [...objectsOf([site]), newRoute];
      const after = (await libraries.put(...changed).render()).result.plan;
      libraries.remove(...changed);
      const { ops } = diffInPlace(after, workerView(before), options);
      const closed = ops.filter(({ value }) => value?.includes("BACKEND:haptic-reload-pending"));
      const unloaded = [...after.backends.entries()].filter(([name]) => before.backends.get(name) === undefined);
      const words = new Set(ops.flatMap(({ value = "" }) => value.split(/[:,!]/)));
      faults.push(...unloaded.filter(([name]) => words.has(name)).map(([name]) => `${titleOf(site)} names ${name}`));
      faults.push(...closed.map(({ key }) => `${titleOf(site)} closes ${key}`));
    }
    assert.is(faults.join("\n"), "");
  });
}

test.run();
