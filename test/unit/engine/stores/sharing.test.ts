import { test } from "uvu";
import * as assert from "uvu/assert";
import { storeKey, streamKey } from "../../../../src/engine/stores/index.ts";

test("watches share an API connection only if apiVersion, resource, namespace and label selector are equal", () => {
  const base = { apiVersion: "v1", resource: "pods" };
  assert.is(streamKey(base), streamKey({ ...base, namespace: "", labelSelector: "" }));
  for (const other of [
    { ...base, apiVersion: "v2" },
    { ...base, resource: "services" },
    { ...base, namespace: "n" },
    { ...base, labelSelector: "a=b" },
  ]) {
    assert.is.not(streamKey(base), streamKey(other));
  }
});

test("watches share an object cache only if indexBy, fieldSelector and the set of ignoreFields are equal", () => {
  const base = { indexBy: ["a", "b"], ignoreFields: ["x", "y"], fieldSelector: "" };
  assert.is(storeKey(base), storeKey({ ...base, ignoreFields: ["y", "x", "x"] }));
  for (const other of [
    { ...base, fieldSelector: "a=b" },
    { ...base, indexBy: ["b", "a"] },
    { ...base, ignoreFields: ["x"] },
  ]) {
    assert.is.not(storeKey(base), storeKey(other));
  }
});

test.run();
