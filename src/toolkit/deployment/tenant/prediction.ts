/** The input of a render for someone who may read only their own namespace, and what that render cannot know. */
import { ConfigError } from "../../../common/errors.ts";
import type { Assembled } from "../../../engine/config/index.ts";
import type { KubeObject, StoreSet } from "../../../engine/stores/index.ts";
import type { ClientExplanation } from "../../../diagnosis/client/index.ts";
import type { Basis } from "../../../diagnosis/explain/basis.ts";
import { type Finding, fromWarning } from "../../../diagnosis/findings/index.ts";
import { type Cluster, resolveInCluster } from "../../input/cluster.ts";
import { findUnserved, type Unserved } from "../../input/model/classes.ts";
import { describeModel } from "../../input/model/cluster-model.ts";
import { describeUnserved } from "../../input/model/notes.ts";
import { keyOf, pluralOf } from "../../input/model/references.ts";
import { allWatches, fillStores } from "../../input/resources.ts";
import { assumeUnreadable } from "./assumed-objects.ts";
import { describeUnreadLists, listClientListSources, type ListSource } from "./client-lists.ts";
import { type HiddenKind, isRouteKind, readObjects } from "./readable-objects.ts";
import { readReports } from "./reports.ts";

/** The release's configuration, or what stands in for it. */
export interface Platform {
  readonly merged: Assembled;
  /** Completes "with …". */
  readonly description: string;
  /** The chart's other objects, such as its IngressClass. */
  readonly objects: readonly KubeObject[];
  /** Each line completes "assuming …". */
  readonly assumptions: readonly string[];
  /** The default configuration stands in for an unknown one. */
  readonly isGuessed?: boolean;
}

export interface Prediction {
  readonly namespace: string;
  readonly basis: Basis;
  /** What was assumed and what was left out, as lines to print. */
  readonly notes: readonly string[];
  readonly notChecked: readonly string[];
  readonly hidden: readonly HiddenKind[];
  /** The downloads of client lists, and their ConfigMaps that the user may not read. */
  readonly unreadLists: readonly ListSource[];
  readonly isConfigGuessed: boolean;
  /** The namespace's objects, without those of other controllers. */
  readonly objects: readonly KubeObject[];
  /** Those that the render leaves out, although the release may serve them. */
  readonly undecided: readonly Unserved[];
  /** The problems that the controller has reported on `objects`. */
  readonly reported: readonly Finding[];
}

/** The user may list no kind of route in the namespace. */
export class NoAccessError extends ConfigError {
  constructor(namespace: string) {
    super(
      `you may list neither routes nor a HAPTIC configuration in namespace ${namespace}`,
      [],
      "Select the namespace of your routes with --namespace.",
    );
  }
}

const describeScope = (namespace: string | undefined): string => (namespace === undefined ? "" : ` in ${namespace}`);

function describeHidden(hidden: readonly HiddenKind[]): string[] {
  return [...Map.groupBy(hidden, ({ namespace }) => namespace)].map(([namespace, same]) => {
    const kinds = same.map(({ kind }) => pluralOf(kind)).join(", ");
    return `${kinds}${describeScope(namespace)}: you may not read them.`;
  });
}

/** `assembled` has the API versions that the cluster serves. Throws NoAccessError. */
export async function readTenant(
  cluster: Cluster,
  platform: Platform,
  now: number,
  signal: AbortSignal,
): Promise<{ assembled: Assembled; stores: StoreSet; prediction: Prediction }> {
  const { namespace } = cluster;
  const config = await resolveInCluster(cluster.kube, platform.merged, signal);
  const { spec } = config.assembled;
  const readable = await readObjects(cluster, config, signal);
  const isListed = (kind: string): boolean => readable.isKnown(kind, { namespace, name: "*" });
  const mayListRoutes = config.served.values().some(({ kind }) => isRouteKind(kind) && isListed(kind));
  if (!mayListRoutes) throw new NoAccessError(namespace);

  const assumed = await assumeUnreadable(readable, spec, platform.objects, new Date(now));
  const all = [...readable.objects, ...assumed.objects];
  const isOwn = ({ metadata }: KubeObject): boolean => metadata.namespace === namespace;
  const isUsed = (object: KubeObject): boolean => !isOwn(object) || !isRouteKind(object.kind);
  const { stores, notes } = fillStores({ watches: allWatches(spec), objects: all, namespace, isUsed });

  const unserved = findUnserved(all, spec).filter(({ object }) => isOwn(object));
  const foreign = unserved.filter(({ isCertain }) => isCertain);
  const objects = readable.objects.filter((each) => isOwn(each) && !foreign.some(({ object }) => object === each));
  const undecided = unserved.flatMap(({ object, missing }) => {
    if (missing === undefined || readable.isKnown(missing.kind, missing)) return [];
    return { object, isCertain: false, reason: `you may not read the ${keyOf(missing.kind, missing)}` };
  });
  const reports = await readReports(cluster, objects, now, signal);
  const { hidden } = readable;
  const unread = [...hidden, ...(reports.hasEvents ? [] : [{ kind: "Event", namespace }])];
  const description = `a prediction from the objects that you may read in namespace ${namespace}, with ${platform.description}`;
  const prediction: Prediction = {
    namespace,
    basis: { source: "prediction", description },
    notes: describeModel({
      assumed: [...platform.assumptions, ...assumed.assumptions],
      unused: [...notes, ...describeUnserved([...foreign, ...undecided])],
    }),
    notChecked: ["Routes of other namespaces, which can take the same host or path.", ...describeHidden(unread)],
    hidden,
    unreadLists: listClientListSources(spec).filter(
      ({ configMap }) => configMap === undefined || !readable.isKnown("ConfigMap", configMap),
    ),
    isConfigGuessed: platform.isGuessed ?? false,
    objects,
    undecided,
    reported: reports.findings,
  };
  return { assembled: config.assembled, stores, prediction };
}

/** Reasons whose message does not name the kind that decides. A Namespace's labels select it for a listener. */
const DECIDING_KINDS: Readonly<Record<string, string>> = {
  NotAllowedByListeners: "Namespace",
  RefNotPermitted: "ReferenceGrant",
};

const NAMES_CONFIGURATION = /librar(y|ies)|extraContext/i;

/**
 * To the render, an object that the user may not read is missing. Returns why a predicted problem may therefore not be
 * real, or undefined if it concerns neither such a kind nor a guessed configuration.
 */
export function findDoubt(
  { namespace: own, hidden, isConfigGuessed }: Prediction,
  { code, cause }: Pick<Finding, "code" | "cause">,
): string | undefined {
  if (isConfigGuessed && NAMES_CONFIGURATION.test(cause)) return "the platform's configuration is unknown";
  const namespaces = new Set([undefined, own, ...(cause.match(/[-a-z\d]+(?=\/)/g) ?? [])]);
  const words = new Set([DECIDING_KINDS[code], ...cause.split(/\W+/)]);
  const concerned = hidden.find(({ kind, namespace }) => words.has(kind) && namespaces.has(namespace));
  return concerned && `you may not read ${pluralOf(concerned.kind)}${describeScope(concerned.namespace)}`;
}

/** Marks a doubtful cause, and adds what the controller has reported on the objects that the request concerns. */
export function withPrediction(explanation: ClientExplanation, prediction: Prediction): ClientExplanation {
  const { cause, rule, lostRules, backend, listener, findings, events } = explanation;
  const ofRule = events.filter(({ object }) => object === rule?.object).map(fromWarning);
  // A general cause leaves the details to the Events of the rule's object.
  const isGeneral = cause?.object === undefined && (explanation.status ?? 0) >= 500;
  const causes = cause === undefined ? [] : [...findings, ...(isGeneral ? ofRule : [])];
  const [doubt] = causes.flatMap((finding) => findDoubt(prediction, finding) ?? []);
  const concerned = new Set([rule?.object, backend?.source, listener.owner, ...lostRules.map(({ object }) => object)]);
  const isPredicted = ({ object, code }: Finding): boolean =>
    findings.some((each) => each.object === object && each.code === code) ||
    events.some((each) => each.object === object && each.reason === code);
  const reported = prediction.reported.filter((each) => concerned.has(each.object) && !isPredicted(each));
  return {
    ...explanation,
    conditions: [
      ...explanation.conditions,
      ...(doubt === undefined ? [] : [`The cause may not be real, because ${doubt}.`]),
      ...describeUnreadLists(prediction.unreadLists, explanation),
      ...(reported.length === 0 ? [] : ["The controller reports a problem that this prediction lacks. See Findings."]),
    ],
    findings: [...findings, ...reported],
  };
}
