/**
 * Owns the resources of one `haptic dev` run: folder, addresses, certificates, API and pods. The state machine in
 * machines/dev/devCluster.ts decides when each starts and stops, and wiring.ts connects the two.
 */
import { randomUUID } from "node:crypto";
import { readdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { DevClusterError } from "../../common/errors.ts";
import { loadsLua, type LocatedHaproxy, locateHaproxy } from "../../adapters/haproxy/index.ts";
import { createKubeClient, directConnection, type KubeClient } from "../../adapters/kube/index.ts";
import { packagePath } from "../../common/package-path.ts";
import { parseYaml } from "../../engine/manifest/index.ts";
import { addBundledLibraries } from "./bundled-libraries.ts";
import { type AddressBlock, takeAddresses } from "./host/addresses.ts";
import { type ApiObject, type EmbeddedApi, startEmbeddedApi } from "./api/index.ts";
import { createAuthority, writeIdentity } from "../../adapters/pki/index.ts";
import { DevPod } from "./workloads/haproxy-pods.ts";
import { controllerNames, DevController } from "./workloads/controller-processes.ts";
import { acceptsConnections, forwardPorts, Relays } from "./host/port-forward.ts";
import { debugPort, trafficPorts } from "./host/ports.ts";
import { type ProcessSpec, ProcessSupervisor } from "./host/process-supervisor.ts";
import { displayName } from "./console/object-names.ts";
import { WebhookRegistration } from "./workloads/webhook-registration.ts";
import { createWorkingFolder } from "./host/working-folder.ts";
import { startSharedCache } from "./workloads/shared-cache.ts";
import { startSharedLimits } from "./workloads/shared-limits.ts";
import { startSignIn } from "./workloads/sign-in.ts";
import { type BrowserPorts, listSites } from "./console/browser-urls.ts";
import type { LocalMapping } from "./workloads/local-programs.ts";
import { Workloads } from "./workloads/stand-ins.ts";

export interface DevOptions {
  /** The folder of YAML files to apply and watch. */
  readonly manifests: string;
  /** `--library`: bundled libraries to load in addition to the default set. */
  readonly libraries?: readonly string[];
  readonly pods: number;
  /** WebSocket URL of a Stately Inspector relay. */
  readonly inspectorUrl?: string | undefined;
  readonly controllers: number;
  /** `--haproxy`: a path or a version. */
  readonly haproxy: string | undefined;
  /** Port of the Kubernetes API. */
  readonly apiPort: number;
  /** The port of HAProxy's HTTP frontend. A pod is ready when this port accepts connections. */
  readonly httpPort: number;
  /** `--listen`: an address that forwards to the first pod and the live pages. */
  readonly listen?: string | undefined;
  /** The pod's ports to forward in addition to HTTP and HTTPS. */
  readonly listenPorts?: readonly number[];
  /** `--local`: the Services whose traffic goes to programs on this machine. */
  readonly local?: readonly LocalMapping[];
  /** The time from the first process to live traffic, after which startup fails. */
  readonly startupTimeoutMs?: number | undefined;
  /** Keeps the working folder and its logs after shutdown. */
  readonly keep: boolean;
  /** Register the admission webhook. */
  readonly webhook: boolean;
  /** Name of the HAProxyTemplateConfig; needed when the manifests hold several. */
  readonly configName: string | undefined;
  readonly environment: Readonly<Record<string, string | undefined>>;
}

/** Receives the session's events, for console output. */
export interface DevListener {
  say(line: string): void;
  warn(object: string, message: string): void;
  /** A line of a container's output. */
  output(source: string, line: string): void;
  /** The last lines that `output` received from a source. */
  tail(source: string): readonly string[];
  /** The configuration or a library was written or deleted. `object` is `Kind namespace/name`. */
  configChanged(object: string): void;
}

const CONFIG_API = "haproxy-haptic.org/v1alpha1";
const NODE = "haptic-dev";
/** The time between SIGTERM and SIGKILL. */
const GRACE_MS = 5_000;

export class DevSession {
  readonly options: DevOptions;
  readonly #listener: DevListener;
  #folder: string | undefined;
  #supervisor: ProcessSupervisor | undefined;
  #addresses: AddressBlock | undefined;
  #haproxy: LocatedHaproxy | undefined;
  #api: EmbeddedApi | undefined;
  #apiStart: Promise<void> | undefined;
  #apiEnd: Promise<void> | undefined;
  #objectsCreated: Promise<void> | undefined;
  readonly #clearing = new AbortController();
  #stopForwarding: (() => void) | undefined;
  /** How long it took to download HAProxy. */
  downloadMs = 0;
  #client: KubeClient | undefined;
  #webhook: WebhookRegistration | undefined;
  #workloads: Workloads | undefined;
  #config: { readonly name: string; readonly namespace: string } | undefined;
  readonly controllers: readonly DevController[];
  readonly pods: DevPod[] = [];
  /** Each object's generation, labels and annotations, by UID. */
  readonly #generations = new Map<string, number | undefined>();

  constructor(options: DevOptions, listener: DevListener) {
    this.options = options;
    this.#listener = listener;
    this.controllers = controllerNames(options.controllers).map(
      (name, index) =>
        new DevController(name, index, () => ({
          supervisor: this.#required(this.#supervisor),
          folder: this.folder,
          kubeconfig: this.kubeconfigPath,
          haproxy: this.haproxy.path,
          host: this.#required(this.#addresses).api,
          config: this.config,
          webhook: this.#webhook,
          // Only the first controller reports to the Stately Inspector, because XState actor IDs are unique only within
          // a process.
          inspectorUrl: index === 0 ? options.inspectorUrl : undefined,
          onLine: (source, line) => this.#listener.output(source, line),
        })),
    );
  }

  get haproxy(): LocatedHaproxy {
    return this.#required(this.#haproxy);
  }
  get folder(): string {
    return this.#required(this.#folder);
  }
  get api(): EmbeddedApi {
    return this.#required(this.#api);
  }
  get client(): KubeClient {
    return this.#required(this.#client);
  }
  get workloads(): Workloads {
    return this.#required(this.#workloads);
  }
  get kubeconfigPath(): string {
    return join(this.folder, "kubeconfig");
  }
  /** The configuration that the controller serves. */
  get config(): { readonly name: string; readonly namespace: string } {
    return this.#required(this.#config);
  }

  /** Creates the working folder and allocates the addresses. */
  async prepare(): Promise<void> {
    this.#folder = createWorkingFolder();
    this.#supervisor = new ProcessSupervisor(this.#folder, this.options.keep);
    this.#addresses = await takeAddresses();
  }

  startApi(): Promise<void> {
    this.#apiStart = this.#openApi();
    return this.#apiStart;
  }

  async #openApi(): Promise<void> {
    const { api: host } = this.#required(this.#addresses);
    const api = await startEmbeddedApi({
      host,
      port: this.options.apiPort,
      log: (text) => this.#listener.say(text),
    });
    this.#api = api;
    api.onChange((resource, object, deleted) => this.#reportConfigChange(resource, object, deleted));
    writeFileSync(this.kubeconfigPath, api.kubeconfig, { mode: 0o600 });
    this.#client = createKubeClient(directConnection({ server: api.url, origin: "haptic dev" }), {
      userAgent: "haptic-dev",
    });
    this.#workloads = new Workloads({
      api,
      local: this.options.local ?? [],
      warn: (object, message) => this.#listener.warn(object, message),
      addresses: this.#required(this.#addresses),
      node: NODE,
      now: () => new Date(),
    });
  }

  /** Closes the API, even if it is still starting. clear() waits for this. */
  closeApi(): Promise<void> {
    const close = async (): Promise<void> => {
      await this.#apiStart?.catch(() => undefined);
      await this.#workloads?.close();
      await this.#client?.close();
      await this.#api?.close();
    };
    this.#apiEnd = close();
    return this.#apiEnd;
  }

  /** Applies the CRDs and manifests, provides HAProxy, writes the TLS identities and creates the Pod objects. */
  createObjects(): Promise<void> {
    this.#objectsCreated = this.#createObjects();
    return this.#objectsCreated;
  }

  async #createObjects(): Promise<void> {
    const { objects } = this.api;
    const folder = packagePath("crds");
    for (const file of readdirSync(folder).filter((name) => /\.ya?ml$/.test(name))) {
      for (const document of parseYaml(readFileSync(join(folder, file), "utf8"))) {
        objects.apply(document as object);
      }
    }
    // A CRD's resource is served one event loop turn after the CRD is stored.
    await new Promise((done) => setImmediate(done));
    const { manifests, libraries = [], pods } = this.options;
    const podAddresses = Array.from({ length: pods }, (_, index) => this.#required(this.#addresses).pod(index));
    await this.api.follow(manifests, addBundledLibraries(libraries, podAddresses));
    const config = this.#chooseConfig();
    const { name, namespace = "default" } = config.metadata;
    this.#config = { name, namespace };
    const { podSelector } = config["spec"] as { podSelector?: { matchLabels?: Record<string, string> } };
    await this.#provideHaproxy(config);
    await this.#forwardPorts();
    await this.#writeIdentities(namespace);
    const { version, path } = this.haproxy;
    const cacheToken = randomUUID();
    for (let index = 0; index < this.options.pods; index++) {
      const pod = new DevPod(
        {
          name: `haproxy-${index + 1}`,
          namespace,
          labels: podSelector?.matchLabels ?? {},
          address: this.#required(this.#addresses).pod(index),
          folder: join(this.folder, `haproxy-${index + 1}`),
          haproxy: path,
          haproxyVersion: version,
          tlsFolder: join(this.folder, "agent-tls"),
          controllerName: `haptic-controller-tls.${namespace}.svc`,
          httpPort: this.options.httpPort,
          environment: { HAPTIC_CACHE_TOKEN: cacheToken },
        },
        {
          supervisor: this.#required(this.#supervisor),
          client: this.client,
          node: NODE,
          now: () => new Date(),
          onLine: (source, container, line) => this.#listener.output(`${source}/${container}`, line),
        },
      );
      await pod.createObject();
      this.pods.push(pod);
    }
    const services = {
      folder: this.folder,
      address: this.#required(this.#addresses).api,
      environment: this.options.environment,
      say: (line: string) => this.#listener.say(line),
      start: (source: string, spec: Omit<ProcessSpec, "onLine">) => this.#startService(source, spec),
    };
    const store = startSharedLimits(config["spec"] as object, { ...services, pods: this.pods });
    startSignIn(config["spec"] as object, { ...services, store, pods: this.pods });
    startSharedCache(config["spec"] as object, {
      ...services,
      originAddress: this.#required(this.#addresses).pod(0),
      token: cacheToken,
      apply: (object) => void objects.apply(object),
    });
  }

  async #provideHaproxy(config: ApiObject): Promise<void> {
    const libraries = this.api.objects.list(CONFIG_API, "HAProxyTemplateLibrary");
    const started = performance.now();
    this.#haproxy = await locateHaproxy({
      wanted: this.options.haproxy,
      needsLua: loadsLua([config, ...libraries].map((object) => object["spec"])),
      environment: this.options.environment,
      signal: this.#clearing.signal,
      say: (line) => this.#listener.say(line),
    });
    if (this.#haproxy.source === "installed") this.downloadMs = performance.now() - started;
  }

  async #forwardPorts(): Promise<void> {
    const { listen, httpPort, listenPorts = [] } = this.options;
    if (listen === undefined) return;
    const addresses = this.#required(this.#addresses);
    this.#stopForwarding = await forwardPorts(listen, [
      ...trafficPorts(httpPort, listenPorts).map((port) => ({ host: addresses.pod(0), port })),
      ...this.controllers.map((_, index) => ({ host: addresses.api, port: debugPort(index) })),
    ]);
  }

  /**
   * Forwards the first pod's HTTP and HTTPS ports on 127.0.0.1, where browsers look for `*.localhost`. A free port
   * replaces one that is in use or is meant for a local program. Call it when HAProxy has bound its own ports.
   */
  async forwardLocalhost(): Promise<BrowserPorts> {
    const { httpPort, local = [] } = this.options;
    const relays = new Relays();
    this.#stopForwarding = () => relays.close();
    const host = this.#required(this.#addresses).pod(0);
    const wanted = new Set(trafficPorts(httpPort, []));
    for (const { port } of listSites(this.api, httpPort)) {
      if (!wanted.has(port) && (await acceptsConnections({ host, port }))) wanted.add(port);
    }
    const ports = new Map<number, number>();
    for (const port of wanted) {
      const forward = (from: number): Promise<number> => relays.forward("127.0.0.1", from, { host, port });
      ports.set(port, await forward(local.some((mapping) => mapping.port === port) ? 0 : port).catch(() => forward(0)));
    }
    if (this.#clearing.signal.aborted) relays.close();
    return ports;
  }

  /** Starts an optional process, which is not restarted. clear() stops it. */
  #startService(source: string, spec: Omit<ProcessSpec, "onLine">): void {
    const { ended } = this.#required(this.#supervisor).start({
      ...spec,
      onLine: (line) => this.#listener.output(source, line),
    });
    void ended.then((exitReason) => {
      if (this.#clearing.signal.aborted) return;
      const lastLines = this.#listener
        .tail(source)
        .slice(-10)
        .map((line) => `  ${line}`);
      this.#listener.say(
        [`${source} ended with ${exitReason}. Restart haptic dev to run it again.`, ...lastLines].join("\n"),
      );
    });
  }

  pod(name: string): DevPod {
    return this.#required(this.pods.find(({ spec }) => spec.name === name));
  }

  /** Stops the remaining processes and removes the working folder, unless `keep` is set. */
  async clear(): Promise<void> {
    this.#clearing.abort();
    await this.#apiEnd;
    // createObjects writes into the folder, and would recreate it if it were still running.
    await this.#objectsCreated?.catch(() => undefined);
    this.#stopForwarding?.();
    await this.#supervisor?.clear(GRACE_MS);
    this.#addresses?.release();
  }

  /** A write of the status keeps the generation, and is not reported. */
  #reportConfigChange(resource: string, object: ApiObject, deleted: boolean): void {
    const { uid = "", generation } = object.metadata;
    if (!resource.startsWith("haproxytemplate") || (!deleted && this.#generations.get(uid) === generation)) return;
    this.#generations.set(uid, generation);
    this.#listener.configChanged(`${displayName(object)}${deleted ? " (deleted)" : ""}`);
  }

  #chooseConfig(): ApiObject {
    const all = this.api.objects.list(CONFIG_API, "HAProxyTemplateConfig");
    const { configName, manifests } = this.options;
    const chosen = configName === undefined ? all : all.filter(({ metadata }) => metadata.name === configName);
    if (chosen.length === 1) return chosen[0]!;
    if (all.length === 0) {
      throw new DevClusterError(
        `${manifests} contains no valid HAProxyTemplateConfig`,
        "fix any errors above, or start from a copy of examples/minimal",
      );
    }
    const names = all.map(({ metadata }) => `${metadata.namespace}/${metadata.name}`).join(", ");
    throw chosen.length === 0
      ? new DevClusterError(
          `${manifests} contains no HAProxyTemplateConfig ${configName}`,
          `set --crd-name to one of: ${names}`,
        )
      : new DevClusterError(
          `${manifests} contains ${all.length} HAProxyTemplateConfigs (${names})`,
          configName === undefined ? "select one with --crd-name" : "keep only one with that name",
        );
  }

  async #writeIdentities(namespace: string): Promise<void> {
    const authority = await createAuthority("haptic-dev", new Date());
    const agent = await authority.issue([`haptic-agent.${namespace}.svc`], "server");
    const controller = await authority.issue([`haptic-controller-tls.${namespace}.svc`], "client");
    writeIdentity(join(this.folder, "agent-tls"), agent, authority);
    writeIdentity(join(this.folder, "controller-tls"), controller, authority);
    if (!this.options.webhook) return;
    const webhook = await authority.issue([this.#required(this.#addresses).api], "server");
    writeIdentity(join(this.folder, "webhook-tls"), webhook, authority);
    this.#webhook = new WebhookRegistration(this.api, this.config, authority.certificate);
  }

  #required<T>(part: T | undefined): T {
    if (part === undefined) throw new DevClusterError("the dev cluster is not running");
    return part;
  }
}
