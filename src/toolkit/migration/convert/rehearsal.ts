/** Follows the steps on a model of the whole cluster, and finds what they change besides the converted hosts. */
import { type Comparison, type ComparisonOptions, compareVersions, type RouteChange } from "../../comparison/index.ts";
import { nameOf } from "../../../diagnosis/explain/index.ts";
import { listCertificates } from "../../input/model/references.ts";
import type { KubeObject } from "../../../engine/stores/index.ts";
import { allHostsOf, type Candidate, type Output } from "./converter.ts";
import { isRoute } from "./existing.ts";
import { covers, intersects } from "./gateway.ts";
import type { Installation } from "./installation.ts";
import { HAND_OVER, type IngressState, type Move, planConsents, planMove } from "./move/hosts.ts";
import { referenceId } from "./objects.ts";

export interface RehearsalOptions extends Omit<ComparisonOptions, "examines"> {
  readonly installation: Installation;
}

const describePorts = ({ listeners }: RouteChange): string =>
  listeners.map(({ scheme, port }) => `${scheme === "http" ? "plain HTTP" : "HTTPS"} on port ${port}`).join(" and ");

function describeChange({ route, settings: [setting], requests: [request] }: RouteChange): string {
  return request === undefined
    ? `${route}: ${setting!.setting} ${setting!.change}`
    : `${request.request}: ${request.field}: ${request.before || "none"} -> ${request.after || "none"}`;
}

/** The items that pass the first test which any of them passes. */
const firstMatches = <T>(items: readonly T[], ...tests: ((item: T) => boolean)[]): T[] | undefined =>
  tests.map((test) => items.filter(test)).find((found) => found.length > 0);

/** Returns why new objects must not make this change, or undefined if it only gives a route another listener. */
function findObjection(change: RouteChange, { unverified }: Comparison, wasServed: boolean): string | undefined {
  const { route, before, after, settings, protection } = change;
  if (wasServed) {
    return `Its objects would change ${before}: ${describeChange(change)}. Give that host a listener of its own first, or use another --gateway.`;
  }
  const access = `${after} would also serve ${route} over ${describePorts(change)}`;
  const fix = "Give that route's parentRefs a sectionName, or use another --gateway.";
  const guards = settings.filter((each) => each.protection !== "kept").map(({ setting }) => setting);
  if (protection !== "kept") {
    return `${access}, without its ${[...new Set(guards)].join(" and ") || "access checks"}. ${fix}`;
  }
  const gap = unverified.find(({ object, cause }) => object === after && (cause === "closed" || cause === "bypass"));
  return gap && [`${access}, and may lack an access check there.`, gap.detail ?? [], fix].flat().join(" ");
}

/** The candidates that most likely cause a change. If it is not them, the next comparison finds it again. */
function findCauses({ host, listeners, after }: RouteChange, { byCandidate, gateway }: Output): Candidate[] {
  const added = [...byCandidate.keys()].filter(({ existingRoutes }) => existingRoutes.length === 0);
  const hasRoute = (each: Candidate): boolean => byCandidate.get(each)!.some((object) => nameOf(object) === after);
  const isOnListener = (own: string): boolean =>
    listeners.some(({ scheme }) => gateway.sharesNewListener(scheme.toUpperCase(), host, own));
  const sharesListener = (each: Candidate): boolean => allHostsOf(each).some(isOnListener);
  // A listener may now allow their namespace, and with it a route that it used to reject.
  const sharesNamespace = ({ ingress }: Candidate): boolean =>
    after?.includes(` ${ingress.metadata.namespace}/`) === true;
  return firstMatches(added, hasRoute, sharesListener, sharesNamespace) ?? added;
}

/** Compares the cluster with and without the objects. Returns notes, or undefined if it has rejected candidates. */
export async function rehearseCreation(output: Output, options: RehearsalOptions): Promise<string[] | undefined> {
  const { installation } = options;
  const { existing, target } = installation;
  if (output.objects.length === 0 || (existing.routes.length === 0 && !target.isShared)) return [];
  const before = await installation.renderCluster([]);
  const known = new Set<string | undefined>(before.objects.map(nameOf));
  const comparison = await compareVersions(before, await installation.renderCluster(output.objects), {
    ...options,
    examines: ({ object }) => known.has(object),
  });
  const converted = new Set(output.byCandidate.keys().flatMap(allHostsOf));
  const notes = new Set<string>();
  let isAccepted = true;
  for (const change of comparison.changes) {
    const wasServed = known.has(change.before);
    // A host's own route is meant to take it from the routes for wildcards.
    const isConverted = converted.has(change.host) && !/^(\*|$)/.test(change.host);
    if (!known.has(change.after) && (isConverted || !wasServed)) continue;
    const objection = findObjection(change, comparison, wasServed && !isConverted);
    if (objection === undefined) {
      notes.add(`${change.after} will also serve ${change.host || "every host"} over ${describePorts(change)}.`);
      continue;
    }
    isAccepted = false;
    for (const { reasons } of findCauses(change, output)) if (reasons.length === 0) reasons.push(objection);
  }
  return isAccepted ? [...notes] : undefined;
}

/** The deleted Ingress that most likely provided what a remaining host has lost. */
function findProvider({ host, before, settings }: RouteChange, deleted: readonly KubeObject[]): KubeObject | undefined {
  const certificate = settings.find(({ kind }) => kind === "certificate");
  const secrets = certificate?.fields.find(({ name }) => name === "Secret");
  const hasSecret = (ingress: KubeObject): boolean =>
    listCertificates([ingress]).some((each) => secrets?.before.split(", ").includes(referenceId(each)));
  const listsHost = (ingress: KubeObject): boolean =>
    listCertificates([ingress]).some(({ hosts }) => hosts.some((name) => covers(name, host)));
  const hasBoth = (ingress: KubeObject): boolean => hasSecret(ingress) && listsHost(ingress);
  return firstMatches(deleted, (each) => nameOf(each) === before, hasBoth, hasSecret, listsHost)?.[0];
}

/** What the hand-over and the deletions change for the hosts that stay, and how the moved ones differ from their routes. */
async function listSideEffects(
  { hosts, deleted }: Move,
  states: readonly IngressState[],
  objects: readonly KubeObject[],
  options: RehearsalOptions,
): Promise<Record<"staying" | "moved", readonly RouteChange[]>> {
  const { installation } = options;
  const { existing, target } = installation;
  const hasOthers = deleted.length < states.length || (target.isShared && existing.objects.some(isRoute));
  if (hosts.length === 0 || !hasOthers) return { staying: [], moved: [] };
  const routes = [...objects.filter(isRoute), ...existing.routesFor(hosts)];
  const annotated = [...(target.isShared ? planConsents(hosts, states, routes) : [])].map(([object, value]) => ({
    ...object,
    metadata: { ...object.metadata, annotations: { ...object.metadata.annotations, [HAND_OVER]: value } },
  }));
  const final = await installation.renderCluster([...objects, ...annotated], deleted);
  const moving = new Set(hosts);
  const own = new Set(routes.map(nameOf));
  const { changes: staying } = await compareVersions(await installation.renderCluster(objects), final, {
    ...options,
    examines: ({ host, listener }) => !moving.has(host) && listener.gateway === undefined,
  });
  if (!target.isShared || staying.length > 0) return { staying, moved: [] };
  // The routes were compared with the Ingresses in isolation. On the shared address, other objects can claim their hosts.
  const { changes: moved } = await compareVersions(await installation.renderInstead(objects), final, {
    ...options,
    examines: ({ host, object }) => moving.has(host) && own.has(object),
  });
  return { staying, moved };
}

/** Leaves Ingresses and hosts out of the move until it has no side effect. */
export async function rehearseMove(
  states: readonly IngressState[],
  objects: readonly KubeObject[],
  options: RehearsalOptions,
): Promise<Move> {
  const kept = new Map<KubeObject, string>();
  const held = new Map<string, string>();
  for (;;) {
    const move = planMove(states, kept, held);
    const { staying, moved } = await listSideEffects(move, states, objects, options);
    if (staying.length + moved.length === 0) return move;
    for (const change of [...staying, ...moved]) {
      const provider = staying.includes(change) ? findProvider(change, move.deleted) : undefined;
      if (provider !== undefined) {
        kept.set(provider, describeChange(change));
        continue;
      }
      const causes = firstMatches(
        move.hosts,
        (host) => host === change.host,
        (host) => intersects(host, change.host),
      );
      for (const host of causes ?? move.hosts) held.set(host, describeChange(change));
    }
  }
}
