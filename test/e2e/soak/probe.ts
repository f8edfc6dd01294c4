/**
 * The soak test loads this into the controller and the agents with `NODE_OPTIONS=--import`. On a Unix socket named
 * after the PID, it reports memory use after a forced garbage collection, and the longest event loop turns. Turns are
 * measured in thread CPU time, so that other work on the machine does not count.
 */
import { createServer } from "node:net";
import { join } from "node:path";
import { setFlagsFromString, writeHeapSnapshot } from "node:v8";
import { runInNewContext } from "node:vm";

export interface Turn {
  /** Milliseconds since 1970. */
  readonly at: number;
  readonly cpuMs: number;
  readonly wallMs: number;
}

export interface ProbeReport {
  readonly rss: number;
  readonly heapUsed: number;
  readonly external: number;
  readonly arrayBuffers: number;
  /** The longest turns since the last report, longest first. */
  readonly longest: readonly Turn[];
}

const TICK_MS = 1;
/** How many turns are reported, and the minimum CPU time of a reported turn. */
const KEPT = 20;
const WORTH_MS = 5;

const folder = process.env["HAPTIC_SOAK_PROBES"];
if (folder !== undefined) {
  setFlagsFromString("--expose-gc");
  const collect = runInNewContext("gc") as () => void;
  let longest: Turn[] = [];
  const cpuNow = (): number => {
    const { user, system } = process.threadCpuUsage();
    return (user + system) / 1_000;
  };
  let cpuAt = cpuNow();
  let wallAt = performance.now();
  // A timer fires at most once per turn, so the CPU time since the last tick is one long turn or a few short ones.
  const ticks = setInterval(() => {
    const wall = performance.now();
    const cpu = cpuNow();
    const cpuMs = cpu - cpuAt;
    if (cpuMs >= WORTH_MS) {
      longest.push({ at: Date.now(), cpuMs, wallMs: wall - wallAt });
      if (longest.length > 4 * KEPT) longest = best();
    }
    wallAt = wall;
    cpuAt = cpu;
  }, TICK_MS);
  ticks.unref();
  const best = (): Turn[] => longest.toSorted((a, b) => b.cpuMs - a.cpuMs).slice(0, KEPT);
  const report = (): ProbeReport => {
    const told = best();
    // The second collection frees what the first one's finalizers released.
    collect();
    collect();
    const { rss, heapUsed, external, arrayBuffers } = process.memoryUsage();
    longest = [];
    // Do not count the forced collections as HAPTIC's work.
    cpuAt = cpuNow();
    wallAt = performance.now();
    return { rss, heapUsed, external, arrayBuffers, longest: told };
  };
  const server = createServer((socket) => {
    socket.on("error", () => undefined);
    socket.setEncoding("utf8").once("data", (snapshot: string) => {
      const told = report();
      // If the request is a file path, write a heap snapshot there.
      if (snapshot.startsWith("/")) writeHeapSnapshot(snapshot.trim());
      cpuAt = cpuNow();
      wallAt = performance.now();
      socket.end(JSON.stringify(told));
    });
  });
  server.listen(join(folder, `${process.pid}.sock`));
  server.unref();
}
