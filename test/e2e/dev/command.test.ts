// runner: tier ci
// runner: limit 420 s
import { type ChildProcess, spawn, spawnSync } from "node:child_process";
import { cpSync, existsSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { request } from "node:http";
import { tmpdir } from "node:os";
import { join, resolve } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { test as base } from "uvu";
import * as assert from "uvu/assert";
import type { SmokeTestResult } from "../../../src/toolkit/devcluster/smoke/smoke-test.ts";
import { until } from "../../support/poll.ts";
import { needing } from "../../support/skip.ts";
import { testHaproxy } from "../../support/parts.ts";
import { isFullTier } from "../../support/tier.ts";

const haproxy = testHaproxy("3.4");
const test = needing(base, haproxy === undefined ? "needs HAProxy 3.4, which could not be installed here" : undefined);
const root = resolve(import.meta.dirname, "../../..");
const manifests = mkdtempSync(join(tmpdir(), "haptic-manifests-"));
const started = new Set<ChildProcess>();

base.after(() => {
  for (const child of started) child.kill("SIGKILL");
  rmSync(manifests, { recursive: true, force: true });
});

interface Running {
  readonly child: ChildProcess;
  readonly output: () => string;
  readonly errors: () => string;
  readonly exit: Promise<number | null>;
  /** Waits until the output matches the pattern, and returns the captured text. */
  readonly said: (pattern: RegExp) => Promise<string>;
}

function dev(...flags: string[]): Running {
  const child = spawn(process.execPath, [join(root, "bin/haptic.mjs"), "dev", `--haproxy=${haproxy}`, ...flags], {
    stdio: ["ignore", "pipe", "pipe"],
  });
  started.add(child);
  let output = "";
  let errors = "";
  child.stdout.on("data", (chunk: Buffer) => (output += chunk.toString()));
  child.stderr.on("data", (chunk: Buffer) => (errors += chunk.toString()));
  const exit = new Promise<number | null>((done) => {
    child.on("close", (code) => {
      started.delete(child);
      done(code);
    });
  });
  const said = async (pattern: RegExp): Promise<string> => {
    const found = await until(
      () => `the output matches ${pattern}:\n${output}\n${errors}`,
      () => pattern.exec(output),
      45_000,
    );
    return found[1] ?? found[0];
  };
  return { child, output: () => output, errors: () => errors, exit, said };
}

/** The command lines of all processes that mention a folder. */
function processesOf(folder: string): string[] {
  return readdirSync("/proc")
    .filter((name) => /^\d+$/.test(name))
    .flatMap((pid) => {
      try {
        return [readFileSync(`/proc/${pid}/cmdline`, "utf8").replaceAll("\0", " ")];
      } catch {
        return [];
      }
    })
    .filter((line) => line.includes(folder));
}

/** The first process below `parent` whose command line contains `text`. */
function findDescendant(parent: number, text: string): number | undefined {
  const children = (...args: string[]): string[] =>
    spawnSync("pgrep", ["-P", String(parent), ...args], { encoding: "utf8" }).stdout.match(/\d+/g) ?? [];
  const [match] = children("-f", "--", text);
  return match
    ? Number(match)
    : children()
        .map((pid) => findDescendant(Number(pid), text))
        .find(Boolean);
}

test("`haptic dev --once` serves test traffic without a failure and prints the result as JSON", async () => {
  const once = dev("--once");
  const code = await once.exit;
  const lastLine = once.output().trimEnd().split("\n").at(-1)!;
  const smokeResult = JSON.parse(lastLine) as SmokeTestResult;
  assert.equal([code, smokeResult.ok], [0, true], `${once.output()}${once.errors()}`);
  assert.match(smokeResult.haproxy, /^3\.4\./);
  assert.ok(smokeResult.requests >= 1_000);
  assert.equal([smokeResult.failed, smokeResult.reloads], [0, 0]);
  assert.ok(smokeResult.inForceMs.endpoint > 0);
  assert.ok(smokeResult.inForceMs.host > 0);
  assert.ok(smokeResult.startMs > 0);
});

test("`haptic dev` serves a manifests folder, applies its edits, and cleans up after Ctrl-C", async () => {
  cpSync(join(root, "examples/ingress"), manifests, { recursive: true });
  const running = dev(`--manifests=${manifests}`, "--pods=1");
  await running.said(/live traffic: demo\.localhost is served by web-\d+/);
  const folder = await running.said(/files in (\S+)\/haproxy-1\/base/);
  const address = await running.said(/pod haproxy-1: ([\d.]+),/);
  assert.ok(existsSync(folder) && processesOf(folder).length >= 4);
  const statusOf = (host: string): Promise<number> =>
    new Promise((done) => {
      const ask = request({ host: address, port: 8080, path: "/", headers: { host }, agent: false }, (response) => {
        response.resume();
        done(response.statusCode ?? 0);
      });
      ask.on("error", () => done(0));
      ask.end();
    });
  assert.is(await statusOf("new.localhost"), 404);
  const ingress = {
    apiVersion: "networking.k8s.io/v1",
    kind: "Ingress",
    metadata: { name: "new", namespace: "default" },
    spec: {
      rules: [
        {
          host: "new.localhost",
          http: {
            paths: [{ path: "/", pathType: "Prefix", backend: { service: { name: "web", port: { number: 80 } } } }],
          },
        },
      ],
    },
  };
  writeFileSync(join(manifests, "new.yaml"), JSON.stringify(ingress));
  await until("the new host", async () => (await statusOf("new.localhost")) === 200, 5_000);
  await running.said(/Ingress default\/new: deployed on 1 pod after [\d.]+ ms, no reload/);
  rmSync(join(manifests, "new.yaml"));
  await until("the host's end", async () => (await statusOf("new.localhost")) === 404, 5_000);
  running.child.kill("SIGINT");
  assert.is(await running.exit, 0);
  assert.match(running.output(), /stopped all processes\n$/);
  assert.equal([existsSync(folder), processesOf(folder)], [false, []]);
});

test("`haptic dev` leaves no child process or temporary directory behind after SIGKILL", async () => {
  const running = dev(`--manifests=${join(root, "examples/ingress")}`, "--pods=1");
  const folder = await running.said(/files in (\S+)\/haproxy-1\/base/);
  assert.ok(processesOf(folder).length >= 4);
  running.child.kill("SIGKILL");
  await until("the end of all processes", () => processesOf(folder).length === 0, 15_000);
  await until("the folder's end", () => !existsSync(folder), 5_000);
});

test("`haptic dev` exits with 1 if the manifests lack the requested HAProxyTemplateConfig", async () => {
  const empty = mkdtempSync(join(manifests, "empty-"));
  const running = dev(`--manifests=${empty}`);
  assert.is(await running.exit, 1);
  assert.match(running.errors(), "contains no valid HAProxyTemplateConfig");
  assert.match(running.errors(), "HAPTIC_E_DEV_CLUSTER");
  const other = dev(`--manifests=${join(root, "examples/ingress")}`, "--crd-name=other");
  assert.is(await other.exit, 1);
  assert.match(
    other.errors(),
    /contains no HAProxyTemplateConfig other .*\n {2}set --crd-name to one of: default\/ingress/,
  );
});

test("`haptic dev` fails and names --startup-timeout if its startup exceeds that timeout", async () => {
  const running = dev("--pods=1", "--startup-timeout=100ms");
  assert.is(await running.exit, 1);
  assert.match(running.errors(), /after 0\.1 s: the controller is still starting.*\n.*raise --startup-timeout/);
  assert.not.match(running.errors(), "--http-port");
});

const inFullTier = isFullTier ? test : () => undefined;

inFullTier("`haptic dev` names a controller that takes 45 s to start, and then serves traffic", async () => {
  const running = dev("--pods=1");
  const controller = await until(
    "the controller runs",
    () => findDescendant(running.child.pid, "--lease-times="),
    60_000,
    100,
  );
  process.kill(controller, "SIGSTOP");
  await sleep(45_000).finally(() => process.kill(controller, "SIGCONT"));
  await running.said(/the controller is still starting[^]*live traffic: demo\.localhost is served/);
  running.child.kill("SIGINT");
  assert.is(await running.exit, 0);
});

inFullTier("`haptic dev` does not wait five minutes for a closed port or a faulty configuration", async () => {
  const closed = dev("--pods=1", "--http-port=8099");
  assert.is(await closed.exit, 1);
  assert.match(closed.errors(), /after 30 s: pod haproxy-1 has received its configuration.*\n.*port 8099.*--http-port/);

  const folder = mkdtempSync(join(tmpdir(), "haptic-faulty-"));
  const watchedResources = { services: { apiVersion: "v1", resources: "services", indexBy: ["metadata.name"] } };
  const spec = {
    watchedResources,
    haproxyConfig: { template: "{{ typo }}" },
    podSelector: { matchLabels: { app: "haproxy" } },
  };
  const config = { apiVersion: "haproxy-haptic.org/v1alpha1", kind: "HAProxyTemplateConfig", metadata: { name: "a" } };
  writeFileSync(join(folder, "config.yaml"), JSON.stringify({ ...config, spec }));
  const faulty = dev("--pods=1", `--manifests=${folder}`);
  assert.is(await faulty.exit.finally(() => rmSync(folder, { recursive: true })), 1);
  assert.match(faulty.errors(), "after 30 s: the configuration has a fault");
  assert.match(faulty.output(), /fault: .*typo/);
});

test.run();
