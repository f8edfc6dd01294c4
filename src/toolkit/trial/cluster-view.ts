/**
 * The cluster as a trial's controller sees it: the new configuration in place of the stored one, a Lease of its own in
 * memory, and no writes. It has the release's name, so it reads the quarantine and the hosts' owners as a new leader does.
 */
import { mergeMap } from "rxjs";
import type { KubeClient, ResourceTarget, WatchSignal } from "../../adapters/kube/types.ts";
import { KubeError } from "../../common/errors.ts";
import { CONFIG_KIND, type HAProxyTemplateConfig, LIBRARY_KIND } from "../../engine/config/index.ts";
import type { KubeObject } from "../../engine/stores/types.ts";
import type { TrialPlan } from "./plan.ts";

const KINDS: Readonly<Record<string, string>> = {
  haproxytemplateconfigs: CONFIG_KIND,
  haproxytemplatelibraries: LIBRARY_KIND,
};

/** The preflight Job has just run the validation tests, so they are left out. */
function adaptObject(object: KubeObject, snippets: TrialPlan["snippets"]): KubeObject {
  const { validationTests: _tests, ...spec } = (object as HAProxyTemplateConfig).spec;
  if (object.kind !== CONFIG_KIND) return { ...object, spec };
  const controller = { ...spec.controller, leaderElection: { enabled: false } };
  return { ...object, spec: { ...spec, controller, templateSnippets: { ...spec.templateSnippets, ...snippets } } };
}

/** Shows `objects` in place of the stored ones with their names. Other libraries stay as they are stored. */
function replaceObjects(signal: WatchSignal, objects: readonly KubeObject[]): WatchSignal[] {
  const isReplaced = ({ metadata }: KubeObject): boolean =>
    objects.some((each) => each.metadata.name === metadata.name);
  if (signal.type === "PAGE") return [{ ...signal, objects: signal.objects.filter((each) => !isReplaced(each)) }];
  if (signal.type === "SYNCED") return [{ type: "PAGE", objects }, signal];
  return "object" in signal && isReplaced(signal.object) ? [] : [signal];
}

const refuse = (): Promise<never> =>
  Promise.reject(new KubeError("HAPTIC_E_KUBE_FORBIDDEN", "a trial's controller writes nothing", { status: 403 }));

/** `release` has the new configuration and libraries. */
export function viewForTrial(
  kube: KubeClient,
  release: readonly KubeObject[],
  snippets: TrialPlan["snippets"],
): KubeClient {
  const adapted = release.map((object) => {
    const metadata = { ...object.metadata, uid: "trial", generation: 1 };
    return adaptObject({ ...object, metadata }, snippets);
  });
  let lease: KubeObject | undefined;
  const writeLease = async ({ resource }: ResourceTarget, object: KubeObject): Promise<KubeObject> => {
    if (resource !== "leases") return refuse();
    const resourceVersion = String(Number(lease?.metadata.resourceVersion ?? 0) + 1);
    lease = { ...object, metadata: { ...object.metadata, resourceVersion } };
    return lease;
  };
  return {
    get: async (target, name, signal) => {
      if (target.resource !== "leases") return kube.get(target, name, signal);
      if (lease === undefined) throw new KubeError("HAPTIC_E_KUBE_NOT_FOUND", "there is no Lease", { status: 404 });
      return lease;
    },
    listWatch: (target, options) => {
      const objects = adapted.filter(({ kind }) => kind === KINDS[target.resource]);
      const stream = kube.listWatch(target, options);
      return objects.length === 0 ? stream : stream.pipe(mergeMap((signal) => replaceObjects(signal, objects)));
    },
    create: writeLease,
    replace: writeLease,
    mergePatch: refuse,
    apply: refuse,
    delete: refuse,
    podMetrics: refuse,
    forwardPort: refuse,
    list: (...args) => kube.list(...args),
    discover: (...args) => kube.discover(...args),
    resources: (...args) => kube.resources(...args),
    openApi: (...args) => kube.openApi(...args),
    serviceAccountKeys: (...args) => kube.serviceAccountKeys(...args),
    counters: kube.counters,
    close: () => kube.close(),
  };
}
