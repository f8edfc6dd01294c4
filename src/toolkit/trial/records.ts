/** Reads the installed release's summary and the history of trials, and writes a result to the cluster. */
import type { TrialResult } from "../../../machines/trial/trial.ts";
import { EventWriter, ignoreNotFound, type KubeClient, type ResourceTarget } from "../../adapters/kube/index.ts";
import { getPath } from "../../common/json.ts";
import { trialResultName } from "../../common/trial.ts";
import { API_VERSION, CONFIG_KIND } from "../../engine/config/index.ts";
import type { KubeObject } from "../../engine/stores/types.ts";
import type { History } from "./history.ts";
import type { ReleaseSummary } from "./plan.ts";

interface RecordsDeps {
  readonly kube: KubeClient;
  readonly namespace: string;
  readonly configName: string;
}

export class Records {
  readonly installed: ReleaseSummary;
  readonly #deps: RecordsDeps;
  readonly #configMaps: ResourceTarget;
  /** The summary's ConfigMap is part of the release, so an uninstall also removes what it owns. */
  readonly #ownerReferences: readonly object[];

  /** Undefined unless a release with trials is installed. */
  static async open(deps: RecordsDeps): Promise<Records | undefined> {
    const target = { apiVersion: "v1", resource: "configmaps", namespace: deps.namespace };
    const summary = await ignoreNotFound(deps.kube.get(target, `${deps.configName}-trial`));
    return summary && new Records(deps, target, summary);
  }

  private constructor(deps: RecordsDeps, configMaps: ResourceTarget, summary: KubeObject) {
    const { name, uid } = summary.metadata;
    this.installed = JSON.parse(String(getPath(summary, "data", "release"))) as ReleaseSummary;
    this.#deps = deps;
    this.#configMaps = configMaps;
    this.#ownerReferences = [{ apiVersion: "v1", kind: "ConfigMap", name, uid }];
  }

  async readHistory(): Promise<History> {
    const { kube, configName } = this.#deps;
    const stored = await ignoreNotFound(kube.get(this.#configMaps, trialResultName(configName)));
    return stored?.["data"] ?? {};
  }

  async writeHistory(data: History): Promise<void> {
    const { kube, configName } = this.#deps;
    const metadata = { name: trialResultName(configName), ownerReferences: this.#ownerReferences };
    await kube.apply(this.#configMaps, { apiVersion: "v1", kind: "ConfigMap", metadata, data }, { force: true });
  }

  async writeEvent({ result, message }: TrialResult, instance: string): Promise<void> {
    const { kube: client, namespace, configName: name } = this.#deps;
    const configs = { apiVersion: API_VERSION, resource: "haproxytemplateconfigs", namespace };
    const { uid = "" } = (await client.get(configs, name)).metadata;
    const writer = new EventWriter({ client, component: "haptic", instance, now: Date.now, random: Math.random });
    const outcome = await writer.write({
      subject: { apiVersion: API_VERSION, kind: CONFIG_KIND, namespace, name, uid },
      type: result === "Passed" || result === "Skipped" ? "Normal" : "Warning",
      reason: `Trial${result}`,
      message,
    });
    if (outcome.written === "failed") throw outcome.error;
  }

  /** Helm leaves the Job if either of them fails or is killed, and an uninstall would not remove it. */
  async adoptJob(name: string): Promise<void> {
    const { kube, namespace } = this.#deps;
    const jobs = { apiVersion: "batch/v1", resource: "jobs", namespace };
    await kube.mergePatch(jobs, name, { metadata: { ownerReferences: this.#ownerReferences } });
  }
}
