/** Tests draining with a real HAProxy: which connections delay it, and what the readiness path returns meanwhile. */
import type { ChildProcess } from "node:child_process";
import { join } from "node:path";
import { test as base } from "uvu";
import * as assert from "uvu/assert";
import { drain } from "../../../src/agent/index.ts";
import { startDrain } from "../../../src/agent/lifecycle/drain.ts";
import { RuntimeSession } from "../../../src/adapters/haproxy/index.ts";
import { startHaproxy } from "../../support/haproxy.ts";
import { testHaproxy } from "../../support/parts.ts";
import { until } from "../../support/poll.ts";
import { needing } from "../../support/skip.ts";
import { get, removeScratch, scratch } from "./harness.ts";

const binary = testHaproxy("3.4");
const test = needing(base, binary === undefined ? "HAProxy 3.4 is not here" : undefined);

const root = scratch("drain");
const ADDRESS = "127.77.40.1";
const workerSocket = join(root, "haproxy-worker.sock");
const masterSocket = join(root, "haproxy-master.sock");
let haproxy: ChildProcess | undefined;

const status = async (port: number): Promise<number> => (await get(ADDRESS, "any", port)).status;

test.before(async () => {
  const config = `global
    stats socket "${workerSocket}" mode 600 level admin
defaults
    mode http
    timeout client 5s
    timeout connect 1s
    timeout server 5s
frontend status
    bind ${ADDRESS}:8404
    http-request return status 503 if { var(proc.haptic.draining) -m bool }
    http-request return status 200
frontend http
    bind ${ADDRESS}:8080
    http-request return status 200
`;
  haproxy = (await startHaproxy({ binary, folder: root, files: [["haproxy.cfg", config]], withMaster: true })).child;
});

test.after(() => {
  haproxy?.kill("SIGTERM");
  removeScratch(root);
});

test("a draining pod fails readiness but serves, and the drain ends once new connections stop arriving", async () => {
  assert.is(await status(8404), 200);
  let over = false;
  const drained = drain({ workerSocket, quietMs: 5_000, limitMs: 120_000, ignoredFrontends: ["status"] }).then(
    (outcome) => {
      over = true;
      return outcome;
    },
  );
  await until("it says that it is not ready", async () => (await status(8404)) === 503);
  // Probes do not extend the drain. These three clients do, because each arrives within the quiet period.
  for (let sent = 0; sent < 3; sent += 1) {
    await new Promise((resolve) => setTimeout(resolve, 400));
    assert.is(await status(8080), 200);
    assert.is(await status(8404), 503);
    assert.is(over, false);
  }
  const { end, came } = await drained;
  assert.is(end, "quiet");
  assert.is(came, 3);
});

test("a drain ends at its time limit although clients keep connecting", async () => {
  let over = false;
  const drained = drain({ workerSocket, quietMs: 60_000, limitMs: 1_000, ignoredFrontends: ["status"] }).then(
    (outcome) => {
      over = true;
      return outcome;
    },
  );
  while (!over) await status(8080);
  const { end, came } = await drained;
  assert.is(end, "limit");
  assert.ok(came > 0);
});

test("after a drain the agent closes its Runtime API connection, so HAProxy exits on a soft stop", async () => {
  const session = await RuntimeSession.connect(workerSocket);
  const options = { workerSocket, masterSocket, quietMs: 100, limitMs: 1_000, ignoredFrontends: [] };
  await startDrain(options, () => session.close()).over;
  haproxy.kill("SIGUSR1");
  await until("HAProxy has exited", () => haproxy.exitCode !== null);
  assert.is(haproxy.exitCode, 0);
});

test.run();
