import { test } from "uvu";
import * as assert from "uvu/assert";
import { isAboutAccess, waitForSync } from "../../../../src/controller/watch/watch-requests.ts";

test("a missing permission or CRD is told apart from a mistake in the configuration", async () => {
  const requests = [{ alias: "pods", apiVersion: "v1", resource: "pods" }];
  const rejections = [403, 404, 400].map((status) => {
    const value = { fault: () => ({ status, message: "failed" }), health: () => "stale", onStatus: () => () => {} };
    return waitForSync([{ watch: { value }, requests }], "config", new AbortController().signal).catch(String);
  });
  assert.equal((await Promise.all(rejections)).map(isAboutAccess), [true, true, false]);
});

test.run();
