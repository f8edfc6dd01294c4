/** Edits that an older state of the cluster would undo: a served route is deleted, and another one gets a guard. */
import * as assert from "uvu/assert";
import type { Member } from "../../../cluster/kube/replicated-plane.ts";
import { awaitAnswers } from "../../system/answers.ts";
import type { Installation } from "../../system/api-faults/installation.ts";
import { guard, route, slice } from "../../system/api-faults/team.ts";
import type { Traffic } from "../../system/api-faults/traffic.ts";
import * as objects from "../../system/objects.ts";

export const NAMESPACE = "closing";

export class Closings {
  readonly #host: string;
  readonly #cluster: Installation;
  readonly #traffic: Traffic;
  #round = 0;
  #color: objects.Color = "blue";

  static initialObjects(): object[] {
    return [
      { apiVersion: "v1", kind: "Namespace", metadata: { name: NAMESPACE } },
      ...["web", "moving"].flatMap((name) => [objects.service(NAMESPACE, name), slice(NAMESPACE, name, "blue")]),
      route(NAMESPACE, "moving", "moving"),
    ];
  }

  constructor(port: number, cluster: Installation, traffic: Traffic) {
    this.#host = `${NAMESPACE}.gateway.test:${port}`;
    this.#cluster = cluster;
    this.#traffic = traffic;
  }

  get #deleted(): string {
    return `deleted-${this.#round}`;
  }

  get #guarded(): string {
    return `guarded-${this.#round}`;
  }

  /** Creates the two routes of a new round. */
  async open(): Promise<void> {
    this.#round += 1;
    for (const name of [this.#deleted, this.#guarded]) {
      this.#traffic.expect(`${this.#host}/${name}`, "blue", 404, 503);
      await this.#cluster.applyRetrying(route(NAMESPACE, name, "web"));
    }
  }

  async close(): Promise<void> {
    this.#traffic.expect(`${this.#host}/${this.#deleted}`, 404);
    await this.#cluster.removeRetrying(route(NAMESPACE, this.#deleted, "web"));
    this.#traffic.expect(`${this.#host}/${this.#guarded}`, 403, 503);
    await this.#cluster.applyRetrying(guard(NAMESPACE, this.#guarded));
  }

  /** Deletes the guarded route, and then removes its guard. No state of the cluster serves its requests. */
  async deleteGuarded(policy: "deleted" | "retargeted"): Promise<void> {
    this.#traffic.expect(`${this.#host}/${this.#guarded}`, 404);
    await this.#cluster.removeRetrying(route(NAMESPACE, this.#guarded, "web"));
    const stored = guard(NAMESPACE, this.#guarded);
    const spec = { ...stored.spec, targetRefs: [objects.routeRef("other")] };
    await (policy === "deleted"
      ? this.#cluster.removeRetrying(stored)
      : this.#cluster.applyRetrying({ ...stored, spec }));
  }

  /** Requires that the member's cache still has the deleted route, and lacks the guard. */
  async assertMissedBy(member: Member): Promise<void> {
    const readCache = async (apiVersion: string, resource: string): Promise<string[]> => {
      const list = await member.read(`/apis/${apiVersion}/namespaces/${NAMESPACE}/${resource}?resourceVersion=0`);
      return JSON.parse(list).items.map(({ metadata }) => metadata.name);
    };
    const routes = await readCache("gateway.networking.k8s.io/v1", "httproutes");
    const policies = await readCache("haproxy-haptic.org/v1alpha1", "haproxyroutepolicies");
    assert.ok(routes.includes(this.#deleted), "the member lacks the deleted route");
    assert.not.ok(policies.includes(this.#guarded), "the member has the new guard");
  }

  /** Returns the answers that the pods give once they follow. */
  async moveEndpoint(): Promise<Record<string, string>> {
    this.#color = this.#color === "blue" ? "green" : "blue";
    await this.#cluster.applyRetrying(slice(NAMESPACE, "moving", this.#color));
    return { [`${this.#host}/moving`]: this.#color };
  }

  /** Waits until the pods run a render that the leader has made after this call. */
  async awaitDeployment(): Promise<void> {
    await awaitAnswers(this.#cluster, await this.moveEndpoint());
  }
}
