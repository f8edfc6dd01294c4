/** Upgrades whose order matters. Each `yield` writes the changes so far. They go around the webhook, which paces writes. */
import { endpoints, httpRoute, ingress, keySecret, routePolicy, routeRef, service } from "../objects.ts";
import { OFFICE_ONLY, type Release } from "./release.ts";

export interface Series {
  /** The paths that it moves. Clients request them beside the release's own. */
  readonly paths: readonly string[];
  /** Adds what must be served beforehand. */
  readonly prepare?: (release: Release) => void;
  readonly steps: (release: Release) => Generator<void>;
  /** The smallest delay of the API server at which those paths may get errors. By default, that of an overdue read. */
  readonly mayFailFromMs?: number;
}

const items = (count: number) => Array.from({ length: count }, (_, index) => `item-${index}`);
const pathsOf = (names: readonly string[]) => names.map((name) => `/${name}`);
const TIMEOUT = { backend: { timeouts: { server: "20s" } } };

function putRoute(release: Release, name: string, paths = [`/${name}`], rule = {}): void {
  const matches = paths.map((value) => ({ type: "PathPrefix", value }));
  const { spec } = httpRoute(release.name, name, matches, { service: release.services.green, ...rule });
  release.put(release.route(name, spec.rules));
}

const putPolicy = (release: Release, name: string, targetRefs: object[], spec: object): void =>
  release.put(routePolicy(release.name, name, { targetRefs, ...spec }));

/** The route starts a hold, and the policy has to join it. */
function* startHold(release: Release): Generator<void> {
  yield putRoute(release, "first");
  yield putPolicy(release, "joining", [routeRef("home")], TIMEOUT);
}

function addGuardedRoutes(release: Release): void {
  for (const name of ["old", "kept"]) putRoute(release, name);
  putPolicy(release, "guard", [routeRef("old"), routeRef("kept")], OFFICE_ONLY);
}

/** A path is closed for lack of a dependency. It gets a guard, and then the dependency, while a render is held. */
const guardBeforeOpening = (guard, open): Series["steps"] =>
  function* steps(release) {
    yield* startHold(release);
    yield guard(release);
    yield open(release);
    // Its hold would keep the path open for longer.
    yield putRoute(release, "next");
  };

const putIngress = (release: Release, settings: object): void =>
  release.put(ingress(release.name, "closed", ["/closed"], settings, { service: "late" }));

export const SERIES: Record<string, Series> = {
  syncRoutesWithPolicies: {
    paths: pathsOf(items(40)),
    *steps(release) {
      for (const name of items(40)) {
        yield putPolicy(release, name, [routeRef(name)], TIMEOUT);
        yield putRoute(release, name);
      }
    },
  },
  syncRoutesWithKeys: {
    paths: pathsOf(items(14)),
    *steps(release) {
      for (const name of items(14)) {
        yield release.put(service(release.name, name));
        yield release.put({ ...keySecret(release.name, "key"), metadata: { name, namespace: release.name } });
        yield putPolicy(release, name, [routeRef(name)], { authentication: { apiKey: { secretRef: { name } } } });
        yield putRoute(release, name);
      }
    },
  },
  syncRoutesWithEditedPolicies: {
    paths: pathsOf(items(20)),
    // Each edit needs the newest snapshot, so the series uses up its hold.
    mayFailFromMs: 400,
    prepare: (release) => items(20).forEach((name) => putPolicy(release, name, [routeRef(name)], TIMEOUT)),
    *steps(release) {
      for (const name of items(20)) {
        yield putPolicy(release, name, [routeRef(name)], OFFICE_ONLY);
        yield putRoute(release, name);
      }
    },
  },
  // The older route lacks that rule, so the policy would close it.
  addPolicyForRenamedRule: {
    paths: pathsOf(["first", "old"]),
    prepare: (release) => putRoute(release, "old", ["/old"], { name: "before" }),
    *steps(release) {
      yield* startHold(release);
      yield putRoute(release, "old", ["/old"], { name: "after" });
      yield putPolicy(release, "named", [routeRef("old", "after")], TIMEOUT);
    },
  },
  // In these two, the older route still needs the older policy.
  narrowPolicyAfterItsRoute: {
    paths: pathsOf(["first", "old", "kept"]),
    prepare: addGuardedRoutes,
    *steps(release) {
      yield* startHold(release);
      yield release.remove("HTTPRoute", "old");
      yield putPolicy(release, "guard", [routeRef("kept")], OFFICE_ONLY);
    },
  },
  deletePolicyAfterItsRoutes: {
    paths: pathsOf(["first", "old", "kept"]),
    prepare: addGuardedRoutes,
    *steps(release) {
      yield* startHold(release);
      for (const name of ["old", "kept"]) yield release.remove("HTTPRoute", name);
      yield release.remove("HAProxyRoutePolicy", "guard");
    },
  },
  guardIngressBeforeItsService: {
    paths: ["Ingress /closed"],
    prepare(release) {
      release.put(endpoints(release.name, "green", "late"));
      putIngress(release, {});
    },
    steps: guardBeforeOpening(
      (release) => putIngress(release, { "allowlist-source-range": "192.0.2.1" }),
      (release) => release.put(service(release.name, "late")),
    ),
  },
  guardPathBeforeThePolicyOfItsRoute: {
    paths: ["/closed/admin"],
    prepare: (release) => putRoute(release, "closed", ["/closed"], { policy: "late" }),
    steps: guardBeforeOpening(
      (release) => putRoute(release, "admin", ["/closed/admin"], { policy: release.policies.filter }),
      (release) => release.put(routePolicy(release.name, "late", TIMEOUT)),
    ),
  },
  switchServiceAndRelabel: {
    paths: ["/item-0/0"],
    mayFailFromMs: Infinity,
    prepare(release) {
      const below = (name: string) => Array.from({ length: 42 }, (_, index) => `/${name}/${index}`);
      for (const name of items(5)) putRoute(release, name, below(name));
    },
    *steps(release) {
      release.rules["/"]!.color = "green";
      release.labels = { "app.kubernetes.io/version": release.newName() };
      yield;
    },
  },
};
