/** A real kube-apiserver with etcd, started by test/parts/kube/start.sh. */
import { execFile } from "node:child_process";
import { mkdtempSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { promisify } from "node:util";
import { kubernetesFolder, missingPrograms } from "../../parts/index.ts";
import type { Plane } from "./plane.ts";

const run = promisify(execFile);
const script = new URL("../../parts/kube/start.sh", import.meta.url).pathname;
const programs = kubernetesFolder();

/** The reason why a real API server cannot run here, or undefined. */
export function missingRealPlane(): string | undefined {
  return missingPrograms("kube-apiserver", "etcd");
}

/** `address`: a loopback address that no other test uses. `env` has further variables for start.sh. */
export async function startRealPlane(address: string, env: Record<string, string> = {}): Promise<Plane> {
  const directory = mkdtempSync(join(tmpdir(), "haptic-kube-"));
  const start = async (): Promise<void> => {
    await run(script, ["start", directory, address], {
      env: {
        ...process.env,
        KUBE_BIN: programs,
        KUBE_PARTS: "",
        // Without its cache a watch of ConfigMaps gets 410 as soon as etcd is compacted.
        KUBE_APISERVER_ARGS: "--watch-cache-sizes=configmaps#0",
        ...env,
      },
    });
  };
  await start();
  const etcd = async (path: string, body: object): Promise<{ header: { revision: string } }> => {
    const response = await fetch(`http://${address}:2379${path}`, { method: "POST", body: JSON.stringify(body) });
    return (await response.json()) as { header: { revision: string } };
  };
  return {
    name: "kube-apiserver",
    host: address,
    port: 6443,
    scheme: "https",
    ca: readFileSync(join(directory, "pki", "ca.crt"), "utf8"),
    kubeconfig: join(directory, "kubeconfig"),
    adminToken: "admin-token",
    powerlessToken: "dev-token",
    async expire() {
      const { header } = await etcd("/v3/kv/range", { key: "AA==" });
      await etcd("/v3/kv/compaction", { revision: header.revision, physical: true });
    },
    async restart() {
      await run(script, ["stop", directory]);
      await start();
    },
    async close() {
      await run(script, ["stop", directory]);
      rmSync(directory, { recursive: true, force: true });
    },
  };
}

/** Stops etcd and kube-apiserver but keeps their data, which `restart` reuses. */
export async function stopRealPlane(directory: string): Promise<void> {
  await run(script, ["stop", directory]);
}

/** A kubeconfig for a user with a client certificate of its own. */
export async function userKubeconfig(directory: string, user: string): Promise<string> {
  return (await run(script, ["kubeconfig", directory, user])).stdout;
}
