/** Times `haptic diff --requests` for one removed allow list: `npm exec -- node test/bench/diff-requests.bench.ts [ROUTES…]`. */
import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { Folder } from "../e2e/cli/harness.ts";

const TARGET_SECONDS = { 10: 5, 1000: 60 };

function ingress(index, isGuarded) {
  const name = `app-${index}`;
  const host = `${name}.example.com`;
  const annotations = isGuarded ? { "haproxy-haptic.org/allowlist-source-range": "10.0.0.0/8" } : {};
  const paths = [{ path: "/", pathType: "Prefix", backend: { service: { name, port: { number: 80 } } } }];
  const spec = {
    ingressClassName: "haptic",
    tls: [{ hosts: [host], secretName: name }],
    rules: [{ host, http: { paths } }],
  };
  return JSON.stringify({ apiVersion: "networking.k8s.io/v1", kind: "Ingress", metadata: { name, annotations }, spec });
}

/** The CPU seconds of all finished child processes, HAProxy included. */
function childSeconds() {
  const fields = readFileSync("/proc/self/stat", "utf8").split(") ")[1].split(" ");
  return (Number(fields[13]) + Number(fields[14])) / 100;
}

for (const length of process.argv.length > 2 ? process.argv.slice(2).map(Number) : [10, 1000]) {
  const manifests = (first) => Array.from({ length }, (_, i) => ingress(i, i % 2 === 0 && i >= first)).join("\n---\n");
  const folder = new Folder().write({ "old.yaml": manifests(0), "new.yaml": manifests(1) });
  const startedAt = performance.now();
  const used = childSeconds();
  const { out, err } = await folder.haptic(["diff", "--requests", "old.yaml", "new.yaml"]);
  const elapsed = (performance.now() - startedAt) / 1000;
  folder.remove();
  assert.ok(out.includes(`1 lost protection, 0 unverified, 0 changed, ${length - 1} unchanged`), out + err);
  console.log(
    `${length} routes: ${elapsed.toFixed(1)} s (target: ${TARGET_SECONDS[length] ?? "none"}), ${(childSeconds() - used).toFixed(1)} s of CPU, ${err.match(/%$/gm)?.length ?? 0} progress lines`,
  );
}
