/** Creates, inspects and deletes the trial pod. */
import { ignoreNotFound, type KubeClient, type ResourceTarget } from "../../adapters/kube/index.ts";
import { asList, getPath, isRecord } from "../../common/json.ts";
import { TRIAL_LABEL } from "../../common/trial.ts";
import type { KubeObject } from "../../engine/stores/types.ts";
import type { TrialPlan } from "./plan.ts";

export interface JobPod {
  readonly name: string;
  readonly uid: string;
}

/** The names of the Secrets that a pod cannot start without, wherever its spec names them. */
function listRequiredSecrets(value: unknown, key = ""): string[] {
  if (Array.isArray(value)) return value.flatMap((item) => listRequiredSecrets(item));
  if (!isRecord(value) || value["optional"] === true) return [];
  if (["secret", "secretRef", "secretKeyRef"].includes(key)) return [String(value["secretName"] ?? value["name"])];
  return Object.entries(value).flatMap(([name, child]) => listRequiredSecrets(child, name));
}

const listContainerStates = (pod: KubeObject): unknown[] =>
  ["initContainerStatuses", "containerStatuses"].flatMap((field) => asList(getPath(pod, "status", field)));

export const hasStopped = (pod: KubeObject): boolean =>
  ["Succeeded", "Failed"].includes(String(getPath(pod, "status", "phase")));

/** How HAProxy has ended by itself. Undefined while it runs, and if Kubernetes has deleted or evicted the pod. */
export function describeCrash(pod: KubeObject): string | undefined {
  if (pod.metadata["deletionTimestamp"] !== undefined || getPath(pod, "status", "reason") !== undefined) {
    return undefined;
  }
  const haproxy = listContainerStates(pod).find((each) => getPath(each, "name") === "haproxy");
  const ending = getPath(haproxy, "state", "terminated");
  if (!isRecord(ending) || ending["exitCode"] === 0) return undefined;
  return `HAProxy ended on the trial pod with exit code ${String(ending["exitCode"])} (${String(ending["reason"])}).`;
}

/** Kubernetes' own words for why the pod is not ready, such as a lack of nodes or ImagePullBackOff. */
export function describeWait(pod: KubeObject): string {
  const conditions = asList(getPath(pod, "status", "conditions")).map((each) => getPath(each, "message"));
  const containers = listContainerStates(pod).map((each) => getPath(each, "state", "waiting", "reason"));
  const causes = [...conditions, ...containers].filter((cause) => typeof cause === "string");
  return [...new Set(causes)].join("; ") || "it has not started";
}

export class TrialPod {
  readonly name: string;
  readonly #kube: KubeClient;
  readonly #target: ResourceTarget;
  readonly #template: TrialPlan["pod"];
  readonly #owner: JobPod;
  #creation: Promise<unknown> | undefined;

  constructor(kube: KubeClient, namespace: string, template: TrialPlan["pod"], owner: JobPod) {
    this.name = `${owner.name}-haproxy`;
    this.#kube = kube;
    this.#target = { apiVersion: "v1", resource: "pods", namespace };
    this.#template = template;
    this.#owner = owner;
  }

  async findMissingSecret(): Promise<string | undefined> {
    for (const name of new Set(listRequiredSecrets(this.#template.spec))) {
      const secret = await ignoreNotFound(this.#kube.get({ ...this.#target, resource: "secrets" }, name));
      if (secret === undefined) return name;
    }
    return undefined;
  }

  /** Only the first call creates it, and later ones repeat its outcome. */
  async create(): Promise<void> {
    const { metadata, spec } = this.#template;
    const labels = { ...metadata.labels, [TRIAL_LABEL]: this.name };
    // Kubernetes deletes it with the Job's pod. No workload adopts a pod that has a controller.
    const ownerReferences = [{ apiVersion: "v1", kind: "Pod", ...this.#owner, controller: true }];
    this.#creation ??= this.#kube.create(this.#target, {
      apiVersion: "v1",
      kind: "Pod",
      metadata: { ...metadata, name: this.name, labels, ownerReferences },
      spec,
    });
    await this.#creation;
  }

  /** Resolves with true once it has stopped, or if it never existed. */
  async remove(): Promise<boolean> {
    if (this.#creation === undefined) return true;
    // A request that has failed may still have created it.
    await Promise.allSettled([this.#creation]);
    const pod = await ignoreNotFound(this.#kube.get(this.#target, this.name));
    if (pod === undefined) return true;
    if (pod.metadata["deletionTimestamp"] === undefined) await this.#kube.delete(this.#target, this.name);
    return hasStopped(pod);
  }
}
