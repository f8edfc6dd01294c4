/**
 * One or more real nodes and their control plane in private namespaces (node/cluster.sh), and helm.
 * If a required program or privilege is missing, the caller gets the reason.
 */
import { execFile, spawn } from "node:child_process";
import type { ChildProcess } from "node:child_process";
import { existsSync, mkdirSync, readFileSync } from "node:fs";
import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { delimiter, join } from "node:path";
import { promisify } from "node:util";
import { programImage } from "./images.ts";
import { cacheFolder, kubernetesFolder, type Missing, providePrograms } from "./index.ts";

const run = promisify(execFile);
const here = import.meta.dirname;
const script = join(here, "node/cluster.sh");

const GO_MINOR = 26;
const PAUSE = "1";
const COREDNS = "1.12.2";
const PROGRAMS = [
  "etcd",
  "kube-apiserver",
  "kube-controller-manager",
  "kube-scheduler",
  "kubelet",
  "kube-proxy",
  "kubectl",
  "helm",
];
const HAPROXY = join(cacheFolder("haproxy", "3.4"), "sbin/haproxy");
/** The commands that a node needs, and the Debian package of each. */
const COMMANDS: Readonly<Record<string, string>> = {
  containerd: "containerd",
  ctr: "containerd",
  runc: "runc",
  nft: "nftables",
  iptables: "iptables",
  conntrack: "conntrack",
  socat: "socat",
  nsenter: "util-linux",
  openssl: "openssl",
  curl: "curl",
  ip: "iproute2",
};
/** The commands that building an image needs, and the Debian package of each. */
const BUILDERS: Readonly<Record<string, string>> = {
  buildah: "buildah",
  debootstrap: "debootstrap",
  patchelf: "patchelf",
  npm: "npm",
};

/** Why images cannot be built here and run with these commands, given with their Debian packages, or undefined. */
export function containerObstacle(commands: Readonly<Record<string, string>>): string | undefined {
  if (process.getuid?.() !== 0) return "needs root";
  const folders = (process.env["PATH"] ?? "").split(delimiter);
  const absent = Object.entries({ ...commands, ...BUILDERS }).filter(
    ([command]) => !folders.some((folder) => existsSync(join(folder, command))),
  );
  if (absent.length === 0) return undefined;
  const packages = new Set(absent.map(([, name]) => name));
  return `needs ${absent.map(([command]) => command).join(", ")} (apt-get install ${[...packages].join(" ")})`;
}

function hasMemoryController(): boolean {
  const v2 = "/sys/fs/cgroup/cgroup.controllers";
  return existsSync(v2) ? /\bmemory\b/.test(readFileSync(v2, "utf8")) : existsSync("/sys/fs/cgroup/memory");
}

/** Why no real node can be started here, or undefined. */
export function nodeObstacle(): string | undefined {
  const fault = containerObstacle(COMMANDS);
  if (fault !== undefined) return fault;
  if (!existsSync("/usr/lib/cni/bridge")) return "needs CNI plugins (apt-get install containernetworking-plugins)";
  if (!hasMemoryController()) return "needs the memory controller of cgroup v1 or v2";
  return existsSync(HAPROXY) ? undefined : "HAProxy 3.4 is not here";
}

async function goFault(): Promise<string | undefined> {
  const { stdout } = await run("go", ["env", "GOVERSION"]).catch(() => ({ stdout: "none" }));
  const minor = Number(/go1\.(\d+)/.exec(stdout)?.[1] ?? "0");
  return minor >= GO_MINOR ? undefined : `needs Go 1.${GO_MINOR} or newer (https://go.dev/dl), found ${stdout.trim()}`;
}

/** Builds one Go program of parts/node/tools into the cache, unless it is there. */
export async function provideGoProgram(
  name: string,
  version: string,
  source: string,
  target: string,
  command = ["build"],
): Promise<Missing | string> {
  const folder = cacheFolder(name, version);
  const program = join(folder, name);
  if (existsSync(program)) return program;
  const fault = await goFault();
  if (fault !== undefined) return { reason: fault };
  process.stderr.write(`building ${name} ${version} into ${folder} (once)\n`);
  mkdirSync(folder, { recursive: true });
  const args = ["go", ...command, "-trimpath", "-buildvcs=false", "-ldflags", "-s -w", "-o", `${program}.new`, target];
  try {
    // Go downloads a newer toolchain if the program's go.mod names one.
    const env = { ...process.env, CGO_ENABLED: "0", GOTOOLCHAIN: "auto" };
    await run("nice", args, { cwd: join(here, "node/tools", source), env, maxBuffer: 1 << 26 });
    await run("mv", [`${program}.new`, program]);
    return program;
  } catch (error) {
    return { reason: `${name} could not be built: ${error instanceof Error ? error.message.split("\n")[0] : ""}` };
  }
}

const provideCoreDns = () => provideGoProgram("coredns", COREDNS, "coredns", "github.com/coredns/coredns");

/** Installs or builds the node's programs, which takes minutes the first time. */
export async function provideNode(): Promise<Missing | undefined> {
  const obstacle = nodeObstacle();
  if (obstacle !== undefined) return { reason: obstacle };
  const kubernetes = await providePrograms(PROGRAMS);
  if (kubernetes !== undefined) return kubernetes;
  const pause = await provideGoProgram("pause", PAUSE, "pause", ".");
  return typeof pause === "string" ? undefined : pause;
}

export interface RealNode {
  readonly folder: string;
  /**
   * Runs a program in the control plane's namespaces, which a single node shares, and resolves with its output.
   * If it fails, rejects with its error output.
   */
  exec(command: readonly string[], input?: string): Promise<string>;
  kubectl(...args: readonly string[]): Promise<string>;
  helm(...args: readonly string[]): Promise<string>;
  /** Starts a program in the same namespaces as `exec`. */
  spawn(command: readonly string[]): ChildProcess;
  /** Drops all packets to and from one of several nodes. Its programs keep running. */
  partition(name: string): Promise<unknown>;
  reconnect(name: string): Promise<unknown>;
  /** Ends all programs of one of several nodes, without a last packet to their peers. */
  powerOff(name: string): Promise<unknown>;
  /** Boots the node from the files that it had, and resolves when it is Ready. */
  powerOn(name: string): Promise<unknown>;
  stop(): Promise<void>;
}

export interface NodeOptions {
  /** The number of nodes, which are named node1, node2 and so on. The default is one. */
  readonly nodes?: number;
  /** Gives nodes, pods and Services IPv6 addresses too. */
  readonly dualStack?: boolean;
  /** Runs CoreDNS as the cluster DNS. */
  readonly dns?: boolean;
  /** Gives each LoadBalancer Service an address that is reachable through `exec` and `spawn`. */
  readonly loadBalancer?: boolean;
  /** Turns on the API for ClusterTrustBundles. */
  readonly trustBundles?: boolean;
  /** The folder with the programs of an older Kubernetes. Its kube-proxy uses iptables. */
  readonly olderKubernetes?: string;
}

/** Stops the node and deletes its folder when this process ends, even by SIGKILL. The pipe to `cat` closes then. */
function stopOnExit(folder: string): ChildProcess {
  const command = 'cat; "$0" stop "$1"; rm -rf "$1"';
  const watchdog = spawn("sh", ["-c", command, script, folder], {
    detached: true,
    stdio: ["pipe", "ignore", "ignore"],
  });
  watchdog.unref();
  return watchdog;
}

/** Starts a cluster and imports these image archives into each node. */
export async function realNode(images: readonly string[], options: NodeOptions = {}): Promise<RealNode> {
  const folder = await mkdtemp(join(tmpdir(), "haptic-node-"));
  const environment = {
    ...process.env,
    PATH: [kubernetesFolder(), process.env["PATH"]].join(delimiter),
    KUBE_BIN: options.olderKubernetes ?? kubernetesFolder(),
    ...(options.olderKubernetes !== undefined && { PROXY_MODE: "iptables" }),
    ...(options.trustBundles && { KUBE_TRUST_BUNDLES: "1" }),
    NODES: String(options.nodes ?? 1),
    DUAL_STACK: options.dualStack ? "1" : "",
    HELM_CACHE_HOME: folder,
    HELM_CONFIG_HOME: folder,
    CLUSTER_DNS: options.dns ? "10.255.0.10" : "",
  };
  const system = [await programImage(folder, "localhost/pause:1", join(cacheFolder("pause", PAUSE), "pause"))];
  if (options.dns) {
    const coredns = await provideCoreDns();
    if (typeof coredns !== "string") throw new Error(coredns.reason);
    system.push(await programImage(folder, "localhost/coredns:1", coredns));
  }
  const archives = [...system.map(({ archive }) => archive), ...images];
  const box = (command: readonly string[]): ChildProcess =>
    spawn(script, ["exec", folder, ...command], { env: environment, stdio: "pipe" });
  const control = (command: string, ...args: readonly string[]): Promise<unknown> =>
    run(script, [command, folder, ...args], { env: environment });
  const watchdog = stopOnExit(folder);
  const node: RealNode = {
    folder,
    spawn: box,
    exec: (command, input) =>
      new Promise((done, failed) => {
        const child = box(command);
        let out = "";
        let err = "";
        child.stdout!.setEncoding("utf8").on("data", (part: string) => (out += part));
        child.stderr!.setEncoding("utf8").on("data", (part: string) => (err += part));
        child.on("error", failed);
        child.on("close", (code) => {
          if (code === 0) {
            done(out);
          } else {
            failed(
              new Error(
                `${command.join(" ").slice(0, 300)} ended with ${code}: ${err.slice(-2_000)}${out.slice(-500)}`,
              ),
            );
          }
        });
        child.stdin!.on("error", () => undefined);
        child.stdin!.end(input ?? "");
      }),
    kubectl: (...args) => node.exec(["kubectl", ...args]),
    helm: (...args) => node.exec(["helm", ...args]),
    partition: (name) => control("partition", name),
    reconnect: (name) => control("reconnect", name),
    powerOff: (name) => control("power-off", name),
    powerOn: (name) => control("power-on", name),
    stop: async () => {
      await control("stop").catch(() => undefined);
      await rm(folder, { recursive: true, force: true, maxRetries: 5 });
      watchdog.stdin!.end();
    },
  };
  try {
    await control("start", ...archives);
    if (options.dns) await node.kubectl("apply", "-f", join(here, "node/coredns.yaml"));
    if (options.loadBalancer) box(["bash", join(here, "node/lb.sh")]).stdout!.resume();
  } catch (error) {
    await node.stop();
    throw error;
  }
  return node;
}
