// runner: limit 600 s
/** Tests faults in a pod: HAProxy crashes, the disk is full or read-only, files are damaged, or clocks jump. */
import { spawnSync } from "node:child_process";
import { cpSync, mkdirSync, mkdtempSync, renameSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { test as base } from "uvu";
import * as assert from "uvu/assert";
import { missingHaproxy } from "../../support/parts.ts";
import { eventually } from "../../support/poll.ts";
import { needing } from "../../support/skip.ts";
import { clusterVersion } from "../../support/tier.ts";
import { Cluster } from "../harness/cluster.ts";
import { served } from "../harness/hosts.ts";
import { isolated } from "../harness/isolation.ts";
import { underLoad } from "../harness/load.ts";
import { apiServers } from "../harness/planes.ts";
import { HOST, OTHER_HOST, Site } from "../harness/site.ts";
import { makeClocks } from "./clocks.ts";
import { AGENT_FLAGS, extent } from "./extent.ts";

const network = await isolated(import.meta.filename);
const missing = network.missing ?? missingHaproxy(clusterVersion);
const test = needing(base, missing);
const folder = mkdtempSync(join(tmpdir(), "haptic-faults-"));
const clocks = missing === undefined ? makeClocks(join(folder, "clocks")) : undefined;
const clockTest = needing(base, missing ?? (clocks === undefined ? "needs a C compiler (cc)" : undefined));

const part = extent(test);
const clockPart = extent(clockTest);

const OTHERS_MS = 5_000;
const HEALED_MS = 60_000;
const DISK = "size=32m";
const HOUR = 3_600;

let cluster: Cluster;
let site: Site;

function run(command: string, ...args: string[]): void {
  const { status, stderr } = spawnSync(command, args, { encoding: "utf8" });
  if (status !== 0) throw new Error(`${command} ${args.join(" ")}: ${stderr}`);
}

test.before(async () => {
  cluster = new Cluster({
    api: apiServers.embedded,
    version: clusterVersion,
    agentFlags: AGENT_FLAGS,
    pods: 2,
    prefix: network.prefix,
    dataplane: { driftPreventionInterval: "5s" },
    makeTree: (baseDir) => {
      mkdirSync(baseDir, { recursive: true });
      run("mount", "-t", "tmpfs", "-o", DISK, "tmpfs", baseDir);
    },
    ...(clocks !== undefined && { environment: clocks.environment }),
  });
  await cluster.start();
  site = new Site(cluster);
  await site.create();
});
test.after(async () => {
  const trees = cluster.pods.map(({ pod }) => pod.baseDir);
  await cluster.stopController();
  await Promise.all(cluster.pods.map((pod) => pod.close()));
  for (const tree of trees) spawnSync("umount", ["-l", tree]);
  await cluster.close();
  rmSync(folder, { recursive: true, force: true });
});

const tree = (): string => cluster.pods[0]!.pod.baseDir;
const heard = (source: string, text: RegExp, from = 0): boolean =>
  cluster.lines.slice(from).some((line) => line.includes(` ${source} `) && text.test(line));
/** Waits until the controller reports the first pod's fault at the debug endpoint and in the log. */
const podNamed = async (text: RegExp): Promise<void> => {
  let seen: unknown;
  await eventually("the debug endpoint names the pod", async () => {
    const faults = await cluster.faults();
    seen = faults;
    return faults.some(({ object, message }) => object === "Pod default/haproxy-1" && text.test(message));
  }).catch((error: unknown) => {
    throw new Error(`${String(error)}\n${JSON.stringify(seen)}\n${cluster.tail()}`, { cause: error });
  });
  await eventually("the log names the pod", () =>
    heard("controller", /"object":"Pod default\/haproxy-1".*"msg":"Fault"/),
  );
};
/** Waits until both pods serve every host and have the same validated file set, and no fault remains. */
const healed = async (by: string, ...more: readonly string[]): Promise<void> => {
  for (const host of [HOST, ...more]) await served(cluster, host, { tls: true, limitMs: HEALED_MS });
  await served(cluster, OTHER_HOST, { by, limitMs: HEALED_MS });
  await eventually("every container is ready", () => cluster.pods.every((pod) => pod.ready()), HEALED_MS);
  await cluster.settled(HEALED_MS);
  await eventually("no fault is left", async () => (await cluster.faults()).length === 0, HEALED_MS);
};

for (const victim of ["worker", "master"] as const) {
  part(false)(
    `a crashed HAProxy ${victim} affects only its pod, and restarts with the changes made meanwhile`,
    async () => {
      const [wounded] = cluster.pods;
      const restarts = wounded!.restarts("haproxy");
      const from = cluster.lines.length;
      site.unharmed(
        await underLoad(cluster, { host: HOST, pods: [1] }, async () => {
          const pid = victim === "worker" ? await cluster.workerPid(0) : wounded!.pod.pid("haproxy")!;
          process.kill(pid, "SIGSEGV");
          const host = await site.newHost();
          await served(cluster, host, { tls: true, deadlineMs: OTHERS_MS, pods: [1] });
          await healed(await site.moveOther(), host);
        }),
      );
      assert.is(wounded!.restarts("haproxy"), restarts + 1);
      assert.ok(heard("haproxy-1/agent", /HAProxy closed the runtime connection/, from), "its agent says so");
    },
  );
}

part(true)(
  "an HAProxy pod with a full disk keeps serving, reports the failed update, and catches up once space is free",
  async () => {
    const pids = await cluster.workerPids();
    const filler = join(tree(), "filler");
    site.unharmed(
      await underLoad(cluster, { host: HOST }, async () => {
        fill(filler);
        const by = await site.moveOther();
        await served(cluster, OTHER_HOST, { by, deadlineMs: OTHERS_MS, pods: [1] });
        const host = await site.newHost();
        await served(cluster, host, { tls: true, deadlineMs: OTHERS_MS, pods: [1] });
        await podNamed(/ENOSPC/);
        rmSync(filler);
        await healed(by, host);
      }),
    );
    await site.notReloaded(pids);
  },
);

/** Writes to the file until the disk is full. */
function fill(path: string): void {
  spawnSync("sh", [
    "-c",
    'dd if=/dev/zero of="$1" bs=64k 2>/dev/null; dd if=/dev/zero bs=1 >>"$1" 2>/dev/null',
    "fill",
    path,
  ]);
}

part(false)(
  "an HAProxy pod with a read-only config directory serves across an agent restart, and catches up once writable",
  async () => {
    const pids = await cluster.workerPids();
    const from = cluster.lines.length;
    const [wounded] = cluster.pods;
    site.unharmed(
      await underLoad(cluster, { host: HOST }, async () => {
        // The agent's open journal would prevent a read-only remount. Kill it, so that it restarts on a read-only disk.
        process.kill(wounded!.pod.pid("agent")!, "SIGKILL");
        await eventually("it is read-only", () => {
          run("mount", "-o", "remount,ro", tree());
          return true;
        });
        const by = await site.moveOther();
        await served(cluster, OTHER_HOST, { by, deadlineMs: OTHERS_MS, pods: [1] });
        const host = await site.newHost();
        await served(cluster, host, { tls: true, deadlineMs: OTHERS_MS, pods: [1] });
        await eventually("its agent says so", () => heard("haproxy-1/agent", /EROFS|read-only/i, from));
        run("mount", "-o", "remount,rw", tree());
        await healed(by, host);
      }),
    );
    await site.notReloaded(pids);
  },
);

for (const [what, harm] of [
  ["lost", (path: string) => rmSync(path)],
  ["spoilt", (path: string) => writeFileSync(path, "spoilt\n")],
] as const) {
  part(what === "lost")(`a file that is ${what} on an HAProxy pod is reported and sent again`, async () => {
    const from = cluster.lines.length;
    const reloads = await cluster.reloadsOf(0);
    site.unharmed(
      await underLoad(cluster, { host: HOST }, async () => {
        const maps = spawnSync("sh", ["-c", 'find "$1"/current/ -name "*.map" | head -n 1', "find", tree()], {
          encoding: "utf8",
        }).stdout.trim();
        assert.ok(maps !== "", "there is a map");
        harm(maps);
        await eventually(
          "the agent names it",
          () => heard("haproxy-1/agent", /Files were changed or deleted outside the agent/, from),
          HEALED_MS,
        );
        const host = await site.newHost();
        await healed(await site.moveOther(), host);
        await eventually("it was loaded anew", async () => (await cluster.reloadsOf(0)) > reloads, HEALED_MS);
        await healed(await site.moveOther());
      }),
    );
    const state = await stateOf();
    assert.is(state.invariant_violation, undefined);
    assert.is.not(state.applied_plan_id, "");
  });
}

/** The agent's state after it has verified its files' hashes. */
async function stateOf(): Promise<{ applied_plan_id: string; invariant_violation?: string }> {
  const { request } = await import("node:http");
  return new Promise((done, failed) => {
    const ask = request({ socketPath: join(tree(), ".haptic/agent.sock"), path: "/state?verify=1" }, (answer) => {
      let text = "";
      answer.setEncoding("utf8").on("data", (part: string) => (text += part));
      answer.on("end", () => done(JSON.parse(text) as { applied_plan_id: string }));
    });
    ask.on("error", failed);
    ask.end();
  });
}

part(false)("a pod whose config directory is reset to an old copy gets all files again and keeps serving", async () => {
  const copy = join(tree(), "old");
  cpSync(join(tree(), ".haptic"), copy, {
    recursive: true,
    verbatimSymlinks: true,
    filter: (path) => !path.endsWith(".sock"),
  });
  const current = spawnSync("readlink", [join(tree(), "current")], { encoding: "utf8" }).stdout.trim();
  site.unharmed(
    await underLoad(cluster, { host: HOST }, async () => {
      const first = await site.newHost();
      await healed(await site.moveOther(), first);
      process.kill(cluster.pods[0]!.pod.pid("agent")!, "SIGKILL");
      renameSync(join(tree(), ".haptic"), join(tree(), "lost"));
      renameSync(copy, join(tree(), ".haptic"));
      rmSync(join(tree(), "current"));
      run("ln", "-s", current, join(tree(), "current"));
      const second = await site.newHost();
      await healed(await site.moveOther(), first, second);
    }),
  );
  rmSync(join(tree(), "lost"), { recursive: true });
});

/** The offset of the controller's clock in seconds, according to its last log line. */
function controllerClock(): number {
  const line = cluster.lines.findLast((one) => /^\d+ controller \{/.test(one)) ?? "";
  return (Number(/"time":(\d+)/.exec(line)?.[1]) - Number(line.split(" ", 1)[0])) / 1_000;
}

for (const seconds of [HOUR, -HOUR]) {
  clockPart(false)(`a clock jump of ${seconds / HOUR} h causes no failed request and no HAProxy reload`, async () => {
    const pids = await cluster.workerPids();
    const processes: readonly (readonly [string, number])[] = [
      ["controller", cluster.controllerPid],
      ["agent", cluster.pods[0]!.pod.pid("agent")!],
      ["HAProxy", pids[0]!],
    ];
    site.unharmed(
      await underLoad(cluster, { host: HOST }, async () => {
        for (const [name, pid] of processes) {
          clocks!.step(pid, seconds);
          const host = await site.newHost();
          await served(cluster, host, { tls: true, deadlineMs: OTHERS_MS });
          await served(cluster, OTHER_HOST, { by: await site.moveOther(), deadlineMs: OTHERS_MS });
          if (name === "controller") {
            await eventually("the controller's clock is stepped", () => Math.abs(controllerClock() - seconds) < 60);
          }
        }
        await healed(await site.moveOther());
        for (const [, pid] of processes) clocks!.step(pid, 0);
        await healed(await site.moveOther(), await site.newHost());
      }),
    );
    await site.notReloaded(pids);
  });
}

base.run();
