/** Implements the template functions `servedRevision`, `servedPeers`, `confirmPolicies` and `changedWhileStale`. */
import {
  type AliasView,
  allValues,
  isClosedForm,
  objectId,
  parseJsonPath,
  sameJson,
  type ChangeQuery,
  type ChangeState,
  findChange,
  type KubeObject,
} from "../../stores/index.ts";
import { CONTEXT } from "./inputs.ts";
import type { Run } from "./run.ts";

export function servedRevision(run: Run, alias: string, id: string): [KubeObject | null, boolean] {
  const { snapshot, renderMode } = run.scope.inputs.context;
  // Admission validates an object as it will be served after the wait.
  const change = renderMode === "admission" ? undefined : findChange(snapshot, { alias, id });
  return [change?.served ?? null, change !== undefined];
}

/** By view, field and value. The objects that wait in one render share a view. */
const peerIndexes = new WeakMap<AliasView, Map<string, ReadonlyMap<unknown, KubeObject[]>>>();

function indexByField(view: AliasView, field: string): ReadonlyMap<unknown, KubeObject[]> {
  const indexes = peerIndexes.get(view) ?? new Map<string, ReadonlyMap<unknown, KubeObject[]>>();
  const known = indexes.get(field);
  if (known !== undefined) return known;
  const path = parseJsonPath(field);
  const index = new Map<unknown, KubeObject[]>();
  for (const object of view.list().filter((each) => !isClosedForm(each))) {
    const values = allValues(path, object);
    for (const value of values.length > 0 ? values : [""]) {
      if (!index.has(value)) index.set(value, []);
      index.get(value)!.push(object);
    }
  }
  peerIndexes.set(view, indexes.set(field, index));
  return index;
}

/** A new label or annotation leaves the generation as it is, and moves no request. */
function isSameGeneration(earlier: KubeObject, current: KubeObject | null | undefined): boolean {
  const { uid, generation } = earlier.metadata;
  if (generation === undefined || isClosedForm(current ?? undefined)) return sameJson(current, earlier);
  return current?.metadata.uid === uid && current?.metadata.generation === generation;
}

/** Returns the peers that are unchanged, and the earlier revisions of those that were edited or deleted. */
export function servedPeers(
  run: Run,
  alias: string,
  id: string,
  field: string,
  values: readonly string[],
): [KubeObject[], KubeObject[]] {
  const [earlier] = servedRevision(run, alias, id);
  if (earlier === null) return [[], []];
  const tracker = run.scope.inputs.context.snapshot.tracker!;
  const index = indexByField(tracker.peers?.get(earlier) ?? tracker.served.alias(alias)!, field);
  const peers = new Set(values.flatMap((value) => index.get(value) ?? []));
  peers.delete(earlier);
  const { unchanged = [], changed = [] } = Object.groupBy(peers, (peer) =>
    isSameGeneration(peer, run.object(alias, objectId(peer))) ? "unchanged" : "changed",
  );
  return [unchanged, changed];
}

/** Only a run that has to wait depends on the answer, so a failure and its recovery rerun no other. */
export function confirmPolicies(run: Run, query: ChangeQuery): ChangeState {
  if (!servedRevision(run, query.alias, query.id)[1]) return "confirmed";
  const { inputs } = run.scope;
  const request = JSON.stringify(query);
  const read = { source: CONTEXT, key: `changeState:${request}`, request, template: run.job.id.template };
  const state = inputs.peek(read) as ChangeState | undefined;
  if (state === "confirmed") return state;
  if (state !== undefined) return run.context("changeState", request) as ChangeState;
  // The run is discarded, but goes on to find its other queries, so that they form one batch.
  inputs.queue(read);
  run.suspended = true;
  return "confirmed";
}

export function changedWhileStale(run: Run, watch: string, alias: string, id: string): [KubeObject | null, boolean] {
  const isConfirmed = confirmPolicies(run, { watch, alias, id, trustsWatch: false }) === "confirmed";
  return isConfirmed ? [null, false] : servedRevision(run, alias, id);
}
