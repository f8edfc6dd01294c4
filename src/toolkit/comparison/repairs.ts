/**
 * Decides whether repairing or deleting a route that was faulty in the old version is safe. Such a route had no
 * settings to compare, so its text decides: correcting a port is safe, but removing an invalid auth annotation is not.
 */
import { coversHost } from "../../diagnosis/route-table/index.ts";
import { isDeepStrictEqual } from "node:util";
import { declaredHosts, nameOf, type Warning } from "../../diagnosis/explain/index.ts";
import type { KubeObject } from "../../engine/stores/index.ts";
import { PodIndex } from "../input/model/pod-index.ts";
import { keyOf, listBackends, listParents, stringsAt, valuesAt } from "../input/model/references.ts";
import { mayHaveGuard } from "../input/unread/guard-signs.ts";
import { targetsRoutes } from "../input/unread/route-parts.ts";
import type { ObjectChanges } from "./object-changes.ts";
import type { Version } from "./types.ts";

const LISTENER_MISMATCH = /^(NotAllowedByListeners|NoMatchingParent|NoMatchingListenerHostname)$/;

const parentsOf = (route: KubeObject): string[] => listParents(route).map((parent) => keyOf(parent.kind, parent));

/** The route's annotations and spec, without the ports of its backends. */
function withoutPorts({ metadata, spec }: KubeObject): unknown {
  const omitPort = (key: string, value: unknown): unknown => {
    if (key === "port") return undefined;
    // As text, the parents keep their ports.
    return key === "parentRefs" ? JSON.stringify(value) : value;
  };
  return [metadata.annotations ?? {}, JSON.parse(JSON.stringify(spec ?? {}, omitPort))];
}

/** The route's annotations and spec, with only the names of its parents. */
function withoutListeners(route: KubeObject): unknown {
  return [route.metadata.annotations ?? {}, { ...(route.spec as object), parentRefs: parentsOf(route) }];
}

/** Such a listener may admit the route in the cluster, where its Namespace can have more labels. */
function selectsByLabels(parent: KubeObject, route: KubeObject): boolean {
  const [section] = stringsAt(route.spec, "parentRefs.sectionName");
  const isNamed = (listener: unknown): boolean =>
    section === undefined || stringsAt(listener, "name").includes(section);
  const listeners = valuesAt(parent.spec, "listeners").filter(isNamed);
  return listeners.some((listener) => stringsAt(listener, "allowedRoutes.namespaces.from").includes("Selector"));
}

function mayTarget({ metadata, spec }: KubeObject, target: KubeObject): boolean {
  if (metadata.namespace !== target.metadata.namespace) return false;
  return JSON.stringify(spec).includes(`"${target.metadata.name}"`) || valuesAt(spec, "targetSelectors").length > 0;
}

export class Repairs {
  readonly #before: Version;
  readonly #after: Version;
  readonly #objects: ObjectChanges;
  readonly #warnings: ReadonlyMap<Version, readonly Warning[]>;
  readonly #hasSharedChanges: boolean;
  readonly #services: PodIndex;
  readonly #policies: readonly KubeObject[];
  /** The results of `#hadNoGuard` by name, because one object can have thousands of closed rules. */
  readonly #unguarded = new Map<string, boolean>();

  constructor(
    before: Version,
    after: Version,
    objects: ObjectChanges,
    warnings: ReadonlyMap<Version, readonly Warning[]>,
    hasSharedChanges: boolean,
  ) {
    this.#before = before;
    this.#after = after;
    this.#objects = objects;
    this.#warnings = warnings;
    this.#hasSharedChanges = hasSharedChanges;
    this.#services = new PodIndex(before.objects, before.objects);
    this.#policies = before.objects.filter(({ spec }) => targetsRoutes(spec));
  }

  #inheritsSameGuards(route: KubeObject): boolean {
    return !this.#hasSharedChanges && !this.#objects.mayInheritOtherGuards(nameOf(route));
  }

  /** Whether the route shows no sign of a guard. The guards of its Gateways count if they may differ now. */
  #hadNoGuard(route: KubeObject): boolean {
    const edited = this.#objects.after.get(nameOf(route));
    const isKept = (parent: string): boolean =>
      edited === undefined || (parentsOf(edited).includes(parent) && !this.#objects.touches(parent));
    const parents = parentsOf(route).filter((parent) => !isKept(parent));
    const owners = [route, ...parents.flatMap((parent) => this.#objects.before.get(parent) ?? [])];
    if (this.#policies.some((policy) => owners.some((owner) => mayTarget(policy, owner)))) return false;
    const text = JSON.stringify(owners.map(({ metadata, spec }) => [metadata.annotations, spec]));
    if (mayHaveGuard(text, this.#before.extraContext)) return false;
    return edited === undefined || this.#inheritsSameGuards(route);
  }

  /** Whether the route named a port that its Service lacked, and differs in nothing but ports. */
  #hadWrongPort(route: KubeObject): boolean {
    const edited = this.#objects.after.get(nameOf(route));
    if (edited === undefined) return false;
    const backends = listBackends(route);
    if (!backends.some((each) => this.#services.lacksPort(`${each.namespace}/${each.name}`, each.port))) return false;
    return isDeepStrictEqual(withoutPorts(route), withoutPorts(edited)) && this.#inheritsSameGuards(route);
  }

  /** Whether only a conflict between listeners kept the old version from serving a route, whose guards are the same. */
  #hadListenerConflict(route: KubeObject): boolean {
    if (this.#objects.has(nameOf(route)) || !this.#inheritsSameGuards(route)) return false;
    const parents = parentsOf(route);
    const isConflict = ({ object, reason }: Warning): boolean =>
      parents.includes(object) && reason.endsWith("Conflict");
    const countConflicts = (version: Version): number => this.#warnings.get(version)!.filter(isConflict).length;
    return countConflicts(this.#before) > countConflicts(this.#after);
  }

  #wasRefusedByListener(route: KubeObject): boolean {
    const parents = parentsOf(route).map((parent) => this.#objects.before.get(parent));
    if (parents.some((parent) => parent === undefined || selectsByLabels(parent, route))) return false;
    const warnings = this.#warnings.get(this.#before)!;
    return warnings.some(({ object, reason }) => object === nameOf(route) && LISTENER_MISMATCH.test(reason));
  }

  /** Whether the change only picks another listener of the route's only parent. */
  #picksOtherListener(route: KubeObject): boolean {
    const edited = this.#objects.after.get(nameOf(route));
    const [parent, ...others] = parentsOf(route);
    if (edited === undefined || others.length > 0) return false;
    if (!this.#objects.has(nameOf(route)) || this.#objects.touches(parent!)) return false;
    return isDeepStrictEqual(withoutListeners(route), withoutListeners(edited)) && this.#inheritsSameGuards(route);
  }

  /** Another controller may serve a route that HAPTIC does not, and its requests would then go to the other route. */
  #sharesHost(route: KubeObject): boolean {
    const hostsOf = (each: KubeObject): string[] => (declaredHosts(each).length > 0 ? declaredHosts(each) : [""]);
    const others = this.#after.objects.filter((each) => listBackends(each).length > 0).flatMap(hostsOf);
    const overlaps = (own: string): boolean =>
      others.some((other) => coversHost(other, own, "any depth") || coversHost(own, other, "any depth"));
    return hostsOf(route).some(overlaps);
  }

  /** Whether the change is safe for an object with a closed rule, which answered only with errors. */
  isSafeAfterErrors(name: string, mayBypassOthers: boolean): boolean {
    const route = this.#objects.before.get(name);
    if (route === undefined) return false;
    if (!this.#unguarded.has(name)) this.#unguarded.set(name, this.#hadNoGuard(route));
    return this.#hadWrongPort(route) || (this.#unguarded.get(name)! && !mayBypassOthers);
  }

  /** Whether the change is safe for an object that had no rule. `isForeign`: its class or parent is not HAPTIC's. */
  isSafeAfterUnserved(route: KubeObject, isForeign: boolean): boolean {
    if (!isForeign && this.#hadListenerConflict(route)) return true;
    if (!isForeign && this.#wasRefusedByListener(route)) {
      return this.#picksOtherListener(route) || this.#hadNoGuard(route);
    }
    const isDeleted = !this.#objects.after.has(nameOf(route));
    return isDeleted && !route.kind.endsWith("Policy") && !this.#sharesHost(route) && this.#hadNoGuard(route);
  }
}
