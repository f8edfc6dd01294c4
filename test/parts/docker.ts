/** Debian's Docker engine in private network, mount and pid namespaces. It reaches no network and no other engine. */
import { execFile, spawn } from "node:child_process";
import { once } from "node:events";
import { existsSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { basename, delimiter, join } from "node:path";
import { promisify } from "node:util";
import { until } from "../support/poll.ts";
import { cacheFolder } from "./programs.ts";
import { containerObstacle } from "./real-node.ts";

const run = promisify(execFile);
const unpacked = cacheFolder("docker", "debian");
const cgroupScript = join(import.meta.dirname, "node/cgroup.sh");
const findRoot = () => ["/", unpacked].find((root) => existsSync(join(root, "usr/sbin/dockerd")));

export const missingDocker = (): string | undefined =>
  containerObstacle({ containerd: "containerd", runc: "runc", unshare: "util-linux", ip: "iproute2" }) ??
  (findRoot() ? undefined : "needs docker (apt-get install docker.io)");

/** Unpacks the package, because installing it would start an engine for the whole machine. */
export async function provideDocker(log: (line: string) => void): Promise<void> {
  if (findRoot()) return;
  mkdirSync(unpacked, { recursive: true });
  const unpack = "apt-get download docker.io && dpkg-deb -x ./*.deb . && rm ./*.deb";
  await run("sh", ["-c", unpack], { cwd: unpacked }).catch((error: Error) =>
    log(`docker is unavailable: ${error.message}`),
  );
}

export interface DockerEngine {
  /** Runs the client against this engine, and resolves with its output. */
  docker(...args: readonly string[]): Promise<string>;
  stop(): Promise<void>;
}

/** The first process of the namespaces. When its input closes, even by the test's SIGKILL, all others end with it. */
const INIT = `
  for folder in /run /etc/docker /opt/containerd; do mkdir -p $folder && mount -t tmpfs tmpfs $folder; done
  ip link set lo up
  dockerd --config-file="$0" &
  cat`;

export async function startDocker(): Promise<DockerEngine> {
  const folder = mkdtempSync(join(tmpdir(), "haptic-docker-"));
  const cgroup = `/${basename(folder)}`;
  const socket = `unix://${folder}/docker.sock`;
  const root = findRoot()!;
  const env = {
    PATH: [join(root, "usr/sbin"), join(root, "usr/bin"), process.env["PATH"]].join(delimiter),
    DOCKER_CONFIG: join(folder, "client"),
    DOCKER_BUILDKIT: "1",
  };
  const config = { hosts: [socket], "data-root": join(folder, "data"), "cgroup-parent": cgroup };
  const noNetwork = { bridge: "none", iptables: false };
  writeFileSync(join(folder, "daemon.json"), JSON.stringify({ ...config, ...noNetwork }));
  await run(cgroupScript, ["create", cgroup]);

  const namespaces = ["--net", "--mount", "--pid", "--fork", "--kill-child", "--mount-proc"];
  const init = spawn("unshare", [...namespaces, "bash", "-ec", INIT, join(folder, "daemon.json")], {
    env,
    stdio: ["pipe", "ignore", "pipe"],
  });
  const exited = once(init, "exit");
  let log = "";
  init.stderr.on("data", (chunk) => (log += chunk));
  const engine: DockerEngine = {
    docker: async (...args) => (await run("docker", [`--host=${socket}`, ...args], { env, maxBuffer: 1 << 26 })).stdout,
    async stop() {
      init.stdin.end();
      await exited;
      await run(cgroupScript, ["remove", cgroup]);
      rmSync(folder, { recursive: true, force: true });
    },
  };
  try {
    const responds = () => engine.docker("info").catch(() => false);
    await until(() => `the Docker engine responds: ${log.slice(-1_500)}`, responds, 120_000, 500);
  } catch (error) {
    await engine.stop();
    throw error;
  }
  return engine;
}
