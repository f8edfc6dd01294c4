import { test } from "uvu";
import * as assert from "uvu/assert";
import { isHarmless } from "../../../../../src/controller/report/traffic/harmless-changes.ts";
import { endpointSlice, ingress, Libraries, service } from "../../../../libraries/harness/index.ts";

const pods = (...hosts: number[]) =>
  endpointSlice("web", { endpoints: hosts.map((host) => ({ addresses: [`10.0.0.${host}`] })) });

test("only a change of endpoints that leaves a ready one, and no failing one, spares the search for failing routes", async () => {
  const live = new Libraries().put(service("web"), pods(1), ingress("web", { "web.test/": "web" }));
  let before = (await live.render()).result;
  const after = async (object, failing?) => {
    const { result } = await live.put(object).render();
    const verdict = isHarmless(before, result, failing);
    before = result;
    return verdict;
  };
  assert.equal([await after(pods(2, 3)), await after(pods(4))], [true, true]);
  assert.is(await after(pods(5), new Map(before.plan.backends.entries())), false, "a backend with a failing server");
  assert.equal([await after(pods()), await after(pods(6))], [false, false], "the last and the first server");
  assert.is(await after(ingress("web", { "web.test/": "absent" })), false);
});

test.run();
