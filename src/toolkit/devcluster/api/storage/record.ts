/** One version of one object, as it is stored. */
import type { ApiObject } from "../../../../engine/schema/index.ts";

export interface StoredVersion {
  /** `namespace/name`, or the name of a cluster-scoped object. Lists are sorted by it. */
  readonly key: string;
  readonly namespace: string;
  readonly object: ApiObject;
  readonly revision: number;
  /** Caches the converted object and its JSON per API version, for all lists and watches. */
  readonly encodings: Map<object, unknown>;
}

export const storedVersion = (key: string, object: ApiObject, revision: number): StoredVersion => ({
  key,
  namespace: object.metadata.namespace ?? "",
  object,
  revision,
  encodings: new Map(),
});

/** One change of one object. `before` is undefined for a creation. */
export interface Change {
  readonly revision: number;
  readonly before: StoredVersion | undefined;
  /** The new version; for a deletion the last state, carrying the revision of the deletion. */
  readonly after: StoredVersion;
  readonly deleted: boolean;
  /** Caches data derived for watch events (see http/watch-lines.ts). */
  readonly encodings: Map<object, unknown>;
}
