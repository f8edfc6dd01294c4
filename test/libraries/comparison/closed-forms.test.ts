// runner: tier ci
/** The request diff of an Ingress that is rejected, as one above its work budget is. */
import assert from "node:assert/strict";
import { test } from "uvu";
import { closedFormOf } from "../../../src/engine/stores/index.ts";
import { withPaths } from "../growth/large-objects.ts";
import { ingress, startBackend, workload } from "../harness/index.ts";
import { compare, versionOf } from "./versions.ts";

const PATHS = 100;

test("each path of a closed form changes to 503, which takes one request to find", async () => {
  const open = [workload(await startBackend("web")), ingress("open", { "shop.test/": "web" })];
  const { changes, requests } = await compare(
    await versionOf(open),
    await versionOf([open, closedFormOf(withPaths(PATHS))]),
  );
  const broken = changes.filter(({ isBroken }) => isBroken);
  assert.equal(broken.length, PATHS);
  assert.ok(requests < 3 * PATHS, `${requests} requests`);
});

test.run();
