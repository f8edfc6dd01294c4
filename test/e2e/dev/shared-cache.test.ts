// runner: tier full
// runner: needs varnish
// runner: limit 180 s
/** The manifests of the shared cache's guide, through the controller, the agents and the Varnish of `haptic dev`. */
import { cpSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join, resolve } from "node:path";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { startDevCluster } from "../../../src/toolkit/devcluster/cluster.ts";
import { startSharedCache } from "../../../src/toolkit/devcluster/workloads/shared-cache.ts";
import { send } from "../../libraries/harness/index.ts";
import { missingVarnish, varnishEnvironment } from "../../parts/varnish.ts";
import { missingHaproxy, testHaproxy } from "../../support/parts.ts";
import { until } from "../../support/poll.ts";
import { needing } from "../../support/skip.ts";

const test = needing(suite("with Varnish"), missingHaproxy("3.4") ?? missingVarnish());
const root = resolve(import.meta.dirname, "../../..");
const guide = readFileSync(join(root, "docs/guides/shared-cache.md"), "utf8");
const documents = [...guide.matchAll(/```yaml\n(?:#.*\n)?(apiVersion[^`]*)```/g)].map(([, text]) => text);

test("a response fetched through one HAProxy pod is a cache hit on the other, also after a reload", async () => {
  const manifests = mkdtempSync(join(tmpdir(), "haptic-shared-cache-"));
  cpSync(join(root, "examples/demo"), manifests, { recursive: true });
  writeFileSync(join(manifests, "cache.yaml"), documents.join("---\n"));
  const environment = { ...process.env, ...varnishEnvironment() };
  const options = { manifests, pods: 2, controllers: 1, apiPort: 6443, httpPort: 8080, keep: false, environment };
  const cluster = startDevCluster({ ...options, haproxy: testHaproxy("3.4") }, { line: () => {} });
  try {
    await cluster.live;
    let pages = 0;
    const isShared = async () => {
      const request = { host: "catalog.example.com", path: `/${++pages}` };
      const results = [];
      for (const { spec } of cluster.session.pods) results.push((await send(spec.address, request)).headers["x-cache"]);
      return results.join() === "MISS,HIT";
    };
    await until("the pods share the cache", isShared, 30_000);

    const renamed = documents.join("---\n").replace("sharedCache:", "serverHeader: reloaded\n      sharedCache:");
    writeFileSync(join(manifests, "cache.yaml"), renamed);
    const responses = [];
    const hasReloaded = async () => {
      const request = { host: "catalog.example.com", path: `/${pages}` };
      const round = await Promise.all(cluster.session.pods.map(({ spec }) => send(spec.address, request)));
      responses.push(...round);
      return round.every(({ headers }) => headers.server === "reloaded");
    };
    await until("both pods have reloaded", hasReloaded, 60_000);
    assert.equal([...new Set(responses.map(({ status }) => status))], [200]);
    assert.is(responses.at(-1).headers["x-cache"], "HIT");
  } finally {
    await cluster.stop();
    rmSync(manifests, { recursive: true });
  }
});

test("if varnishd fails to start, `haptic dev` prints Varnish's error output and serves requests without the cache", async () => {
  const manifests = mkdtempSync(join(tmpdir(), "haptic-shared-cache-"));
  cpSync(join(root, "examples/demo"), manifests, { recursive: true });
  writeFileSync(join(manifests, "cache.yaml"), documents.join("---\n"));
  writeFileSync(join(manifests, "varnishd"), "#!/bin/sh\necho 'no C compiler' >&2\nexit 2\n", { mode: 0o755 });
  const environment = { ...process.env, PATH: `${manifests}:${process.env.PATH}` };
  const options = { manifests, pods: 1, controllers: 1, apiPort: 6443, httpPort: 8080, keep: false, environment };
  const lines = [];
  const cluster = startDevCluster({ ...options, haproxy: testHaproxy("3.4") }, { line: (line) => lines.push(line) });
  try {
    await cluster.live;
    assert.match(lines.join("\n"), /varnish ended with exit code 2.*\n  no C compiler/);
    const request = { host: "catalog.example.com", path: "/" };
    const isServed = async () => (await send(cluster.session.pods[0].spec.address, request)).status === 200;
    await until("the cached route is served", isServed, 30_000);
  } finally {
    await cluster.stop();
    rmSync(manifests, { recursive: true });
  }
});
test.run();

const isInstalled = varnishEnvironment()?.PATH.startsWith("/usr/sbin");
const withoutVarnish = needing(suite("without Varnish"), isInstalled ? "varnishd is installed system-wide" : undefined);
withoutVarnish("without varnishd, haptic dev says how to install it and starts nothing", () => {
  const lines = [];
  const spec = { templatingSettings: { extraContext: { sharedCache: { enabled: true } } } };
  startSharedCache(spec, { environment: {}, say: (line) => lines.push(line), start: assert.unreachable });
  assert.match(lines.join(), "apt install varnish");
});
withoutVarnish.run();
