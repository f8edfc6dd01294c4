/**
 * A control plane of three members behind one address. As with kubeadm, a member is an etcd and a kube-apiserver that
 * uses only this etcd. A TCP load balancer gives each new connection to the next member in its rotation.
 */
import { cpSync, mkdtempSync, readFileSync, rmSync } from "node:fs";
import { get } from "node:https";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { text } from "node:stream/consumers";
import { eventually } from "../../support/poll.ts";
import { scaled } from "../../support/time-factor.ts";
import type { Plane } from "./plane.ts";
import { runPlaneScript } from "./real-plane.ts";
import { type TcpRelay, tcpRelay } from "./tcp-relay.ts";

export type Part = "etcd" | "apiserver";

const INDEXES = [0, 1, 2];
const ADMIN_TOKEN = "admin-token";
/** The port after it is for etcd's peers. */
const etcdPort = (index: number): number => 2379 + 2 * index;

export class Member {
  readonly port: number;
  readonly directory: string;
  /** Whether the load balancer gives it new connections. Open ones stay either way. */
  isInRotation = true;
  readonly #host: string;
  readonly #index: number;
  /** The network between the API server and etcd. */
  readonly #link: TcpRelay;

  constructor(root: string, host: string, index: number, link: TcpRelay) {
    this.port = 6443 + index;
    this.directory = join(root, `member-${index}`);
    this.#host = host;
    this.#index = index;
    this.#link = link;
  }

  get ca(): string {
    return readFileSync(join(this.directory, "pki", "ca.crt"), "utf8");
  }

  pidOf(part: Part): number {
    return Number(readFileSync(join(this.directory, `${part}.pid`), "utf8"));
  }

  start(part: Part): Promise<void> {
    const peers = INDEXES.map((index) => `member-${index}=http://${this.#host}:${etcdPort(index) + 1}`);
    return runPlaneScript(["start", this.directory, this.#host, part], {
      KUBE_PORT: String(this.port),
      ETCD_PORT: String(etcdPort(this.#index)),
      KUBE_ETCD_URL: `http://127.0.0.1:${this.#link.port}`,
      KUBE_ETCD_ARGS: `--name member-${this.#index} --initial-cluster ${peers.join()} --election-timeout 3000`,
    });
  }

  /** Stops the part while it is in use. The member leaves the rotation only then, as after a failed health check. */
  async restart(part: Part): Promise<void> {
    await runPlaneScript(["stop", this.directory, part]);
    this.isInRotation = false;
    await this.start(part);
    await this.#rejoin();
  }

  /** Refuses the API server's connections to etcd. Resolves when its health check has taken it out of the rotation. */
  async cutOff(): Promise<void> {
    this.#link.down();
    await eventually("the API server misses etcd", async () => (await this.read("/readyz")).includes("[-]etcd"));
    this.isInRotation = false;
  }

  /** Silences the link to etcd. The API server keeps answering watches from its cache, which no longer changes. */
  lag(): void {
    this.isInRotation = false;
    this.#link.freeze();
  }

  async reconnect(): Promise<void> {
    // Discard the writes that wait in the link. Their clients have long repeated them.
    this.#link.cut();
    this.#link.thaw();
    this.#link.up();
    await this.#rejoin();
  }

  /** The body of this API server's response, whatever its status. */
  read(path: string): Promise<string> {
    const headers = { authorization: `Bearer ${ADMIN_TOKEN}` };
    const signal = AbortSignal.timeout(scaled(10_000));
    const options = { host: this.#host, port: this.port, path, headers, signal, ca: this.ca, agent: false };
    return new Promise((resolve, reject) => get(options, (response) => resolve(text(response))).on("error", reject));
  }

  async close(): Promise<void> {
    await runPlaneScript(["stop", this.directory]);
    await this.#link.close();
  }

  async #rejoin(): Promise<void> {
    await eventually("the API server is ready", async () => (await this.read("/readyz")) === "ok", undefined, 250);
    this.isInRotation = true;
  }
}

export interface ReplicatedPlane extends Omit<Plane, "kubeconfig" | "expire" | "restart"> {
  readonly members: readonly Member[];
  readonly balancer: TcpRelay;
}

/** `host`: a loopback address that no other test uses. The members differ in their ports. */
export async function startReplicatedPlane(host: string): Promise<ReplicatedPlane> {
  const root = mkdtempSync(join(tmpdir(), "haptic-kube-"));
  const members = await Promise.all(
    INDEXES.map(async (index) => new Member(root, host, index, await tcpRelay(host, etcdPort(index)))),
  );
  let connections = 0;
  const choosePort = (): number => {
    const rotation = members.filter(({ isInRotation }) => isInRotation);
    return rotation[connections++ % rotation.length]!.port;
  };
  const balancer = await tcpRelay(host, choosePort, host);
  const close = async (): Promise<void> => {
    await Promise.all([balancer, ...members].map((each) => each.close()));
    rmSync(root, { recursive: true, force: true });
  };
  const [first, ...others] = members;
  try {
    // No etcd is healthy before a second one runs.
    await Promise.all(members.map((member) => member.start("etcd")));
    await first.start("apiserver");
    for (const { directory } of others) {
      cpSync(join(first.directory, "pki"), join(directory, "pki"), { recursive: true });
    }
    await Promise.all(others.map((member) => member.start("apiserver")));
  } catch (error) {
    await close();
    throw error;
  }
  return {
    name: "three kube-apiservers",
    host,
    port: balancer.port,
    scheme: "https",
    ca: first.ca,
    adminToken: ADMIN_TOKEN,
    powerlessToken: "dev-token",
    members,
    balancer,
    close,
  };
}
