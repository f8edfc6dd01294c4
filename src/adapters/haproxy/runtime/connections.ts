/** The client connections of a worker. */
import { masterCommand, masterProcesses } from "./master.ts";

const TIMEOUT_MS = 2_000;

/**
 * An idle worker can have up to this many streams, for the runtime API and peers. With more, it certainly serves
 * requests.
 */
const OWN_STREAMS = 4;

/** Counts the HTTP/1 connections in `show fd` that are between two requests. HTTP/2 and HTTP/3 get GOAWAY instead. */
export function countIdleConnections(descriptors: string, ignoredFrontends: readonly string[] = []): number {
  let count = 0;
  for (const [line, frontend = ""] of descriptors.matchAll(/ fe=(\S+) mux=H1 .*/g)) {
    const isIdle = line.includes(" .ibuf=0@") && line.includes(" .obuf=0@") && !line.includes(" h1s=");
    if (isIdle && !ignoredFrontends.includes(frontend)) count += 1;
  }
  return count;
}

/** `show fd` of every old worker. */
export async function oldWorkerDescriptors(masterSocket: string): Promise<string[]> {
  const old = (await masterProcesses(masterSocket, TIMEOUT_MS)).filter(({ type }) => type === "old-worker");
  return Promise.all(old.map(({ pid }) => masterCommand(masterSocket, `@!${pid} show fd`, TIMEOUT_MS)));
}

/** The client connections of all workers but the active one, which HAProxy lists as old after a failed reload. */
export async function countOldWorkerConnections(masterSocket: string, activePid: number | undefined): Promise<number> {
  const processes = await masterProcesses(masterSocket, TIMEOUT_MS);
  let count = 0;
  for (const { type, pid } of processes) {
    if (type !== "old-worker" || pid === activePid) continue;
    const info = await masterCommand(masterSocket, `@!${pid} show info`, TIMEOUT_MS);
    // A worker that has just exited has no such line.
    count += Number(/^CurrConns: (\d+)$/m.exec(info)?.[1] ?? 0);
  }
  return count;
}

/** Whether a worker has stopped listening, and all its client connections are idle. */
export async function hasOnlyIdleConnections(masterSocket: string, pid: number): Promise<boolean> {
  const info = await masterCommand(masterSocket, `@!${pid} show info`, TIMEOUT_MS);
  const field = (name: string): number => Number(new RegExp(`^${name}: (\\d+)$`, "m").exec(info)?.[1]);
  if (field("Stopping") !== 1 || field("CurrStreams") > OWN_STREAMS) return false;
  const descriptors = await masterCommand(masterSocket, `@!${pid} show fd`, TIMEOUT_MS);
  // Also require that no stream exists, to cover the worker's own requests, such as mirrored ones.
  return countIdleConnections(descriptors) === field("CurrConns") && !/ h1s=| \.nbst=[1-9]/.test(descriptors);
}
