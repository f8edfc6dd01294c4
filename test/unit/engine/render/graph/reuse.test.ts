// runner: tier ci
import { test } from "uvu";
import * as assert from "uvu/assert";
import { context, never, route, texts } from "../fixture.ts";
import { cluster, LIBRARY, serviceOf } from "./configuration.ts";

const [ROUTES, incremental] = LIBRARY["stage-1-routes"];
const [STATUS, statusOptions] = LIBRARY["stage-2-status"];
/** Changes one published value of every route, and the status of one. */
const EDITED = {
  ...LIBRARY,
  "stage-1-routes": [ROUTES.replace('"80", 80', '"80", 8080'), incremental],
  "stage-2-status": [STATUS.replace("owner == id,", 'owner == id && id != "ns_r1",'), statusOptions],
};

const summary = ({ result }) => [texts(result.plan), result.effects.statusPatches.values()];

test("an edited configuration shares equal results with the active one, and renders what it would alone", async () => {
  const on = cluster(3);
  const active = serviceOf(LIBRARY);
  const before = (await active.render(context(on), never)).result.effects.statusPatches.values();
  const sharing = serviceOf(EDITED);
  const alone = serviceOf(EDITED);
  sharing.shareMemoryWith(active);

  const first = await sharing.render(context(on), never);
  assert.equal(summary(first), summary(await alone.render(context(on), never)));
  const isShared = first.result.effects.statusPatches.values().map((patch, i) => patch === before[i]);
  assert.equal(isShared, [true, false, true]);

  on.put("routes", route("ns", "r2", "h0", "s2", { rank: 1 }));
  on.drop("routes", "ns", "r1");
  assert.equal(summary(await sharing.render(context(on), never)), summary(await alone.render(context(on), never)));
  assert.equal(
    summary(await active.render(context(on), never)),
    summary(await serviceOf(LIBRARY).render(context(on), never)),
  );
});

test.run();
