/** A real Kubernetes control plane in a network namespace. Needs root. */
import { execFile, spawn } from "node:child_process";
import type { ChildProcess, SpawnOptions } from "node:child_process";
import { existsSync, readFileSync } from "node:fs";
import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { promisify } from "node:util";
import { CONTROL_PLANE, kubernetesFolder, type Missing, providePrograms } from "./programs.ts";

const run = promisify(execFile);
const here = import.meta.dirname;

export interface ControlPlaneOptions {
  /** The API server's address inside the namespace. It must differ for each control plane. */
  readonly address: string;
  /** Controllers that run; default: all that need no node. "" = no controller manager. */
  readonly controllers?: string;
  /** Additional environment variables for start.sh. */
  readonly environment?: Readonly<Record<string, string>>;
}

export interface ControlPlane {
  /** Path of an administrator's kubeconfig; only reachable from inside the namespace. */
  readonly kubeconfig: string;
  /** Name of the network namespace: any address of 10.123.0.0/16 can be bound in it. */
  readonly namespace: string;
  /** A command prefix that runs a program in the namespace. */
  readonly prefix: readonly string[];
  /** Runs a program in the namespace. */
  spawn(program: string, args: readonly string[], options?: SpawnOptions): ChildProcess;
  stop(): Promise<void>;
}

/** Starts etcd, kube-apiserver and kube-controller-manager in a network namespace of their own. */
export async function realControlPlane(options: ControlPlaneOptions): Promise<ControlPlane | Missing> {
  if (process.getuid?.() !== 0) return { reason: "needs root for a network namespace" };
  const missing = await providePrograms(CONTROL_PLANE);
  if (missing !== undefined) return missing;
  const namespace = `haptic-${process.pid}-${options.address.split(".").slice(2).join("-")}`;
  const folder = await mkdtemp(join(tmpdir(), "haptic-plane-"));
  const script = join(here, "kube/start.sh");
  const environment = {
    ...process.env,
    KUBE_BIN: kubernetesFolder(),
    ...(options.controllers === "" ? { KUBE_PARTS: "" } : {}),
    ...(options.controllers ? { KUBE_CONTROLLERS: options.controllers } : {}),
    ...options.environment,
  };
  const prefix = ["ip", "netns", "exec", namespace];
  const stop = async (): Promise<void> => {
    await run(script, ["stop", folder]).catch(() => undefined);
    await run("ip", ["netns", "delete", namespace]).catch(() => undefined);
    await rm(folder, { recursive: true, force: true });
  };
  try {
    await run(script, ["netns", namespace, "10.123.0.0/16"]);
    // The script's children outlive it and must not keep our pipes open.
    await new Promise<void>((resolve, reject) => {
      const args = [...prefix.slice(1), script, "start", folder, options.address];
      const child = spawn("ip", args, { env: environment, stdio: "ignore" });
      child.once("error", reject);
      child.once("exit", (code) => (code === 0 ? resolve() : reject(new Error(`start.sh ended with ${code}`))));
    });
  } catch (error) {
    const log = join(folder, "apiserver.log");
    const tail = existsSync(log) ? readFileSync(log, "utf8").slice(-400) : "";
    await stop();
    return { reason: `the control plane did not start: ${error instanceof Error ? error.message : ""} ${tail}` };
  }
  return {
    kubeconfig: join(folder, "kubeconfig"),
    namespace,
    prefix,
    spawn: (program, args, spawnOptions = {}) => spawn("ip", [...prefix.slice(1), program, ...args], spawnOptions),
    stop,
  };
}
