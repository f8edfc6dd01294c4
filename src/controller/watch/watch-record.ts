/** What a leader stores about its watches, so that its successor does not deploy a plan that knows less. */
import { createHash } from "node:crypto";
import { qualifiedResource, type ResolvedConfig, watchSpecs } from "../../engine/config/index.ts";
import type { AliasView, StoreSnapshot } from "../../engine/stores/types.ts";

export interface WatchRecord {
  /** The API version of each watched resource, by `plural.group`. */
  readonly versions: Readonly<Record<string, string>>;
  /** A digest of the objects that a failing watch has, by `alias`, or by `alias/namespace` if it watches several. */
  readonly stale: Readonly<Record<string, string>>;
}

export interface StaleScope {
  readonly alias: string;
  readonly namespace: string;
  /** A request has failed or timed out. A dropped connection is soon reopened, so it is not worth a write. */
  readonly isFailing: boolean;
}

/** The active configuration and its stores. */
interface Watching {
  readonly config: ResolvedConfig;
  staleScopes(): readonly StaleScope[];
  snapshot(): StoreSnapshot;
}

type Pause = () => Promise<void>;

const OBJECTS_PER_SLICE = 200;
const digests = new WeakMap<AliasView, Map<string, string>>();

/** Equal on replicas that hold the same content, whether it came from a list or from events. */
async function digestOf({ view, namespace }: StaleView, pause: Pause): Promise<string> {
  const known = digests.get(view) ?? new Map<string, string>();
  digests.set(view, known);
  if (!known.has(namespace)) {
    const hash = createHash("sha256");
    const objects = view.list().filter(({ metadata }) => namespace === "" || metadata.namespace === namespace);
    for (const [index, object] of objects.entries()) {
      // A store keeps an old resourceVersion if only ignored fields changed. An on-demand store has no other content.
      const metadata = view.loader === undefined ? { ...object.metadata, resourceVersion: "" } : object.metadata;
      hash.update(JSON.stringify({ ...object, apiVersion: undefined, kind: undefined, metadata }));
      if ((index + 1) % OBJECTS_PER_SLICE === 0) await pause();
    }
    known.set(namespace, hash.digest("base64url"));
  }
  return known.get(namespace)!;
}

type StaleView = StaleScope & { readonly key: string; readonly view: AliasView };

function staleViews(iteration: Watching): StaleView[] {
  const snapshot = iteration.snapshot();
  return iteration.staleScopes().flatMap((scope) => {
    const view = snapshot.alias(scope.alias);
    const key = scope.namespace === "" ? scope.alias : `${scope.alias}/${scope.namespace}`;
    return view === undefined ? [] : { ...scope, key, view };
  });
}

export const recordedViews = (iteration: Watching): StaleView[] =>
  staleViews(iteration).filter(({ isFailing }) => isFailing);

export function usedVersions({ config: { assembled, resolution } }: Watching): WatchRecord["versions"] {
  const used = watchSpecs(assembled.spec).filter(({ alias }) => !resolution.empty.includes(alias));
  return Object.fromEntries(used.map(({ target }) => [qualifiedResource(target), target.apiVersion]));
}

export async function recordWatches(iteration: Watching, pause: Pause): Promise<WatchRecord> {
  const stale: Record<string, string> = {};
  for (const each of recordedViews(iteration)) stale[each.key] = await digestOf(each, pause);
  return { versions: usedVersions(iteration), stale };
}

/** The stale aliases of which the previous leader may have deployed newer objects. */
export async function findOutdated(
  iteration: Watching,
  previous: Pick<WatchRecord, "stale"> | undefined,
  pause: Pause,
): Promise<string[]> {
  const outdated = new Set<string>();
  for (const each of staleViews(iteration)) {
    // Version 0.5.0 recorded one digest for all namespaces.
    const namespace = previous?.stale[each.key] === undefined ? "" : each.namespace;
    const recorded = previous?.stale[each.key] ?? previous?.stale[each.alias];
    if ((await digestOf({ ...each, namespace }, pause)) !== recorded) outdated.add(each.alias);
  }
  return [...outdated];
}
