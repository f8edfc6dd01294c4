/** The data behind the template function `previousMapValue`. */
import { indexMap } from "../../../common/map-file.ts";
import type { DeployedState } from "./deployed-state.ts";

export type MapKey = readonly [map: string, key: string];

export interface PreviousMaps {
  /** "" for a missing map or key. Undefined until `load` has finished for the map, if that is needed. */
  value(map: string, key: string): string | undefined;
  load(map: string, signal: AbortSignal): Promise<void>;
  /** The keys whose values differ from those that `earlier` gave. Undefined if any may. */
  changesSince?(earlier: PreviousMaps): readonly MapKey[] | undefined;
}

/** For commands and validation tests, whose previous render is `currentFiles`. */
export function previousMapsOf({ currentFiles }: DeployedState): PreviousMaps {
  const indexes = new Map<string, ReadonlyMap<string, string>>();
  return {
    value(map, key) {
      if (!indexes.has(map)) indexes.set(map, indexMap(Object.hasOwn(currentFiles, map) ? currentFiles[map]! : ""));
      return indexes.get(map)!.get(key) ?? "";
    },
    load: () => Promise.resolve(),
  };
}
