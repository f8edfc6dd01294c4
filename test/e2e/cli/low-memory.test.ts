// runner: tier ci
// runner: limit 300 s
/** A render that does not fit into the heap. */
import { test } from "uvu";
import * as assert from "uvu/assert";
import { ingress, service } from "../../libraries/harness/objects.ts";
import { isFullTier } from "../../support/tier.ts";
import { Folder } from "./harness.ts";

const [routes, hostsPerRoute, heapMiB] = isFullTier ? [20_000, 1, 200] : [2_000, 8, 110];

function site(number: number) {
  const rules = Array.from({ length: hostsPerRoute }, (_, host) => [`h${host}.r${number}.test/`, "web"]);
  return ingress(`r${number}`, Object.fromEntries(rules));
}

test("`haptic render` fails as a whole with an error that names the limit, and blames no object", async () => {
  const items = [service("web"), ...Array.from({ length: routes }, (_, number) => site(number))];
  const folder = new Folder().write({
    "list.json": JSON.stringify({ apiVersion: "v1", kind: "List", items }),
  });
  const environment = { NODE_OPTIONS: `--max-old-space-size=${heapMiB}` };
  const { code, out, err } = await folder
    .haptic(["render", "--library=default", "-f", "list.json"], "", environment)
    .finally(() => folder.remove());
  assert.equal([code, out], [1, ""], err);
  assert.match(err, /ran out of memory.*--max-old-space-size=\d+ \(HAPTIC_E_MEMORY/, err);
  assert.not.match(err, /Ingress|FATAL/);
});

test.run();
