/**
 * Ordinary edits of a site. Each `yield` writes the objects that have changed. Most edits take the steps of a careful
 * team, which leave no path open and none unserved in between.
 */
import { type Guard, GUARDS, type Route, type Site, TUNINGS } from "./site.ts";

export type Pick = <T>(items: readonly T[]) => T;
type Edit = (site: Site, pick: Pick) => Generator<void>;

const guardedRoutes = ({ routes }: Site): Route[] => [routes["admin"]!, routes["staff"]!, routes["api"]!];
const absentFrom = (guards: readonly Guard[]): Guard[] => GUARDS.filter((guard) => !guards.includes(guard));
const otherTuning = (current: number, pick: Pick): number =>
  pick([...TUNINGS.keys()].filter((each) => each !== current));
const otherService = ({ service }: Route): Route["service"] => (service === "web" ? "next" : "web");

export const EDITS: Record<string, Edit> = {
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
      for (const route of guardedRoutes(site))
        if (route.guards.length === 0) [route.guards, route.tuning] = [[pick(GUARDS)], otherTuning(route.tuning, pick)];
      yield;
      site.sharedGuards = [];
    }
    yield;
  },
  *movePath({ routes: { admin, staff } }, pick) {
    const [from, to] = admin!.paths.includes("/admin") ? [admin!, staff!] : [staff!, admin!];
    [to.paths, to.service] = [[...to.paths, "/admin"], pick(["web", "next"])];
    yield;
    from.paths = from.paths.filter((path) => path !== "/admin");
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
  *replacePod({ pods }, pick) {
    const service = pick(["web", "next"]);
    const next = 1 - pods[service][0];
    pods[service] = [0, 1];
    yield;
    pods[service] = [next];
    yield;
  },
  /** Takes the same keys from a JWKS URL instead of a Secret, or back. */
  *changeKeySource(site) {
    site.fetchesKeys = !site.fetchesKeys;
    yield;
  },
  *rotateKeys({ rotations }, pick) {
    rotations[pick(["apiKey", "jwt", "signIn"])] += 1;
    yield;
  },
};
