/** What a leader stores about its watches, so that its successor does not deploy a plan that knows less. */
import { createHash } from "node:crypto";
import { qualifiedResource, type ResolvedConfig, watchSpecs } from "../../config/index.ts";
import type { AliasView, StoreSnapshot } from "../../stores/types.ts";

export interface WatchRecord {
  /** The API version of each watched resource, by `plural.group`. */
  readonly versions: Readonly<Record<string, string>>;
  /** A digest of the objects of each alias whose watch is failing. */
  readonly stale: Readonly<Record<string, string>>;
}

/** The active configuration and its stores. */
interface Watching {
  readonly config: ResolvedConfig;
  readonly gaps: { isFailing(alias: string): boolean };
  snapshot(): StoreSnapshot;
}

type Pause = () => Promise<void>;

const OBJECTS_PER_SLICE = 200;
const digests = new WeakMap<AliasView, string>();

/** Equal on replicas that hold the same content, whether it came from a list or from events. */
async function digestOf(view: AliasView, pause: Pause): Promise<string> {
  if (!digests.has(view)) {
    const hash = createHash("sha256");
    for (const [index, object] of view.list().entries()) {
      // A store keeps an old resourceVersion if only ignored fields changed. An on-demand store has no other content.
      const metadata = view.loader === undefined ? { ...object.metadata, resourceVersion: "" } : object.metadata;
      hash.update(JSON.stringify({ ...object, apiVersion: undefined, kind: undefined, metadata }));
      if ((index + 1) % OBJECTS_PER_SLICE === 0) await pause();
    }
    digests.set(view, hash.digest("base64url"));
  }
  return digests.get(view)!;
}

function staleViews(iteration: Watching): AliasView[] {
  const snapshot = iteration.snapshot();
  return [...(snapshot.gaps ?? [])].flatMap(([alias, gap]) =>
    gap.isStale === true ? (snapshot.alias(alias) ?? []) : [],
  );
}

/** A dropped connection is soon reopened, so it is not worth a write. */
export const recordedViews = (iteration: Watching): AliasView[] =>
  staleViews(iteration).filter(({ alias }) => iteration.gaps.isFailing(alias));

export function usedVersions({ config: { assembled, resolution } }: Watching): WatchRecord["versions"] {
  const used = watchSpecs(assembled.spec).filter(({ alias }) => !resolution.empty.includes(alias));
  return Object.fromEntries(used.map(({ target }) => [qualifiedResource(target), target.apiVersion]));
}

export async function recordWatches(iteration: Watching, pause: Pause): Promise<WatchRecord> {
  const stale: Record<string, string> = {};
  for (const view of recordedViews(iteration)) stale[view.alias] = await digestOf(view, pause);
  return { versions: usedVersions(iteration), stale };
}

/** The stale aliases of which the previous leader may have deployed newer objects. */
export async function findOutdated(
  iteration: Watching,
  previous: WatchRecord | undefined,
  pause: Pause,
): Promise<string[]> {
  const outdated: string[] = [];
  for (const view of staleViews(iteration))
    if ((await digestOf(view, pause)) !== previous?.stale[view.alias]) outdated.push(view.alias);
  return outdated;
}
