/** The hosts of most traffic tests: one under load, another whose endpoints move meanwhile, and newly added ones. */
import * as assert from "uvu/assert";
import type { Cluster } from "./cluster.ts";
import { hostObjects, served } from "./hosts.ts";
import type { LoadReport } from "./load.ts";
import { ROUTE_KINDS, type RouteKind, routeObject } from "./routes.ts";

/** The host under load and its Service. */
export const HOST = "app.example";
export const NAME = "app";
/** The host whose endpoints move. */
export const OTHER_HOST = "other.example";
export const OTHER = "other";
const FIRST_MS = 40_000;

export class Site {
  readonly #cluster: Cluster;
  #hosts = 0;

  constructor(cluster: Cluster) {
    this.#cluster = cluster;
  }

  get #kinds(): readonly RouteKind[] {
    return this.#cluster.options.example ? ["plain"] : ROUTE_KINDS;
  }

  /**
   * Creates both hosts with every kind of route, and waits until every pod serves them. `endpoints` is the number of
   * backends of the host under load; default 2.
   */
  async create(options: { readonly endpoints?: number; readonly otherTls?: boolean } = {}): Promise<void> {
    const { endpoints = 2, otherTls = false } = options;
    const cluster = this.#cluster;
    await cluster.apply(...(await hostObjects(cluster, NAME, HOST, { tls: true, endpoints, kinds: this.#kinds })));
    await cluster.apply(...(await hostObjects(cluster, OTHER, OTHER_HOST, { tls: otherTls, kinds: this.#kinds })));
    await served(cluster, HOST, { tls: true, limitMs: FIRST_MS });
    await served(cluster, OTHER_HOST, { tls: otherTls });
    await cluster.settled();
  }

  /**
   * Creates another host with HTTPS and its own backend, without waiting until it is served. Successive calls rotate
   * through the kinds of route.
   */
  async newHost(): Promise<string> {
    this.#hosts += 1;
    const host = `host-${this.#hosts}.example`;
    const kinds = [this.#kinds[(this.#hosts - 1) % this.#kinds.length]!];
    await this.#cluster.apply(...(await hostObjects(this.#cluster, `host-${this.#hosts}`, host, { tls: true, kinds })));
    return host;
  }

  /** A new host that needs no reload. Before HAProxy 3.4, it has to share the other host's backend. */
  async newHostAtRuntime(): Promise<string> {
    if (this.#cluster.addsBackendsAtRuntime) return this.newHost();
    const name = `host-${++this.#hosts}`;
    const host = `${name}.example`;
    const objects = await hostObjects(this.#cluster, name, host, { tls: true, at: [] });
    const secret = objects.find(({ kind }) => kind === "Secret");
    const route = routeObject(this.#cluster.routesOf(host)[0]!, OTHER, `${name}-tls`);
    await this.#cluster.apply(secret, { ...route, metadata: { name, namespace: "default" } });
    return host;
  }

  /** Replaces the endpoint of `OTHER_HOST` with a new pod, and returns the pod's name. */
  async moveOther(): Promise<string> {
    const [moved] = await this.#cluster.newEndpoints(OTHER, 1);
    await this.#cluster.setEndpoints(OTHER, [moved!]);
    return moved!.pod;
  }

  /** Asserts that no worker was replaced, if this HAProxy version can add backends without a reload. */
  async notReloaded(workerPids: readonly number[]): Promise<void> {
    if (this.#cluster.addsBackendsAtRuntime) assert.equal(await this.#cluster.workerPids(), workerPids);
  }

  /** Asserts that no request failed and that more than `least` were sent. */
  unharmed({ requests, failed, failures, parts }: LoadReport, least = 300): void {
    assert.is(failed, 0, [...failures, ...parts, this.#cluster.aroundLastFailure()].join("\n"));
    assert.ok(requests > least, `only ${requests} requests`);
  }
}
