/** HAProxy pods with their sign-in sidecars, which share one log and one clock. */
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { pino } from "pino";
import { runSignIn } from "../../../src/sidecars/signin/index.ts";
import { serve } from "../harness/proxy.ts";
import { createVisitor } from "./visitor.ts";

/** Each entry of `sidecars` has further options for one pod's sidecar, and may replace its `run` function and `render`. */
export async function startPods(rendered, sidecars) {
  const folder = mkdtempSync(join(tmpdir(), "haptic-sign-in-"));
  const proxies = [];
  const running = [];
  const pods = {
    proxies,
    log: "",
    clockShiftMs: 0,
    /** Its property `pod` selects the pod of the next request. */
    newVisitor(options = {}) {
      const visitor = createVisitor((request) => proxies[visitor.pod ?? 0].request({ ...request, ...options }));
      return visitor;
    },
    async close() {
      await Promise.all([...proxies, ...running].map((each) => each.close()));
      rmSync(folder, { recursive: true });
    },
  };
  const log = pino({}, { write: (line) => (pods.log += line) });
  const wallClock = () => Date.now() + pods.clockShiftMs;
  for (const [index, { run = runSignIn, render = rendered, ...options }] of sidecars.entries()) {
    const socket = join(folder, `${index}.sock`);
    proxies.push(await serve(render, { HAPTIC_WORKER_SOCKET: socket }));
    running.push(await run({ socket: `${socket}.sign-in`, timeoutMs: 7_000, log, wallClock, ...options }));
  }
  return pods;
}
