/** Ordinary upgrades of a release. Each is about one path, and returns the paths whose requests it moves. */
import { PATHS, type Release } from "./release.ts";

type Edit = (release: Release, path: string) => string[];

/** Changes the route or rule name of all paths that share it with this one. */
function replace(release: Release, path: string, field: "route" | "name", value: string): string[] {
  const old = release.rules[path]![field];
  const moved = release.pathsWhere((rule) => rule[field] === old);
  for (const rule of Object.values(release.rules)) if (rule[field] === old) rule[field] = value;
  return moved;
}

function move(release: Release, path: string, fields: object): string[] {
  const moved = Object.assign(release.rules[path]!, fields);
  return release.pathsWhere((rule) => rule === moved);
}

export const EDITS: Record<string, Edit> = {
  renameRoute: (release, path) => replace(release, path, "route", release.newName()),
  splitRoute: (release, path) => move(release, path, { route: release.newName() }),
  mergeRoutes: (release, path) => replace(release, path, "route", release.rules["/"]!.route),
  renameRule: (release, path) => replace(release, path, "name", release.newName()),
  splitRule: (release) => move(release, "/docs", { name: release.newName() }),
  mergeRules: (release) => move(release, "/docs", release.rules["/api"]!),
  moveRule: (release, path) => move(release, path, { route: release.rules["/api"]!.route }),
  renameListener(release) {
    release.listeners = release.listeners.map(() => release.newName());
    return PATHS;
  },
  splitOrMergeListeners(release) {
    const [wide, own] = release.listeners;
    release.listeners = own === undefined ? [wide!, release.newName()] : [wide!];
    return PATHS;
  },
  renameService(release, path) {
    const { color = "blue" } = release.rules[path]!;
    release.services[color] = release.newName();
    return release.pathsWhere((rule) => rule.color === color);
  },
  moveToOtherService(release) {
    const color = release.rules["/docs"]!.color === "blue" ? "green" : "blue";
    return move(release, "/docs", { color, name: release.newName() });
  },
  renamePolicies(release) {
    Object.assign(release.policies, { filter: release.newName(), target: release.newName() });
    return [];
  },
  splitOrMergePolicies(release) {
    const { filter, target } = release.policies;
    release.policies.filter = filter === target ? release.newName() : target;
    return [];
  },
  addRouteWithBodyLimit(release) {
    release.rules["/upload"] = { route: release.newName(), name: "upload", color: "blue", policy: "bodyLimit" };
    return ["/upload"];
  },
  renameIngresses(release) {
    const name = release.newName();
    Object.assign(release.ingresses, { "/": name, "/api": name, "/admin": release.newName() });
    return [];
  },
  splitOrMergeIngresses(release) {
    const { ingresses } = release;
    ingresses["/api"] = ingresses["/api"] === ingresses["/"] ? release.newName() : ingresses["/"]!;
    return [];
  },
};
