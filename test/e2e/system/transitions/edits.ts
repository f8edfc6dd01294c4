/**
 * Ordinary edits of a site. Each `yield` writes the objects that have changed. Most edits take the steps of a careful
 * team, which leave no path open and none unserved in between. `yield "enforced"` also waits until a later change has
 * reached the pods, after which only this state and later ones may admit a request.
 */
import { ATTACHMENTS, type Guard, GUARDS, type Route, type Site, TUNINGS } from "./site.ts";
import type { Vault } from "./vault.ts";

export type Pick = <T>(items: readonly T[]) => T;
export type Steps = Generator<"enforced" | undefined>;
type Edit<Tenant> = (tenant: Tenant, pick: Pick) => Steps;

const guardedRoutes = ({ routes }: Site): Route[] => [routes["admin"]!, routes["staff"]!, routes["api"]!];
const absentFrom = (guards: readonly Guard[]): Guard[] => GUARDS.filter((guard) => !guards.includes(guard));
const otherTuning = (current: number, pick: Pick): number =>
  pick([...TUNINGS.keys()].filter((each) => each !== current));
const otherService = ({ service }: Site["guestRoute"]): Route["service"] => (service === "web" ? "next" : "web");

function* replacePod({ workloads: { pods } }: Site, service: string): Steps {
  const next = 1 - pods[service][0];
  pods[service] = [0, 1];
  yield;
  pods[service] = [next];
  yield "enforced";
}

export const SITE_EDITS: Record<string, Edit<Site>> = {
  *replaceGuard(site, pick) {
    const route = pick(guardedRoutes(site));
    const guard = pick(absentFrom(route.guards.slice(0, 1)));
    route.guards = [...new Set([...route.guards, guard])];
    yield;
    route.guards = [guard];
    yield;
  },
  /** Moves the protection of a route to all routes of its host, or back. */
  *shareGuard(site, pick) {
    if (site.sharedGuards.length === 0) {
      const route = pick(guardedRoutes(site));
      [site.sharedGuards, site.sharedTuning] = [[pick(absentFrom(route.guards))], otherTuning(site.sharedTuning, pick)];
      yield;
      route.guards = [];
    } else {
      for (const route of guardedRoutes(site)) {
        if (route.guards.length === 0) [route.guards, route.tuning] = [[pick(GUARDS)], otherTuning(route.tuning, pick)];
      }
      yield;
      site.sharedGuards = [];
    }
    yield;
  },
  *reattachPolicy(site, pick) {
    const route = pick(guardedRoutes(site));
    const current = route.attachments?.[0] ?? "filter";
    const next = pick(ATTACHMENTS.filter((each) => each !== current));
    [route.attachments, route.tuning] = [[current, next], otherTuning(route.tuning, pick)];
    yield;
    route.attachments = [next];
    yield;
  },
  *movePath({ routes: { admin, staff } }, pick) {
    const [from, to] = admin!.paths.includes("/admin") ? [admin!, staff!] : [staff!, admin!];
    [to.paths, to.service] = [[...to.paths, "/admin"], pick(["web", "next"])];
    yield;
    from.paths = from.paths.filter((path) => path !== "/admin");
    yield;
  },
  /** Hands a guarded path over to a wider one of another namespace, or back. */
  *handOverPath({ routes: { admin }, guestRoute }) {
    if (guestRoute.paths.includes("/team")) {
      admin!.paths = [...admin!.paths, "/team/users"];
      admin!.service = otherService(admin!);
      yield;
      guestRoute.paths = ["/guest"];
    } else {
      guestRoute.paths = ["/guest", "/team"];
      guestRoute.service = otherService(guestRoute);
      yield;
      admin!.paths = admin!.paths.filter((path) => path !== "/team/users");
    }
    yield "enforced";
  },
  /** Closes an open route before it gets a pod that only some may see, and opens it later. */
  *preview(site, pick) {
    const route = site.routes["docs"] ?? site.routes["home"]!;
    route.guards = [pick(["jwt", "apiKey", "office"])];
    route.tuning = otherTuning(route.tuning, pick);
    yield;
    yield* replacePod(site, route.service);
    route.guards = [];
    yield;
  },
  *changeMatch({ routes: { api } }, pick) {
    const matches = ["/api/v1", "/api", "=/api/v1", "~/api/v[0-9]", "~/api/v[12]"];
    api!.paths = [pick(matches.filter((path) => path !== api!.paths[0]))];
    yield;
  },
  /** Adds or removes a route for a path that `/` serves in the same way. */
  *splitRoute({ routes }) {
    if (routes["docs"] === undefined) routes["docs"] = { ...routes["home"]!, paths: ["/docs"] };
    else delete routes["docs"];
    yield;
  },
  *tune(site, pick) {
    const route = pick(Object.values(site.routes));
    route.tuning = otherTuning(route.tuning, pick);
    yield;
  },
  *toggleForwardBody(site) {
    site.forwardsBody = !site.forwardsBody;
    yield;
  },
  *changeService(site, pick) {
    const route = pick(Object.values(site.routes));
    route.service = otherService(route);
    yield;
  },
  replacePod: (site, pick) => replacePod(site, pick(["web", "next"])),
  /** Takes the same keys from a JWKS URL instead of a Secret, or back. */
  *changeKeySource(site) {
    site.fetchesKeys = !site.fetchesKeys;
    yield;
  },
  *rotateKeys({ rotations }, pick) {
    rotations[pick(["apiKey", "jwt", "signIn"])] += 1;
    yield "enforced";
  },
};

export const VAULT_EDITS: Record<string, Edit<Vault>> = {
  *rotateCa(vault) {
    const next = 3 - vault.trusted[1]!;
    vault.trusted = [...vault.trusted, next];
    yield;
    vault.trusted = [0, next];
    yield "enforced";
  },
  *toggleListeners({ hasListener }, pick) {
    for (const id of ["passthrough", pick(Object.keys(hasListener))]) {
      hasListener[id] = !hasListener[id];
      yield "enforced";
    }
  },
};
