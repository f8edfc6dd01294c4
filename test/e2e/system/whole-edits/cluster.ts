/** The default installation, on which teams upgrade their releases under traffic. */
import { setTimeout as sleep } from "node:timers/promises";
import { isDeepStrictEqual } from "node:util";
import { eventually as poll } from "../../../support/poll.ts";
import { sampleOf } from "../../../support/random.ts";
import { ask, readAnswers } from "../answers.ts";
import { Installation } from "../api-faults/installation.ts";
import { type Congestion, routable } from "../api-faults/proxy.ts";
import { clusterObjects, endpoints, ingress, workload } from "../objects.ts";
import { eventually } from "../system.ts";
import { EDITS } from "./edits.ts";
import { findViolations, type Upgrade } from "./reference.ts";
import { Release } from "./release.ts";

export interface Choice {
  readonly edit: string;
  readonly path: string;
  /** Helm writes by kind, and `kubectl apply --prune` in the order of the files. Both delete last. */
  readonly tool: "helm" | "kubectl";
}

export const OVERDUE_MS = 5_000;
const SERVICES = { apiVersion: "v1", resource: "services", namespace: "default" };

const keyOf = ({ kind, metadata }): string => `${kind} ${metadata.namespace}/${metadata.name}`;
const common = await clusterObjects();

export class UpgradedCluster extends Installation {
  readonly releases = ["ann", "bob", "cat", "dan", "eve"].map((name) => new Release(name));
  readonly #random: () => number;
  readonly #ports = new Map<Release, number>();
  /** With their creation times, which decide conflicts. */
  readonly #stored = new Map<string, object>();
  #marks = 0;
  #settling: Promise<void> = Promise.resolve();

  constructor(random: () => number) {
    super();
    this.#random = random;
  }

  async install(): Promise<void> {
    const objects = this.releases.flatMap((release) => release.objects());
    await this.start([...common, ...workload("marker"), ingress("marker", "site", ["/"]), ...objects].map(storable));
    for (const object of objects) {
      const target = await this.targetOf(object.apiVersion, object.kind, object.metadata.namespace);
      this.#remember(object, await this.admin.get(target, object.metadata.name));
    }
    for (const release of this.releases) {
      const labelSelector = `gateway.networking.k8s.io/gateway-name=${release.name}`;
      const findService = async () => (await this.admin.list(SERVICES, { labelSelector })).items[0];
      const { spec } = await eventually("the Gateway has its Service", findService);
      this.#ports.set(release, spec.ports[0].targetPort);
    }
    await this.settle();
  }

  congest(congestion: Congestion): void {
    for (const { proxy } of this.controllers) proxy.congestion = congestion;
  }

  async leaderStates(): Promise<Record<string, unknown>> {
    return (await this.leader()).replica!.states();
  }

  /** Moves another tenant's endpoint, and waits until every pod follows. */
  async moveEndpoint(): Promise<void> {
    const color = ++this.#marks % 2 === 0 ? "blue" : "green";
    await this.apply(storable(endpoints("marker", color)));
    await poll("the endpoint has reached every pod", () => readAnswers(this, { "marker.test/": color }), 60_000, 20);
  }

  /** Waits until the pods serve all writes so far. */
  async settle(): Promise<void> {
    await this.moveEndpoint();
    await eventually("no edit waits for policies", async () =>
      Object.keys(await this.leaderStates()).every((name) => !name.startsWith("confirmation:")),
    );
    await this.moveEndpoint();
    // An update changes servers before maps.
    await this.moveEndpoint();
  }

  /** Gives each release one of the edits, and returns the responses that no state of the cluster explains. */
  async upgradeAll(latencyMs: number, choices: readonly Choice[]): Promise<string[]> {
    this.congest({ latencyMs });
    const isOverdue = latencyMs >= OVERDUE_MS;
    const upgrades: Promise<Upgrade>[] = [];
    for (const [index, choice] of choices.entries()) {
      // Overdue reads take long, so those upgrades share the wait.
      if (!isOverdue) await upgrades.at(-1);
      upgrades.push(this.#upgrade(this.releases[index]!, choice, isOverdue));
    }
    return findViolations(await Promise.all(upgrades), common);
  }

  async #upgrade(release: Release, { edit, path, tool }: Choice, isOverdue: boolean): Promise<Upgrade> {
    const before = release.objects();
    const moved = EDITS[edit]!(release, path);
    const after = release.objects();
    const keys = [...new Set([...before, ...after].map(keyOf))];
    const currentState = () => keys.flatMap((key) => this.#stored.get(key) ?? []);
    const inOrder = (objects) => (tool === "helm" ? objects : sampleOf(this.#random, objects, objects.length));
    const written = inOrder(after.filter((object) => !before.some((old) => isDeepStrictEqual(old, object))));
    const deleted = inOrder(before.filter((old) => !after.map(keyOf).includes(keyOf(old))));
    const title = `${edit} ${path} with ${tool}`;
    const upgrade = { title, release, states: [currentState()], mayFail: isOverdue ? moved : [], responses: [] };

    await this.#underTraffic(upgrade, async () => {
      for (const object of written) {
        const target = await this.targetOf(object.apiVersion, object.kind, object.metadata.namespace);
        this.#remember(object, await this.admin.apply(target, storable(object), { fieldManager: "test", force: true }));
        upgrade.states.push(currentState());
      }
      for (const object of deleted) {
        await this.remove(object);
        this.#stored.delete(keyOf(object));
        upgrade.states.push(currentState());
      }
      // Concurrent upgrades take turns with the one endpoint.
      this.#settling = this.#settling.then(() => this.settle());
      await this.#settling;
    });
    await this.#requestAll(upgrade, true);
    return upgrade;
  }

  async #underTraffic(upgrade: Upgrade, work: () => Promise<void>): Promise<void> {
    const ended = new AbortController();
    const runClient = async (): Promise<void> => {
      while (!ended.signal.aborted) {
        await this.#requestAll(upgrade, false);
        await sleep(upgrade.mayFail.length > 0 ? 250 : 40);
      }
    };
    await Promise.all([runClient(), work().finally(() => ended.abort())]);
  }

  async #requestAll({ release, responses }: Upgrade, isSettled: boolean): Promise<void> {
    const sent = release
      .requests(this.#ports.get(release)!)
      .flatMap(([request, url]) =>
        this.pods.map(async ({ address }) => ({ request, isSettled, answer: await ask(address, url).catch(String) })),
      );
    responses.push(...(await Promise.all(sent)));
  }

  #remember(object: object, { metadata: { creationTimestamp, uid } }): void {
    this.#stored.set(keyOf(object), { ...object, metadata: { ...object.metadata, creationTimestamp, uid } });
  }
}

function storable(object: object): object {
  if (object.kind !== "EndpointSlice") return object;
  return { ...object, endpoints: object.endpoints.map(({ addresses }) => ({ addresses: addresses.map(routable) })) };
}
