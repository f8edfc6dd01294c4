/** The routes by the map entries that hold them. */
import { getOrInsert } from "../../engine/plan/index.ts";
import { holds, type Query } from "./conditions.ts";
import type { Route } from "./routes.ts";

/** Decides whether a matching candidate wins over the best one of the earlier groups. */
export type Acceptance = (candidate: Route, best: Route | undefined) => boolean;

export class RouteIndex {
  /** By the name of a map, and then by key. */
  readonly #maps = new Map<string, Map<string, Route[]>>();

  constructor(routes: Iterable<Route>) {
    for (const route of routes) {
      const { map, key } = route.entry;
      const byKey = getOrInsert(this.#maps, map, () => new Map());
      getOrInsert(byKey, key, () => []).push(route);
    }
  }

  get(map: string, key: string): Route | undefined {
    return this.#maps.get(map)?.get(key)?.[0];
  }

  /** The entry with the longest key that the text starts with. */
  findLongest(map: string, text: string): Route | undefined {
    for (let length = text.length; length > 0; length--) {
      const route = this.get(map, text.slice(0, length));
      if (route !== undefined) return route;
    }
    return undefined;
  }

  /** In the order of the map. */
  findFirst(map: string, test: (key: string) => boolean): Route | undefined {
    return this.#maps
      .get(map)
      ?.entries()
      .find(([key]) => test(key))?.[1][0];
  }

  /** In each group of a list, the first candidate that matches and is accepted replaces the winner so far. */
  findCandidate(query: Query, key: string, accepts: Acceptance = () => true): Route | undefined {
    let best: Route | undefined;
    for (const route of this.#maps.get("candidate-lists")?.get(key) ?? []) {
      const { candidate, conditions } = route.entry;
      if (candidate?.group === best?.entry.candidate?.group) continue;
      if (conditions.every((condition) => holds(condition, query)) && accepts(route, best)) best = route;
    }
    return best;
  }
}
