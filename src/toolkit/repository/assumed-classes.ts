/**
 * Where HAPTIC only stands in for another controller, the comparison cannot show what that controller does with the
 * parts that HAPTIC does not read. A change to such a part is unverified.
 */
import { isDeepStrictEqual } from "node:util";
import type { LoadedObject } from "../../engine/config/index.ts";
import type { KubeObject } from "../../engine/stores/index.ts";
import { selectorMatches } from "../../engine/schema/index.ts";
import { type Loaded, withObject } from "../input/loading.ts";
import { classOf, traefikClassOf } from "../input/model/classes.ts";
import { PodIndex } from "../input/model/pod-index.ts";
import { describeObject, listBackends, listParents, stringsAt, valuesAt } from "../input/model/references.ts";
import { allWatches, watchesKind } from "../input/resources.ts";
import { withoutHarmless } from "../input/unread/harmless-fields.ts";
import { isHarmlessKey } from "../input/unread/harmless-keys.ts";
import { listControllerObjects } from "../input/unread/other-controllers.ts";
import { targetsRoutes } from "../input/unread/route-parts.ts";
import { listPrefixes } from "../input/unread/unread.ts";
import type { Omission } from "./build/build.ts";
import { type Fields, listTexts, omit, recordAt, recordsAt } from "./build/fields.ts";
import { isRouting, listHosts } from "./environments.ts";
import { compareOmissions, type Gap } from "./gaps.ts";
import { subjectOf } from "./gitops/scope.ts";

const CLASS_ANNOTATION = "kubernetes.io/ingress.class";
const UNREAD = "HAPTIC does not read that, but the present controller may";

/** In a controller's ConfigMap, and the annotations that take the place of such a setting. */
const GLOBAL_GUARD = /source-range$|global-auth-url$/;
const OVERRIDE = /source-range$|\/auth-url$|enable-global-auth$/;

/** Traefik's further entry points are often private, and HAPTIC knows only the usual two. */
function listFurtherEntryPoints({ metadata, spec }: KubeObject): string[] {
  const annotation = listTexts(metadata.annotations?.["traefik.ingress.kubernetes.io/router.entrypoints"]).join();
  const names = [...stringsAt(spec, "entryPoints"), ...annotation.split(/[\s,]+/)];
  return names.filter((name) => !/^(|web|websecure)$/.test(name)).sort();
}

const isForeignAddress = ({ type = "IPAddress" }: Fields): boolean => type !== "IPAddress";

/** Removes what would make HAPTIC refuse a Gateway or skip an IngressRoute of one of the assumed `classes`. */
export function withoutForeignFields(source: LoadedObject, classes: ReadonlySet<string>): LoadedObject {
  const { object } = source;
  const spec = recordAt(object, "spec");
  if (classes.has(traefikClassOf(object) ?? "")) {
    const annotations = omit(object.metadata.annotations ?? {}, [CLASS_ANNOTATION]) as Record<string, string>;
    const metadata = { ...object.metadata, annotations };
    return withObject(source, { ...object, metadata, spec: omit(spec, ["ingressClassName"]) });
  }
  if (object.kind !== "Gateway" || !classes.has(classOf(object)?.name ?? "")) return source;
  const infrastructure = omit(recordAt(spec, "infrastructure"), ["parametersRef"]);
  const addresses = recordsAt(spec, "addresses").filter((each) => !isForeignAddress(each));
  return withObject(source, { ...object, spec: { ...spec, infrastructure, addresses } });
}

function targets({ spec, metadata }: KubeObject, route: KubeObject): boolean {
  const isForKind = ({ kind }: Fields): boolean => kind === route.kind;
  const named = ["targetRef", "targetRefs"].flatMap((field) => recordsAt(spec, field)).filter(isForKind);
  const selectors = recordsAt(spec, "targetSelectors").filter(isForKind);
  return (
    metadata.namespace === route.metadata.namespace &&
    (named.some(({ name }) => name === route.metadata.name) ||
      selectors.some((each) => selectorMatches(each, route.metadata.labels ?? {})))
  );
}

/** One version of an environment. */
class Version {
  readonly sources: readonly LoadedObject[];
  readonly routes: readonly LoadedObject[];
  readonly #objects: readonly KubeObject[];
  readonly #pods: PodIndex;
  readonly #prefixes: readonly string[];
  readonly #isRead: (object: KubeObject) => boolean;
  readonly #policies: readonly KubeObject[];
  readonly #ofController: ReadonlySet<KubeObject>;
  readonly #hasGlobalGuard: boolean;

  constructor(sources: readonly LoadedObject[], former: readonly LoadedObject[], loaded: Loaded) {
    const watches = allWatches(loaded.spec);
    this.#isRead = (object) => watches.some((watch) => watchesKind(watch, object, loaded.api));
    this.sources = sources;
    this.routes = sources.filter((each) => isRouting(each) && this.#isRead(each.object));
    this.#objects = sources.map(({ object }) => object);
    this.#pods = new PodIndex(
      this.#objects,
      former.map(({ object }) => object),
    );
    const readsTraefik = watches.some(({ target }) => target.resource === "ingressroutes");
    this.#prefixes = [...listPrefixes(loaded), ...(readsTraefik ? ["traefik.ingress.kubernetes.io/"] : [])];
    this.#policies = this.#objects.filter((each) => targetsRoutes(each.spec) && !this.#isRead(each));
    this.#ofController = listControllerObjects(this.#objects, this.#isRead);
    const settings = [...this.#ofController].flatMap((each) => Object.keys(recordAt(each, "data")));
    this.#hasGlobalGuard = settings.some((key) => GLOBAL_GUARD.test(key));
  }

  #selectUnread(keys: Fields | undefined, prefixes: readonly string[]): Fields {
    const isUnread = (key: string): boolean => !isHarmlessKey(key) && !prefixes.some((each) => key.startsWith(each));
    return Object.fromEntries(Object.entries(keys ?? {}).filter(([key]) => isUnread(key)));
  }

  /** All that the present controller may turn into a guard of the route. */
  guardsOf(route: KubeObject): Fields {
    const policies = this.#policies.filter((each) => targets(each, route));
    const isForOneRule = policies.some(({ spec }) => JSON.stringify(spec).includes('"sectionName"'));
    const overrides = Object.entries(route.metadata.annotations ?? {}).filter(([key]) => OVERRIDE.test(key));
    return {
      annotations: this.#selectUnread(route.metadata.annotations, this.#prefixes),
      class: traefikClassOf(route),
      "its entry points": listFurtherEntryPoints(route).join(),
      "the annotations that replace the controller's own access checks": this.#hasGlobalGuard
        ? JSON.stringify(overrides)
        : "",
      "the policies that target it": policies.map(describeObject),
      "its rules, which a policy targets by name": isForOneRule ? JSON.stringify(valuesAt(route.spec, "rules")) : "",
      "infrastructure.parametersRef": recordAt(route.spec, "infrastructure.parametersRef"),
      addresses: recordsAt(route.spec, "addresses").filter(isForeignAddress),
    };
  }

  /** Its hosts and its pods. */
  placesOf(source: LoadedObject): Set<string> {
    const pods = listBackends(source.object).flatMap(({ namespace, name, port }) => {
      const backend = this.#pods.resolve(`${namespace}/${name}`, port);
      return [`${namespace}/${name}`, ...(backend === undefined ? [] : this.#pods.keysOf(backend))];
    });
    return new Set([...listHosts(source), ...pods]);
  }

  listUnread(isAssumed: (route: KubeObject) => boolean): Omission[] {
    const settings = this.sources
      .filter(({ object }) => this.#ofController.has(object))
      .map((source) => ({ ...subjectOf(source), reason: UNREAD, inputs: withoutHarmless(source.object) }));
    const routes = this.routes
      .filter(({ object }) => isAssumed(object))
      .map((source) => {
        const labels = this.#selectUnread(source.object.metadata.labels, []);
        const inputs = { ...this.guardsOf(source.object), labels };
        return { ...subjectOf(source), reason: UNREAD, inputs, isAssumption: true };
      });
    return [...settings, ...routes];
  }
}

/** The routes that gain the host or the pods of another route, whose unread guards differ from their own. */
function listNewNeighbors(before: Version, after: Version, isAssumed: (route: KubeObject) => boolean): Gap[] {
  const former = before.routes.map((source) => ({ route: source.object, places: before.placesOf(source) }));
  const byName = new Map(former.map((each) => [describeObject(each.route), each]));
  return after.routes.flatMap((source): Gap | [] => {
    const own = byName.get(describeObject(source.object));
    const gained = after.placesOf(source).difference(own?.places ?? new Set());
    if (gained.size === 0) return [];
    const guards = after.guardsOf(source.object);
    const neighbor = former.find(
      ({ route, places }) =>
        !places.isDisjointFrom(gained) &&
        [route, source.object].some(isAssumed) &&
        !isDeepStrictEqual(before.guardsOf(route), guards),
    );
    if (neighbor === undefined) return [];
    const theirs = before.guardsOf(neighbor.route);
    const differing = Object.keys(guards).filter((key) => !isDeepStrictEqual(guards[key], theirs[key]));
    const detail = `It gains the host or the pods of ${describeObject(neighbor.route)}, and differs from it in ${differing.join(" and ")}. ${UNREAD}.`;
    return { ...subjectOf(source), detail, isAffected: true };
  });
}

/** `ownClasses` are those that HAPTIC serves for certain. */
export function compareUnreadParts(
  versions: readonly [readonly LoadedObject[], readonly LoadedObject[]],
  loaded: Loaded,
  ownClasses: ReadonlySet<string>,
): { hasAssumedRoutes: boolean; gaps: Gap[] } {
  const withNamespace = (source: LoadedObject): LoadedObject =>
    withObject(source, { ...source.object, metadata: { namespace: loaded.namespace, ...source.object.metadata } });
  const [old, edited] = versions.map((each) => each.map(withNamespace));
  const before = new Version(old!, old!, loaded);
  const after = new Version(edited!, old!, loaded);
  const routes = [...before.routes, ...after.routes].map(({ object }) => object);
  const gateways = Map.groupBy(routes, describeObject);
  const isAssumed = (route: KubeObject): boolean => {
    const parents = listParents(route).filter(({ kind }) => kind !== "Service");
    if (parents.length === 0) return !route.kind.endsWith("Policy") && !ownClasses.has(classOf(route)?.name ?? "");
    return parents.some(({ kind, namespace, name }) => {
      const definitions = gateways.get(`${kind} ${namespace}/${name}`) ?? [];
      const classes = definitions.flatMap(({ spec }) => stringsAt(spec, "gatewayClassName"));
      return classes.length === 0 || !new Set(classes).isSubsetOf(ownClasses);
    });
  };
  const hasAssumedRoutes = routes.some(isAssumed);
  if (routes.length > 0 && !hasAssumedRoutes) return { hasAssumedRoutes, gaps: [] };
  const changed = compareOmissions(before.listUnread(isAssumed), after.listUnread(isAssumed));
  const gaps = [...changed.filter(({ isAffected }) => isAffected), ...listNewNeighbors(before, after, isAssumed)];
  return { hasAssumedRoutes, gaps };
}
