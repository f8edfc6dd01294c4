// runner: tier ci
/** Tests custom templates under `haptic dev` that have no stats socket and do not use `planRegistry`. */
import { cpSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join, resolve } from "node:path";
import { test as base } from "uvu";
import * as assert from "uvu/assert";
import { startDevCluster } from "../../../src/toolkit/devcluster/cluster.ts";
import { missingHaproxy, testHaproxy } from "../../support/parts.ts";
import { until } from "../../support/poll.ts";
import { missingRoot, needing } from "../../support/skip.ts";
import { get } from "../agent/harness.ts";

const root = resolve(import.meta.dirname, "../../..");

interface Running {
  edit(file: string, from: string, to: string): void;
  expect(host: string, status: number): Promise<void>;
}

async function run(source: string, httpPort: number, scenario: (dev: Running) => Promise<void>) {
  const manifests = mkdtempSync(join(tmpdir(), "haptic-own-"));
  cpSync(join(root, source), source.endsWith(".yaml") ? join(manifests, "config.yaml") : manifests, {
    recursive: true,
  });
  const lines: string[] = [];
  const options = { manifests, pods: 1, controllers: 1, apiPort: 6443, httpPort, keep: false, configName: undefined };
  const cluster = startDevCluster(
    { ...options, haproxy: testHaproxy("3.4"), environment: process.env },
    { line: (text) => void lines.push(text) },
  );
  try {
    await cluster.live;
    const { address } = cluster.session.pods[0]!.spec;
    await scenario({
      edit(file, from, to) {
        const text = readFileSync(join(manifests, file), "utf8");
        assert.match(text, from);
        writeFileSync(join(manifests, file), text.replace(from, to));
      },
      expect: (host, status) =>
        until(
          `${host} responds ${status}`,
          async () => (await get(address, host, httpPort).catch(() => undefined))?.status === status,
          40_000,
        ),
    });
  } catch (error) {
    console.log(lines.join("\n"));
    throw error;
  } finally {
    await cluster.stop();
    rmSync(manifests, { recursive: true });
  }
}

needing(base, missingHaproxy("3.4"))(
  "`haptic dev` serves the minimal example, and applies edits to its manifests and templates",
  () =>
    run("examples/minimal", 8080, async (dev) => {
      await dev.expect("shop.default.localhost", 200);
      dev.edit("demo.yaml", "replicas: 2", "replicas: 0");
      dev.edit(
        "config.yaml",
        "      defaults\n",
        "      global\n          default-path origin {{ pathResolver.GetBaseDir() }}\n      defaults\n",
      );
      dev.edit(
        "config.yaml",
        "use_backend",
        "http-request return status 418 if { hdr(host) tea }\n          use_backend",
      );
      await dev.expect("tea", 418);
      await dev.expect("shop.default.localhost", 503);
    }),
);

needing(base, missingHaproxy("3.4") ?? missingRoot())(
  "`haptic dev` serves the basic example although it binds port 80, and applies edits to its files",
  () =>
    run("test/unit/engine/config/reference-examples/01-minimal-config.yaml", 80, async (dev) => {
      dev.edit("config.yaml", "bind *:80", "bind *:80\n          mode http\n          http-request return status 418");
      await dev.expect("any", 418);
    }),
);

base.run();
