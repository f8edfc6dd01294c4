/**
 * The default installation on a real kube-apiserver: the bundled libraries without their validation tests, the webhook,
 * two HAProxy pods, and two controllers that each reach the API through a `FaultProxy`.
 */
import { globSync } from "node:fs";
import { EMPTY_CONFIG, withBundledLibraries } from "../../../../src/engine/config/index.ts";
import { type AddressBlock, takeAddresses } from "../../../../src/toolkit/devcluster/host/addresses.ts";
import { Release } from "../../../../src/toolkit/doctor/release.ts";
import { diagnose } from "../../../../src/toolkit/doctor/report.ts";
import type { Plane } from "../../../cluster/kube/plane.ts";
import { startRealPlane } from "../../../cluster/kube/real-plane.ts";
import { send } from "../../../libraries/harness/index.ts";
import type { Pod } from "../../agent/harness.ts";
import { ADMISSION_MS, CONFIG, NAMESPACE, WEBHOOK_SECONDS, webhookRegistration } from "../../harness/configuration.ts";
import { InProcessCluster, readObjects, type Replica } from "../../harness/in-process.ts";
import { eventually } from "../system.ts";
import { checkAlerts } from "./alerts.ts";
import { type Congestion, type Fault, FaultProxy } from "./proxy.ts";
import { releaseSource } from "../../../parts/release-source.ts";
import { importFrom } from "../../../support/last-release.ts";
import type { Version } from "../../../support/releases.ts";
import { scaled } from "../../../support/time-factor.ts";
import { eventually as poll } from "../../../support/poll.ts";

const OWN_CONFIG = {
  ...EMPTY_CONFIG,
  metadata: { name: CONFIG.name, namespace: NAMESPACE },
  spec: { dataplane: { configPublishInterval: "1s" } },
};

export const { config, libraries } = withBundledLibraries([], OWN_CONFIG);

export const watched = Object.values(config.spec.watchedResources!);

const examples = readObjects("examples/gateway/crds.yaml");
const routeCrd = JSON.stringify(examples.find(({ spec }) => spec.names.kind === "HTTPRoute"));
const crdOf = (kind: string, plural = `${kind.toLowerCase()}s`): object =>
  JSON.parse(
    routeCrd.replaceAll("httproutes", plural).replaceAll("httproute", kind.toLowerCase()).replaceAll("HTTPRoute", kind),
  );
export const gatewayCrds = [
  ...examples,
  ...["GRPCRoute", "TLSRoute", "TCPRoute", "ListenerSet"].map((kind) => crdOf(kind)),
  crdOf("BackendTLSPolicy", "backendtlspolicies"),
];

const SERVICES = { apiVersion: "v1", resource: "services", namespace: NAMESPACE };
const CRDS = { apiVersion: "apiextensions.k8s.io/v1", resource: "customresourcedefinitions" };
/** Shorter than the defaults, so that a case takes seconds. */
const LEASE_TIMES = { leaseDuration: "5s", renewDeadline: "4s", retryPeriod: "500ms" };
const CLIENT_OPTIONS = { requestTimeoutMs: 8_000, backoff: { baseMs: 100, capMs: 500, livedMs: 1_000 } };
/** The pause between two runs of promtool or the doctor, which would otherwise keep a core busy. */
const COSTLY_POLL_MS = 500;
const AGENT_METRICS_PORT = 5557;

export interface Controller {
  readonly proxy: FaultProxy;
  replica?: Replica;
}

export class Installation extends InProcessCluster {
  readonly pods: Pod[] = [];
  readonly controllers: Controller[] = [];
  #addresses!: AddressBlock;
  #podCount = 0;
  #serial = 0;
  #bundled = { config, libraries };
  readonly #version: Version | undefined;

  /** With a version, the controllers and libraries are those of that release. */
  constructor(version?: Version) {
    super();
    this.#version = version;
  }

  async start(objects: readonly object[]): Promise<void> {
    this.#addresses = await takeAddresses();
    await this.open(await this.startPlane(this.#addresses.api));
    await this.define(...gatewayCrds);
    if (this.#version !== undefined) {
      const modules = globSync("src/{,adapters/,engine/}{config,controller,kube}/index.ts", {
        cwd: await releaseSource(this.#version),
      });
      this.product = await importFrom(this.#version, ...modules);
      this.#bundled = this.product.withBundledLibraries([], OWN_CONFIG);
    }
    const untested = this.#bundled.libraries.map(({ object }) => ({
      ...object,
      spec: { ...object.spec, validationTests: undefined },
    }));
    await this.apply(...untested, this.#bundled.config, ...objects);
    while (this.controllers.length < 2) this.controllers.push({ proxy: await new FaultProxy(this.plane!).start() });
    await this.startControllers();
    this.pods.push(...(await Promise.all([this.#startServingPod(), this.#startServingPod()])));
    await this.recover();
  }

  protected startPlane(address: string): Promise<Plane> {
    return startRealPlane(address);
  }

  /** Starts those that do not run, without waiting until they are ready. */
  async startControllers(): Promise<void> {
    for (const controller of this.controllers) {
      controller.replica ??= await this.startReplica({
        kube: this.connect(controller.proxy.url, undefined, CLIENT_OPTIONS),
        identity: `controller-${this.#serial++}`,
        relativeBaseDir: true,
        leaseTimes: LEASE_TIMES,
        metricsHost: this.#addresses.api,
        metricsPort: 0,
        debugPort: 0,
        webhook: { certDir: this.webhookCertDir, host: this.#addresses.api, port: 0, timeoutMs: ADMISSION_MS },
      });
    }
  }

  leader(): Promise<Controller> {
    return eventually("a controller leads", () => this.controllers.find(({ replica }) => replica?.leads()));
  }

  /** The pod port of the Gateway's first listener. */
  async gatewayPort(): Promise<number> {
    const { spec } = await eventually("the Gateway has its Service", async () =>
      (await this.admin.list(SERVICES)).items.find(({ metadata }) => metadata.name.startsWith("gateway-")),
    );
    return spec.ports[0].targetPort;
  }

  async stop(controller: Controller): Promise<void> {
    await controller.replica?.close();
    delete controller.replica;
  }

  async failOver(): Promise<void> {
    await this.stop(await this.leader());
    await this.#registerWebhook(await this.leader());
  }

  /** The leader neither releases the Lease nor finishes a write. */
  async crashLeader(): Promise<void> {
    const leader = await this.leader();
    leader.proxy.cutOff();
    await this.stop(leader);
    await this.#registerWebhook(await this.leader());
  }

  /** Leaves no controller that knows the earlier objects. */
  async restart(): Promise<void> {
    await Promise.all(this.controllers.map((controller) => this.stop(controller)));
    await this.startControllers();
  }

  async fail(resource: string, fault: Fault): Promise<void> {
    for (const { proxy } of this.controllers) proxy.fail(resource, fault);
    await this.#triggerDiscovery();
  }

  congest(congestion: Congestion): void {
    for (const { proxy } of this.controllers) proxy.congestion = congestion;
  }

  /** The reloads of each pod so far. */
  countReloads(): Promise<number[]> {
    const count = async ({ address }: Pod): Promise<number> => {
      const metrics = await (await fetch(`http://${address}:${AGENT_METRICS_PORT}/metrics`)).text();
      return Number(/^haptic_agent_reloads_total\{result="loaded"\} (\d+)$/m.exec(metrics)![1]);
    };
    return Promise.all(this.pods.map(count));
  }

  /** Ends all faults, and waits until both controllers are ready and miss no input. */
  async recover(): Promise<void> {
    for (const { proxy } of this.controllers) proxy.heal();
    await this.#triggerDiscovery();
    await this.startControllers();
    for (const { replica } of this.controllers) {
      await eventually("the controller has recovered", () => {
        const faults = JSON.stringify(replica!.faults());
        if (!replica!.ready() || /WatchFailed|KindMissing|Paused|ConfigInvalid/.test(faults)) throw new Error(faults);
        return true;
      });
    }
    await this.#registerWebhook(await this.leader());
  }

  async setWebhook(isRegistered: boolean): Promise<void> {
    await this.#registerWebhook(await this.leader(), isRegistered ? {} : { rules: [] });
  }

  /** Resolves when the new pod serves. */
  async replacePod(): Promise<void> {
    const name = `haproxy-${this.#podCount - 2}`;
    this.pods.push(await this.#startServingPod());
    const old = this.pods.shift()!;
    await this.admin.delete({ apiVersion: "v1", resource: "pods", namespace: NAMESPACE }, name);
    await old.close();
  }

  async remove({ apiVersion, kind, metadata }): Promise<void> {
    await this.admin.delete(await this.targetOf(apiVersion, kind, metadata.namespace), metadata.name);
  }

  /** Repeats each write while the API server is away. */
  async applyRetrying(...objects: readonly object[]): Promise<void> {
    for (const object of objects) await eventually("the edit is stored", () => this.apply(object).then(() => true));
  }

  async removeRetrying(object: object): Promise<void> {
    await eventually("the object is deleted", () =>
      this.remove(object).then(
        () => true,
        (error) => error.status === 404,
      ),
    );
  }

  /** Waits until the leader's metrics fire exactly these of the alerts that match `pattern`. */
  async awaitAlerts(firing: string[], pattern = firing.join("|")): Promise<void> {
    const check = async () => {
      const { metricsPort } = (await this.leader()).replica!;
      const response = await fetch(`http://${this.#addresses.api}:${metricsPort}/metrics`);
      await checkAlerts(this.root, await response.text(), pattern, firing);
      return true;
    };
    await poll(`the alerts are [${firing.join()}]`, check, 60_000, COSTLY_POLL_MS);
  }

  async awaitFinding(code: string, object: RegExp): Promise<void> {
    const isReported = async () => {
      const { findings } = await diagnose(
        new Release({ kube: this.admin, namespace: NAMESPACE }, {}, AbortSignal.timeout(scaled(30_000))),
      );
      return findings.some((each) => each.severity === "error" && each.code === code && object.test(each.object));
    };
    await poll(`doctor reports ${code}`, isReported, 60_000, COSTLY_POLL_MS);
  }

  override async close(): Promise<void> {
    await Promise.all(this.controllers.map((controller) => this.stop(controller)));
    for (const { proxy } of this.controllers) proxy.close();
    await super.close();
    this.#addresses?.release();
  }

  async #startServingPod(): Promise<Pod> {
    const index = this.#podCount++;
    const pod = await this.startPod(`haproxy-${index}`, this.#addresses.pod(index % 4), {
      metricsPort: AGENT_METRICS_PORT,
    });
    await eventually("the new pod serves", () =>
      send(pod.address, {}).catch(() => {
        throw new Error(JSON.stringify(this.controllers.map(({ replica }) => replica?.faults())));
      }),
    );
    await this.setPodStatus(`haproxy-${index}`, { conditions: [{ type: "Ready", status: "True" }] });
    return pod;
  }

  async #registerWebhook({ replica }: Controller, overrides = {}): Promise<void> {
    const url = `https://${this.#addresses.api}:${replica!.webhookPort}/validate`;
    const settings = { timeoutSeconds: WEBHOOK_SECONDS, ...overrides };
    await this.apply(webhookRegistration(this.#bundled.config, url, this.identities.authority, settings));
  }

  /** Otherwise the controllers would read discovery only at their next poll. */
  async #triggerDiscovery(): Promise<void> {
    const metadata = { annotations: { serial: String(this.#serial++) } };
    await this.admin.mergePatch(CRDS, "haproxyroutepolicies.haproxy-haptic.org", { metadata });
  }
}
