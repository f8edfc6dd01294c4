/** Reads the objects of a release. The checks share them, so each is read once. */
import {
  API_VERSION,
  assemble,
  CONFIG_KIND,
  type HAProxyCfg,
  type HAProxyTemplateConfig,
  type HAProxyTemplateLibrary,
  type JsonMap,
  type ResolvedConfig,
} from "../../engine/config/index.ts";
import { UsageError } from "../../common/errors.ts";
import { trialOf } from "../../common/trial.ts";
import { ignoreNotFound, type KubeClient, type ResourceTarget } from "../../adapters/kube/index.ts";
import { CONFIG_LABEL, readPublishedCertificates } from "../../adapters/publish/index.ts";
import type { KubeObject } from "../../engine/stores/index.ts";
import { type Cluster, ifAllowed, resolveInCluster } from "../input/cluster.ts";
import { readFiles } from "../deployment/index.ts";
import { formatSelector } from "../../diagnosis/findings/index.ts";
import { isOnFailedNode, type Node } from "./nodes.ts";
import { controllerFlag, type Deployment, findContainer, isReady, type Pod, withoutTerminating } from "./workloads.ts";
import { settingsOf } from "../input/settings.ts";

export const INSTANCE_LABEL = "app.kubernetes.io/instance";

interface Selection {
  readonly configName: string | undefined;
  readonly releaseName: string | undefined;
}

function once<T>(read: () => Promise<T>): () => Promise<T> {
  let result: Promise<T> | undefined;
  return () => (result ??= read());
}

export class Release {
  readonly kube: KubeClient;
  readonly namespace: string;
  readonly signal: AbortSignal;
  readonly #selection: Selection;
  readonly #podsBySelector = new Map<string, Promise<Pod[]>>();

  constructor({ kube, namespace }: Cluster, selection: Selection, signal: AbortSignal) {
    this.kube = kube;
    this.namespace = namespace;
    this.signal = signal;
    this.#selection = selection;
  }

  /** A resource in the release's namespace. */
  target(apiVersion: string, resource: string): ResourceTarget {
    return { apiVersion, resource, namespace: this.namespace };
  }

  async get<T = KubeObject>(target: ResourceTarget, name: string): Promise<T | undefined> {
    return (await ignoreNotFound(this.kube.get(target, name, this.signal))) as T | undefined;
  }

  /** Lists objects by label. Returns none if the cluster does not serve the resource. */
  async list<T = KubeObject>(target: ResourceTarget, labels: Readonly<Record<string, string>> = {}): Promise<T[]> {
    const labelSelector = formatSelector(labels);
    const options = labelSelector === "" ? {} : { labelSelector };
    return ((await ignoreNotFound(this.kube.list(target, options, this.signal)))?.items ?? []) as T[];
  }

  readonly findConfig = once(async () => {
    const { configName, releaseName } = this.#selection;
    const all = await this.list<HAProxyTemplateConfig>(
      this.target(API_VERSION, "haproxytemplateconfigs"),
      releaseName === undefined ? {} : { [INSTANCE_LABEL]: releaseName },
    );
    const configs = all.filter(({ metadata }) => configName === undefined || metadata.name === configName);
    if (configs.length <= 1) return configs[0];
    throw new UsageError(
      `namespace ${this.namespace} has ${configs.length} ${CONFIG_KIND} objects`,
      `Select one with --crd-name: ${configs.map(({ metadata }) => metadata.name).join(", ")}.`,
    );
  });

  async config(): Promise<HAProxyTemplateConfig> {
    const config = await this.findConfig();
    if (config === undefined) throw new Error(`there is no ${CONFIG_KIND}`);
    return config;
  }

  readonly libraries = once(() =>
    this.list<HAProxyTemplateLibrary>(this.target(API_VERSION, "haproxytemplatelibraries")),
  );

  /** The configuration with its libraries, and the API versions that the cluster serves. */
  readonly resolved = once(async (): Promise<ResolvedConfig> => {
    const merged = assemble(await this.config(), await this.libraries());
    if (merged.state === "hold") throw new Error("the configuration's libraries are incomplete");
    return resolveInCluster(this.kube, merged, this.signal);
  });

  /** The `extraContext` of the configuration with its libraries. */
  async settings(): Promise<JsonMap> {
    return settingsOf((await this.resolved()).assembled.spec);
  }

  readonly published = once(async () => {
    const labels = { [CONFIG_LABEL]: (await this.config()).metadata.name };
    return (await this.list<HAProxyCfg>(this.target(API_VERSION, "haproxycfgs"), labels)).at(0);
  });

  readonly files = once(async () => {
    const { kube, namespace, signal } = this;
    return readFiles({ kube, namespace, configName: (await this.config()).metadata.name }, signal);
  });

  readonly servedCertificates = once(async () => {
    const published = await this.published();
    return published === undefined ? [] : readPublishedCertificates(this.kube, published, this.signal);
  });

  /** The Deployment that runs this configuration. It is found by its flags, so it need not come from the chart. */
  readonly findController = once(async () => {
    const { name } = (await this.config()).metadata;
    return (await this.list<Deployment>(this.target("apps/v1", "deployments"))).find(
      ({ spec: { template } }) =>
        findContainer(template.spec, "run") !== undefined &&
        (controllerFlag(template.spec, "--crd-name", "CRD_NAME") ?? "haproxy-config") === name,
    );
  });

  async controller(): Promise<Deployment> {
    const deployment = await this.findController();
    if (deployment !== undefined) return deployment;
    throw new Error(`no Deployment runs \`haptic run --crd-name=${(await this.config()).metadata.name}\``);
  }

  readonly allControllerPods = once(async () => this.allPods((await this.controller()).spec.selector.matchLabels));

  /** A trial pod runs another release, so it is left out. */
  readonly allHaproxyPods = once(async () => {
    const pods = await this.allPods((await this.resolved()).assembled.spec.podSelector?.matchLabels);
    return pods.filter((pod) => trialOf(pod) === undefined);
  });

  readonly controllerPods = once(async () => withoutTerminating(await this.allControllerPods()));

  readonly haproxyPods = once(async () => withoutTerminating(await this.allHaproxyPods()));

  /** Lists pods, including terminating ones, but not those that have finished, such as evicted ones. */
  async allPods(labels: Readonly<Record<string, string>> | undefined): Promise<Pod[]> {
    const selector = formatSelector(labels ?? {});
    const listed = this.#podsBySelector.get(selector) ?? this.list<Pod>(this.target("v1", "pods"), labels);
    this.#podsBySelector.set(selector, listed);
    return (await listed).filter(({ status }) => status?.phase !== "Failed" && status?.phase !== "Succeeded");
  }

  /** Undefined if the user may not list Nodes. The list can be large, so a healthy release does not read it. */
  readonly nodes = once(() => ifAllowed(this.list<Node>({ apiVersion: "v1", resource: "nodes" })));

  /** Leaves out the pods that the check `nodes` reports. If that check fails, it reports none. */
  async withoutFailedNodes(pods: readonly Pod[]): Promise<readonly Pod[]> {
    if (pods.every(isReady)) return pods;
    const nodes = await this.nodes().catch(() => []);
    return pods.filter((pod) => !isOnFailedNode(pod, nodes));
  }
}
