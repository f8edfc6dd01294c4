/**
 * The default installation in one process: the embedded API, the bundled libraries, two controllers with their webhook, and two
 * agents with a real HAProxy each. The libraries' validation tests are left out, because they would add seconds to every restart
 * and do not depend on watched objects.
 */
import { rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { EMPTY_CONFIG, withBundledLibraries } from "../../../src/engine/config/index.ts";
import type { ControllerHandle } from "../../../src/controller/start.ts";
import type { EmbeddedApi } from "../../../src/toolkit/devcluster/api/index.ts";
import { type AddressBlock, takeAddresses } from "../../../src/toolkit/devcluster/host/addresses.ts";
import { WebhookRegistration } from "../../../src/toolkit/devcluster/workloads/webhook-registration.ts";
import { AllowList } from "../../../src/adapters/httpcontent/index.ts";
import type { KubeClient } from "../../../src/adapters/kube/index.ts";
import { send } from "../../libraries/harness/index.ts";
import { signInContext } from "../../libraries/routes/sessions.ts";
import { type HaproxyVersion, testHaproxy } from "../../support/parts.ts";
import { eventually as poll } from "../../support/poll.ts";
import { writeScript } from "../../support/scripts.ts";
import type { Pod } from "../agent/harness.ts";
import { ADMISSION_MS, CONFIG, WEBHOOK_SECONDS } from "../harness/configuration.ts";
import { InProcessCluster, readObjects } from "../harness/in-process.ts";
import { keepNormalCheckPriority } from "./check-priority.ts";
import { JWT_SETTINGS, provider } from "./issuer.ts";
import { POISON_SNIPPET } from "./objects.ts";

const LEASE_TIMES = { leaseDuration: "4s", renewDeadline: "3s", retryPeriod: "500ms" };
const POD = { apiVersion: "v1", kind: "Pod", namespace: "default" };

export const eventually = <T>(what: string, condition: () => T | Promise<T>) => poll(what, condition, 60_000, 75);

export interface Replica {
  readonly name: string;
  readonly handle: ControllerHandle;
  readonly kube: KubeClient;
}

export interface SystemOptions {
  readonly version?: HaproxyVersion;
  /** The number of controllers, and of pods. Default: 2. */
  readonly size?: 1 | 2;
  readonly reloadIntervalMs?: number;
  /** How long `withChecksHeld` blocks one check at most. */
  readonly holdSeconds?: number;
  /** Lets background checks run at idle priority, as in production. */
  readonly hasIdleChecks?: boolean;
  /** Bundled libraries besides the default ones. */
  readonly libraries?: readonly string[];
  readonly extraContext?: object;
  /** Further options of every controller. */
  readonly controller?: object;
  readonly agentMetricsPort?: number;
  /** Wraps each controller's API client. */
  readonly wrapClient?: (kube: KubeClient) => KubeClient;
  /** The API server's clock. */
  readonly now?: () => number;
}

export class System {
  api!: EmbeddedApi;
  /** Writes through the webhook. `api.objects` bypasses it, as a write does while the webhook is down. */
  client!: KubeClient;
  /** The pods that have been ready. */
  readonly pods: Pod[] = [];
  readonly replicas = new Map<string, Replica>();
  readonly #cluster = new InProcessCluster();
  readonly root = this.#cluster.root;
  readonly #options: SystemOptions;
  readonly #binary: string;
  readonly #checkWrapper: string;
  #addresses!: AddressBlock;
  #webhook!: WebhookRegistration;
  readonly #started: Pod[] = [];
  #clockStoppedAt: number | undefined;
  #withLibraries = withBundledLibraries;

  constructor(options: SystemOptions = {}) {
    this.#options = options;
    this.#binary = testHaproxy(options.version ?? "3.4")!;
    this.#checkWrapper = this.#writeCheckWrapper();
  }

  /** `objects` exist before the controllers start. `snippets` are the user's own. */
  async start(objects: readonly object[], snippets: object = {}): Promise<void> {
    if (this.#options.hasIdleChecks !== true) keepNormalCheckPriority();
    this.#addresses = await takeAddresses();
    await this.#cluster.open(this.#addresses.api, { now: this.#options.now });
    this.api = this.#cluster.api;
    this.client = this.#cluster.admin;
    await this.#cluster.define(...readObjects("examples/gateway/crds.yaml"));
    this.configure(snippets);
    this.put(...objects);
    this.#webhook = new WebhookRegistration(
      this.api,
      { name: CONFIG.name, namespace: "default" },
      this.#cluster.identities.authority.certificate,
    );
    const names = ["a", "b"].slice(0, this.#options.size);
    await Promise.all(names.flatMap((name) => [this.addPod(), this.startReplica(name)]));
    await this.settle();
  }

  /** Later controllers and configurations are those of `product`, which has the exports of a release's modules. */
  use(product): void {
    this.#cluster.product = product;
    this.#withLibraries = product.withBundledLibraries;
  }

  configure(snippets: object): void {
    const spec = {
      templateSnippets: { "routes-910-poison": POISON_SNIPPET, ...snippets },
      templatingSettings: { extraContext: { jwt: JWT_SETTINGS, ...signInContext, ...this.#options.extraContext } },
    };
    const own = { ...EMPTY_CONFIG, metadata: { name: CONFIG.name, namespace: "default" }, spec };
    const { config, libraries } = this.#withLibraries(this.#options.libraries ?? [], own);
    const withoutTests = (object) => ({ ...object, spec: { ...object.spec, validationTests: undefined } });
    this.put(...libraries.map(({ object }) => withoutTests(object)), config);
  }

  put(...objects: readonly object[]): void {
    for (const object of objects) this.api.objects.apply(JSON.parse(JSON.stringify(object)));
  }

  remove({ apiVersion, kind, metadata: { name, namespace } }): void {
    const id = { apiVersion, kind, name, namespace };
    if (this.api.objects.get(id) !== undefined) this.api.objects.delete(id);
  }

  /** Resolves with "admitted", or with the reason of the denial. */
  submit(object): Promise<string> {
    const resource = `${object.kind.toLowerCase().replace(/s$/, "se").replace(/cy$/, "cie")}s`;
    const target = { apiVersion: object.apiVersion, resource, namespace: object.metadata.namespace };
    // The field manager is that of `put`, so that a field which the object no longer has is removed.
    return this.client
      .apply(target, object, { fieldManager: "haptic-dev", force: true })
      .then(() => "admitted", String);
  }

  async addPod(): Promise<void> {
    const index = this.#started.length;
    const name = `haproxy-${index}`;
    const address = this.#addresses.pod(index);
    this.#started.length += 1;
    const { reloadIntervalMs, agentMetricsPort: metricsPort } = this.#options;
    const monotonic = () => this.#clockStoppedAt ?? performance.now();
    const pod = await this.#cluster.startPod(name, address, {
      binary: this.#binary,
      reloadIntervalMs,
      monotonic,
      metricsPort,
    });
    this.#started[index] = pod;
    await eventually(`${name} serves`, () => send(address, {}));
    await this.#cluster.setPodStatus(name, { conditions: [{ type: "Ready", status: "True" }] });
    this.pods.push(pod);
  }

  async removeOldestPod(): Promise<void> {
    const pod = this.pods.shift()!;
    const name = `haproxy-${this.#started.indexOf(pod)}`;
    this.api.objects.delete({ ...POD, name });
    await pod.close();
  }

  /** Starts a controller and waits until it is ready, unless `isReady` is false. */
  async startReplica(name: string, isReady = true, options: object = {}): Promise<void> {
    const handle = await this.#cluster.startReplica({
      identity: name,
      haproxyBinary: this.#checkWrapper,
      kube: this.#options.wrapClient?.(this.#cluster.connect()),
      relativeBaseDir: true,
      leaseTimes: LEASE_TIMES,
      webhook: { certDir: this.#cluster.webhookCertDir, host: this.#addresses.api, port: 0, timeoutMs: ADMISSION_MS },
      httpAllowList: new AllowList(`${provider.address}:${provider.port}`),
      ...this.#options.controller,
      ...options,
    });
    this.replicas.set(name, { name, handle, kube: handle.kube });
    if (!isReady) return;
    await eventually(`controller ${name} is ready`, () => {
      if (!handle.ready()) throw new Error(JSON.stringify(handle.faults()));
      return true;
    });
    this.#setWebhookReady(this.#webhookUrl(handle), true);
  }

  /**
   * A killed replica loses its API connection first, so it neither releases the Lease nor finishes a write. It needs up
   * to seconds to close, and a dead process deploys nothing, so the plans that it makes meanwhile are dropped.
   */
  async stopReplica(name: string, how: "terminate" | "kill" = "terminate"): Promise<void> {
    const { handle, kube } = this.replicas.get(name)!;
    this.replicas.delete(name);
    this.#setWebhookReady(this.#webhookUrl(handle), false);
    if (how === "kill") {
      const publish = handle.bus.publish.bind(handle.bus);
      handle.bus.publish = (event, source) => {
        if (event.type !== "PLAN.RENDERED" && event.type !== "PLAN.EXPEDITED") publish(event, source);
      };
      await kube.close();
    }
    await handle.close();
  }

  /** Admission requests go to the replica that has been ready for the longest time. */
  async admitOnStandby(): Promise<void> {
    const url = this.#webhookUrl((await this.leader()).handle);
    this.#setWebhookReady(url, false);
    this.#setWebhookReady(url, true);
  }

  /** Kills all controllers before starting new ones, so that no in-memory state survives. */
  async restartAll(): Promise<void> {
    await Promise.all([...this.replicas.keys()].map((name) => this.stopReplica(name, "kill")));
    await Promise.all([this.startReplica("a"), this.startReplica("b")]);
  }

  /** Blocks the controllers' `haproxy -c` while `work` runs, except admission's. A search uses reduced checks. */
  async withChecksHeld(work: () => Promise<unknown>, which: "all" | "full" | "reduced" = "all"): Promise<void> {
    const file = join(this.root, `hold-${which}`);
    writeFileSync(file, "");
    await work().finally(() => rmSync(file));
  }

  /** Whether plans wait for a full check. */
  async isGateClosed(): Promise<boolean> {
    return (await this.leader()).handle.states()["planStore"] === "checkFirst";
  }

  /** Lets checks run, also held ones, until the gate is open. */
  async openGate(): Promise<void> {
    const file = join(this.root, "release");
    writeFileSync(file, "");
    await eventually("the gate is open", async () => !(await this.isGateClosed())).finally(() => rmSync(file));
  }

  /** Stops the agents' clock while `work` runs, so that no reload interval ends, however slow the machine is. */
  async withReloadsHeld(work: () => Promise<unknown>): Promise<void> {
    this.#clockStoppedAt = performance.now();
    await work().finally(() => (this.#clockStoppedAt = undefined));
  }

  /** The pod port of a Gateway's first listener. */
  gatewayPort(name = "edge"): Promise<number> {
    return eventually("the Gateway has its Service", () => {
      const found = this.api.objects
        .list("v1", "Service")
        .find(({ metadata }) => metadata.ownerReferences?.[0].name === name);
      return found?.spec.ports[0].targetPort;
    });
  }

  async isSearching(): Promise<boolean> {
    return (await this.leader()).handle.states()["isolator"].work === "searching";
  }

  leader(): Promise<Replica> {
    return eventually("a controller leads", () =>
      [...this.replicas.values()].find(({ handle }) => handle.states()["coordinator"] !== undefined),
    );
  }

  /** `Kind namespace/name` of the leader's quarantined objects. */
  async quarantined(): Promise<string[]> {
    const rejections = (await this.leader()).handle.variables["inputRejections"]();
    return rejections.map(({ object }) => `${object.kind} ${object.namespace}/${object.name}`).sort();
  }

  /** Waits until the leader has validated and stored its newest render, and every pod runs it. */
  async settle(): Promise<void> {
    await eventually("the system is at rest", async () => {
      const { handle } = await this.leader();
      const { coordinator, renderGate, quarantineWriter, isolator, scheduler } = handle.states();
      const pods = handle.variables["pods"]();
      const newest = handle.variables["rendered"]()?.id;
      const isAtRest =
        handle.variables["httpSources"]().every(({ accepted, reason }) => accepted || reason !== undefined) &&
        // A resting writer may have unsaved changes, which killing the controllers would lose.
        [coordinator, scheduler, quarantineWriter].every((state) => state === "idle") &&
        /idle|resting/.test(renderGate.open) &&
        /idle|resting/.test(isolator.work.background) &&
        pods.length === this.pods.length &&
        pods.every(({ applied, lastGood }) => applied === newest && lastGood === applied);
      if (!isAtRest) throw new Error(JSON.stringify({ coordinator, renderGate, quarantineWriter, isolator, pods }));
      return true;
    });
  }

  /** Waits until the pods run the newest render, which the background check may not have seen yet. */
  async awaitDeployment(): Promise<void> {
    await eventually("the newest render is deployed", async () => {
      const { coordinator, renderGate, scheduler } = (await this.leader()).handle.states();
      return coordinator === "idle" && scheduler === "idle" && renderGate.open !== undefined;
    });
  }

  async close(): Promise<void> {
    await this.#cluster.close();
    this.#addresses?.release();
  }

  #writeCheckWrapper(): string {
    // A full check runs in a folder with that name. Admission passes the configuration through a pipe.
    const kind = `$(pwd | grep -q haptic-check-full- && echo full || echo reduced)`;
    const isHeld = `[ -e ${this.root}/hold-all ] || [ -e "${this.root}/hold-${kind}" ] && [ ! -e ${this.root}/release ]`;
    const hold = `timeout ${this.#options.holdSeconds ?? 120} sh -c 'while ${isHeld}; do sleep 0.1; done'`;
    const wait = `case "$*" in *.pipe) ;; *) ${hold} ;; esac`;
    return writeScript("haproxy", `#!/bin/sh\n${wait}\nexec ${this.#binary} "$@"\n`);
  }

  #setWebhookReady(url: string, isReady: boolean): void {
    this.#webhook.setReady(url, isReady);
    const [registration] = this.api.objects.list("admissionregistration.k8s.io/v1", "ValidatingWebhookConfiguration");
    if (registration === undefined) return;
    const { apiVersion, kind, metadata, webhooks } = registration;
    const webhook = { ...webhooks[0], timeoutSeconds: WEBHOOK_SECONDS };
    this.put({ apiVersion, kind, metadata: { name: metadata.name }, webhooks: [webhook] });
  }

  #webhookUrl(handle: ControllerHandle): string {
    return `https://${this.#addresses.api}:${handle.webhookPort}/validate`;
  }
}
