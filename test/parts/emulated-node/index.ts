/** Moves a node of the test cluster into an emulated machine with cgroup v2, where the same scripts start it. */
import { execFile } from "node:child_process";
import { existsSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { promisify } from "node:util";
import { until } from "../../support/poll.ts";
import { missingTools } from "../../support/skip.ts";
import { scaled } from "../../support/time-factor.ts";
import { cacheFolder } from "../programs.ts";
import type { RealNode } from "../real-node.ts";

const here = import.meta.dirname;
const kernel = cacheFolder("guest-kernel", "debian");
const clusterScript = join(here, "../node/cluster.sh");
/** Multiplies the time limits of the scripts in the machine. */
const SLOWDOWN = 3;

function missingEmulator(): string | undefined {
  if (process.arch !== "x64") return "needs an amd64 host, whose programs the emulated machine runs";
  const tools = missingTools("qemu-system-x86_64", "depmod", "mkfs.ext4");
  if (tools !== undefined) return `${tools} (apt-get install qemu-system-x86 kmod e2fsprogs)`;
  return existsSync("/dev/net/tun") ? undefined : "needs /dev/net/tun (modprobe tun)";
}

export const missingEmulatedNode = (): string | undefined =>
  missingEmulator() ??
  (existsSync(kernel) ? undefined : "needs guest-kernel (Debian: linux-image-amd64 busybox-static)");

export async function provideGuestKernel(log: (line: string) => void): Promise<void> {
  if (missingEmulator() !== undefined || existsSync(kernel)) return;
  await promisify(execFile)(join(here, "make-kernel.sh"), [kernel]).catch((error: Error) =>
    log(`guest-kernel is unavailable: ${error.message}`),
  );
}

export interface EmulatedNode {
  /** Runs one line of shell in the machine, and resolves with its output. Await one call before the next. */
  run(command: string): Promise<string>;
  /** Stops the node, but not the machine, which ends with the cluster. */
  powerOff(): Promise<unknown>;
}

/**
 * Needs a cluster of several nodes, and resolves when this one is Ready again. It keeps its files, so no image is
 * imported at the emulator's speed.
 */
export async function emulateNode(cluster: RealNode, name: string): Promise<EmulatedNode> {
  await cluster.powerOff(name);
  const factor = `HAPTIC_TIME_FACTOR=${scaled(SLOWDOWN)}`;
  const qemu = cluster.spawn(["env", factor, join(here, "qemu.sh"), kernel, cluster.folder, name]);
  let output = "";
  let errors = "";
  qemu.stdout!.setEncoding("utf8").on("data", (part: string) => (output += part));
  qemu.stderr!.setEncoding("utf8").on("data", (part: string) => (errors += part));

  function findResult(): RegExpExecArray | null {
    if ((qemu.exitCode ?? qemu.signalCode) === null) return /^(?<text>.*)exit (?<code>\d+)\n$/s.exec(output);
    const log = join(cluster.folder, "emulator/console.log");
    throw new Error(`the emulated machine has stopped: ${errors}${existsSync(log) ? readFileSync(log, "utf8") : ""}`);
  }

  async function readResult(what: string): Promise<string> {
    const { text, code } = (await until(() => `${what} ends: ${output}`, findResult, 900_000, 100)).groups!;
    output = "";
    if (code !== "0") throw new Error(`${what} ended with ${code}: ${text}`);
    return text.trim();
  }

  function run(command: string): Promise<string> {
    qemu.stdin!.write(`${command}\n`);
    return readResult(command);
  }

  const control = (command: string) => run(`"${clusterScript}" ${command} "${cluster.folder}" ${name}`);
  await readResult("the boot");
  await control("power-on");
  return { run, powerOff: () => control("power-off") };
}
