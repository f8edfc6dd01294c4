/** The default installation, on which teams upgrade their releases under traffic. */
import { setTimeout as sleep } from "node:timers/promises";
import { isDeepStrictEqual } from "node:util";
import { generator, sampleOf } from "../../../support/random.ts";
import type { Version } from "../../../support/releases.ts";
import { ask } from "../answers.ts";
import { MarkedInstallation, storable } from "../api-faults/marked-installation.ts";
import type { Congestion } from "../api-faults/proxy.ts";
import { clusterObjects, httpRoute } from "../objects.ts";
import { eventually } from "../system.ts";
import { EDITS } from "./edits.ts";
import { findViolations, type Upgrade } from "./reference.ts";
import { Release } from "./release.ts";
import { type Choice, describeChoice, OVERDUE_MS, type Scenario } from "./scenarios.ts";
import { SERIES } from "./series.ts";

/** About as long as kubectl needs for an object. A series of 40 thus outlasts a hold. */
const SERIES_PAUSE_MS = 60;
const MAX_STATES = 20;
const TROUBLES = { "a slow read": { latencyMs: 2_500 }, "a refused read": { throttled: /policies/ } };
const SERVICES = { apiVersion: "v1", resource: "services", namespace: "default" };

const keyOf = ({ kind, metadata }): string => `${kind} ${metadata.namespace}/${metadata.name}`;
const common = await clusterObjects();

export class UpgradedCluster extends MarkedInstallation {
  readonly releases = ["ann", "bob", "cat", "dan", "eve"].map((name) => new Release(name));
  readonly #random: () => number;
  readonly #ports = new Map<string, number>();
  /** With their creation times, which decide conflicts. */
  readonly #stored = new Map<string, object>();
  #busyEdits = 0;
  #settling: Promise<void> = Promise.resolve();

  constructor(random: () => number, version?: Version) {
    super(version);
    this.#random = random;
  }

  async install(): Promise<void> {
    const objects = this.releases.flatMap((release) => release.objects());
    await this.start([...common, ...objects]);
    for (const object of objects) {
      const target = await this.targetOf(object.apiVersion, object.kind, object.metadata.namespace);
      this.#remember(object, await this.admin.get(target, object.metadata.name));
    }
    for (const release of this.releases) {
      const labelSelector = `gateway.networking.k8s.io/gateway-name=${release.name}`;
      const findService = async () => (await this.admin.list(SERVICES, { labelSelector })).items[0];
      const { spec } = await eventually("the Gateway has its Service", findService);
      this.#ports.set(release.name, spec.ports[0].targetPort);
    }
    await this.settle();
  }

  /** Gives each release one of the edits, and returns the responses that no state of the cluster explains. */
  async upgradeAll(latencyMs: number, choices: readonly Choice[]): Promise<string[]> {
    this.congest({ latencyMs });
    const isOverdue = latencyMs >= OVERDUE_MS;
    const upgrades: Promise<Upgrade>[] = [];
    for (const [index, choice] of choices.entries()) {
      // Overdue reads take long, so those upgrades share the wait.
      if (!isOverdue) await upgrades.at(-1);
      upgrades.push(this.#upgrade(this.releases[index]!, choice, latencyMs));
    }
    return findViolations(await Promise.all(upgrades), common);
  }

  /** Plays one edit on a fresh release, so that it can be repeated. Returns the same as `upgradeAll`. */
  async play(scenario: Scenario, { allowsErrors = true } = {}): Promise<string[]> {
    const { edit, latencyMs, after } = scenario;
    const earlier = this.releases[0]!;
    const release = (this.releases[0] = new Release(earlier.name));
    const series = SERIES[edit];
    series?.prepare?.(release);
    release.furtherPaths = series?.paths ?? [];
    this.congest({});
    await this.setWebhook(false);
    await this.#write(earlier.objects(), release.objects());
    await this.setWebhook(series === undefined || scenario.usesWebhook === true);
    await this.settle();
    if (after !== undefined) await this.#disturbRead(TROUBLES[after]);
    this.congest({ latencyMs });
    const upgrade = await this.#upgrade(release, scenario, latencyMs);
    await this.setWebhook(true);
    return findViolations([allowsErrors ? upgrade : { ...upgrade, mayFail: [] }], common);
  }

  /** Gives another tenant's route a new rule, whose policies must be read. */
  async editBusyRoute(): Promise<void> {
    const route = httpRoute("marker", "busy", [{ value: "/busy" }], { name: `rule-${++this.#busyEdits}` });
    route.spec.parentRefs = [{ name: "ann", namespace: "default" }];
    await this.apply(route);
  }

  async #disturbRead(congestion: Congestion): Promise<void> {
    this.congest(congestion);
    await this.editBusyRoute();
    // On a slow machine, the fault of a slow read can end before the endpoint has moved.
    const hasFault = async () => JSON.stringify((await this.leader()).replica!.faults()).includes("cannot confirm");
    await Promise.all([this.moveEndpoint(), eventually("the read has failed", hasFault)]);
    this.congest({});
    await this.settle();
  }

  async #upgrade(release: Release, { edit, path, tool, seed }: Choice, latencyMs: number): Promise<Upgrade> {
    let written = release.objects();
    const series = SERIES[edit];
    const moved = series?.paths ?? EDITS[edit]!(release, path);
    const mayFail = latencyMs >= (series?.mayFailFromMs ?? OVERDUE_MS) ? moved : [];
    const keys = new Set(written.map(keyOf));
    const currentState = () => [...keys].flatMap((key) => this.#stored.get(key) ?? []);
    const title = describeChoice({ edit, path, tool });
    const upgrade = { title, release, states: [currentState()], mayFail, responses: [] };
    const random = seed === undefined ? this.#random : generator(seed);
    const inOrder = (objects) => (tool === "kubectl" ? sampleOf(random, objects, objects.length) : objects);

    await this.#underTraffic(upgrade, async () => {
      for (const _ of series?.steps(release) ?? [edit]) {
        const next = release.objects();
        for (const object of next) keys.add(keyOf(object));
        await this.#write(written, next, inOrder, () => upgrade.states.push(currentState()));
        written = next;
        if (series !== undefined) await sleep(SERIES_PAUSE_MS);
      }
      // Concurrent upgrades take turns with the one endpoint.
      this.#settling = this.#settling.then(() => this.settle());
      await this.#settling;
    });
    await this.#requestAll(upgrade, true);
    // A long series changes the answer for each path once, so its other states would add none.
    if (upgrade.states.length > MAX_STATES) upgrade.states.splice(1, upgrade.states.length - 2);
    return upgrade;
  }

  async #write(before: object[], after: object[], inOrder = (objects) => objects, onWrite = () => {}): Promise<void> {
    const kept = new Set(after.map(keyOf));
    for (const object of inOrder(after.filter((each) => !before.some((old) => isDeepStrictEqual(old, each))))) {
      const target = await this.targetOf(object.apiVersion, object.kind, object.metadata.namespace);
      this.#remember(object, await this.admin.apply(target, storable(object), { fieldManager: "test", force: true }));
      onWrite();
    }
    for (const object of inOrder(before.filter((old) => !kept.has(keyOf(old))))) {
      await this.remove(object);
      this.#stored.delete(keyOf(object));
      onWrite();
    }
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
      .requests(this.#ports.get(release.name)!)
      .flatMap(([request, url]) =>
        this.pods.map(async ({ address }) => ({ request, isSettled, answer: await ask(address, url).catch(String) })),
      );
    responses.push(...(await Promise.all(sent)));
  }

  #remember(object: object, { metadata: { creationTimestamp, uid } }): void {
    this.#stored.set(keyOf(object), { ...object, metadata: { ...object.metadata, creationTimestamp, uid } });
  }
}
