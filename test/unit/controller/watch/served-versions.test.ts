import { test } from "uvu";
import * as assert from "uvu/assert";
import { KubeError } from "../../../../src/common/errors.ts";
import { CRDS, findUndiscovered } from "../../../../src/controller/watch/served-versions.ts";

const entry = { apiVersion: "example.test/v1", resources: "things", optional: true };
const NAME = "things.example.test";

/** The kind is in use, has no CRD, and its list fails. */
function find(status: number, deletedCrds: string[] = []) {
  const list = async (target) => {
    if (target === CRDS) return { items: [] };
    throw new KubeError("HAPTIC_E_KUBE_UNAVAILABLE", "failed", { status });
  };
  const readUsed = async () => ({ [NAME]: entry.apiVersion });
  return findUndiscovered(entry, { kube: { list }, readUsed, deletedCrds, signal: new AbortController().signal });
}

test("an aggregated kind that discovery omits is absent after a 404, but not after a server error", async () => {
  assert.equal(await find(404), { apiVersion: undefined });
  for (const status of [429, 500, 503]) {
    const { apiVersion, doubt } = await find(status);
    assert.is(apiVersion, entry.apiVersion);
    assert.match(doubt, "cannot be confirmed");
  }
});

test("a kind whose CRD was deleted is absent although its list fails", async () => {
  assert.equal(await find(500, [NAME]), { apiVersion: undefined });
});

test.run();
