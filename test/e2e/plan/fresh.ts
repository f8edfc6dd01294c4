/** A second HAProxy on a copy of a pod's files. It has the state that a reload of the pod would produce. */
import { cpSync, mkdtempSync, rmSync } from "node:fs";
import { join } from "node:path";
import { type Haproxy, startHaproxy } from "../../support/haproxy.ts";

export async function startFresh(binary: string, baseDir: string, address: string): Promise<Haproxy> {
  const folder = mkdtempSync(`${baseDir}-`);
  cpSync(join(baseDir, "current/"), folder, { recursive: true, dereference: true });
  const environment = { HAPTIC_BIND_ADDRESS: address, HAPTIC_BASE: folder };
  // A master affects the worker's file descriptor limit, and thus its connection limit.
  const haproxy = await startHaproxy({ binary, folder, withMaster: true, environment });
  return { ...haproxy, close: () => haproxy.close().then(() => rmSync(folder, { recursive: true })) };
}
