/**
 * Runs a test file in its own network and PID namespaces. It has 10.123.0.0/16 and 127.0.0.0/8 to itself, and every
 * process that it starts ends with it, even after a crash.
 *
 * A real API server rejects loopback addresses in EndpointSlices, so pods need other addresses. The namespaces are
 * unnamed and therefore need no cleanup.
 */
import { spawn, spawnSync } from "node:child_process";
import { writeFileSync } from "node:fs";
import { setPriority } from "node:os";
import { resolve } from "node:path";
import { missingRoot } from "../../support/skip.ts";

const NAMESPACES = ["--net", "--pid", "--fork", "--kill-child", "--mount-proc"] as const;
const INSIDE = "HAPTIC_TEST_ISOLATED";
const runner = resolve(import.meta.dirname, "../../support/runner/child-process.ts");

/** The shell remains PID 1 of the namespace, so that it reaps orphaned processes. */
const PREPARE = `ip link set lo up && ip addr add 10.123.0.1/16 dev lo && ip -6 addr add fd00:123::1/64 dev lo
"$@"
code=$?
exit $code`;

/** The network of a test's processes. `prefix` is the first two octets of their addresses. */
export interface Network {
  readonly prefix: string;
  /** Why the file's tests cannot run, or undefined. */
  readonly missing: string | undefined;
}

/**
 * Also sets the niceness of the process's autogroup, which its children in the same session share. Linux divides CPU
 * time between sessions first, and applies a process's niceness only within its session.
 */
function setNiceness(pid: number, niceness: number): void {
  try {
    setPriority(pid, niceness);
    writeFileSync(`/proc/${pid}/autogroup`, String(niceness));
  } catch {
    // It has ended already, or the kernel has no autogroups.
  }
}

/** Raises a process's CPU priority, so that other work on the machine does not distort timings of about 100 ms. */
export function favour(pid: number): void {
  setNiceness(pid, -10);
}

/**
 * Lowers a client's CPU priority, because real clients do not compete with the servers for CPU. The process needs its
 * own session (`detached`).
 */
export function disfavour(pid: number): void {
  setNiceness(pid, 10);
}

/** Returns why the namespaces cannot be created even as root (in a container or chroot), or undefined if they can. */
function missingNamespace(): string | undefined {
  const { status, stderr, error } = spawnSync("unshare", [...NAMESPACES, "ip", "link", "set", "lo", "up"], {
    encoding: "utf8",
  });
  if (status === 0) return undefined;
  const [said = ""] = (error?.message ?? stderr).split("\n");
  return `needs a network namespace, made with unshare and ip (util-linux, iproute2): ${said}`;
}

/**
 * Call this first in a test file: `const network = await isolated(import.meta.filename);`
 *
 * Inside the namespaces, it returns. Outside, it runs the file again inside them, forwards the results and exits. If
 * the namespaces cannot be created, it returns the reason in `missing`.
 */
export async function isolated(file: string): Promise<Network> {
  if (process.env[INSIDE] === "1") {
    favour(process.pid);
    return { prefix: "10.123", missing: undefined };
  }
  const missing = missingRoot() ?? missingNamespace();
  if (missing !== undefined) return { prefix: "127.123", missing };
  const again = process.send === undefined ? [file] : [runner, file];
  const child = spawn(
    "unshare",
    [...NAMESPACES, "bash", "-c", PREPARE, "isolated"].concat(process.execPath, process.execArgv, again),
    {
      stdio: ["ignore", "inherit", "inherit", ...(process.send === undefined ? [] : (["ipc"] as const))],
      env: { ...process.env, [INSIDE]: "1" },
    },
  );
  child.on("message", (message) => process.send?.(message));
  const code = await new Promise<number>((done) => {
    child.on("error", (error) => {
      process.stdout.write(`no namespace: ${error.message}\n`);
      done(1);
    });
    child.on("close", (ended) => done(ended ?? 1));
  });
  // Give the forwarded messages time to be sent before exiting.
  await new Promise((wake) => setTimeout(wake, 50));
  process.exit(code);
}
