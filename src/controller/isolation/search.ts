/**
 * Finds a small set of inputs without which the rest renders and passes HAProxy's check. An input is one watched
 * Kubernetes object. Excluding it replaces it with an earlier revision or a placeholder, or leaves it out.
 */
import type { ObjectKey, OverlayEntry, StoreSnapshot } from "../../engine/stores/types.ts";
import { attribute } from "./attribution.ts";
import type { Rejection } from "./attribution.ts";
import type { RevisionHistory } from "./history.ts";
import { entriesOf, exclude, findObject, isClosed, isRetained } from "./inputs.ts";
import type { Input, InputCatalog } from "./inputs.ts";
import { bisect } from "./trials.ts";
import type { Failure, Trials } from "./trials.ts";

export interface SearchOptions {
  readonly catalog: InputCatalog;
  readonly trials: Trials;
  readonly history: RevisionHistory;
  readonly observed: StoreSnapshot;
  /** The inputs to validate: `observed`, with the objects that are already rejected excluded. */
  readonly snapshot: StoreSnapshot;
  /** Inputs that are known to be valid; undefined at a cold start. */
  readonly baseline: StoreSnapshot | undefined;
  /** True when so many rejections suggest that the configuration is at fault. */
  readonly isExcessive: (rejections: readonly Rejection[]) => boolean;
}

/** Either the inputs to exclude (none when all are valid), or a failure that no object is to blame for. */
export type SearchResult = { readonly rejections: readonly Rejection[]; readonly failure?: Failure };

/**
 * With more suspects than this, they are excluded without checking each one. The periodic retry releases the innocent
 * ones.
 */
const MAX_CONFIRMED = 8;
/** How many objects a bisection may keep because the templates fail without them, such as a default certificate. */
const MAX_REQUIRED = 8;

/** Compares error messages without their numbers, because line numbers move when other objects change. */
export const isSameMessage = (a: string, b: string): boolean => a.replace(/\d+/g, "") === b.replace(/\d+/g, "");

export async function search(options: SearchOptions): Promise<SearchResult> {
  const { trials, snapshot, isExcessive } = options;
  const firstFailure = await trials.validate(snapshot);
  if (firstFailure === undefined) return { rejections: [] };
  const found = new Map<string, Rejection>();
  const withoutRejected = (except?: string): StoreSnapshot =>
    exclude(
      snapshot,
      [...found.values()].flatMap(({ input }) => (input.key === except ? [] : input)),
    );

  // Exclude the suspects of each failure until the rest is valid, because one error can hide the next.
  for (
    let failure: Failure | undefined = firstFailure;
    failure !== undefined;
    failure = await trials.validate(withoutRejected())
  ) {
    const current = withoutRejected();
    const suspects = await findSuspectsAcrossGaps(failure, { ...options, snapshot: current });
    for (const suspect of suspects) {
      const reads = suspect.input.fallback.flatMap((key) => failure?.transaction.readsOf(key) ?? []);
      const input = await chooseFallback(suspect.input, reads, { ...options, snapshot: current });
      // Keep an object's first message. It is about the revision in the cluster, which is the one that its owner can
      // fix.
      const { reason, message } = found.get(input.key) ?? suspect;
      found.set(input.key, { input, reason, message, related: [...suspect.related, ...reads] });
    }
    if (suspects.length === 0 || isExcessive([...found.values()])) return { rejections: [], failure: firstFailure };
  }
  // Take back the exclusions that prove unnecessary. One bad line can cause alerts on its neighbours, and a bisection
  // can separate an object from one that it needs.
  if (found.size <= MAX_CONFIRMED) {
    for (const key of found.keys()) {
      if (found.size > 1 && (await trials.validate(withoutRejected(key))) === undefined) found.delete(key);
    }
  }
  return { rejections: [...found.values()] };
}

/**
 * Returns the input with its next fallback. A route's revision that was valid until another object changed has been
 * served, and the revision before it may lack its guards. The route therefore gets its closed form, as it would if the
 * check of that revision had finished in time. `reads` are the objects that the input's snippets read.
 */
async function chooseFallback(
  input: Input,
  reads: readonly ObjectKey[],
  { catalog, trials, history, observed, snapshot, baseline }: SearchOptions,
): Promise<Input> {
  const objectKey = input.fallback[0]!;
  const earlier = history.stepDown(input, snapshot);
  const arrival = history.arrivalOf(input, snapshot);
  if (!isRetained(earlier) || !catalog.isClosable(objectKey) || baseline === undefined) return earlier;
  if (arrival === undefined || arrival.revision === observed.revision) return earlier;
  // Test whether this revision was valid when it arrived, with the objects that it reads as they were then.
  const unvalidated = reads.filter((key) => findObject(snapshot, [key]) !== findObject(baseline, [key]));
  const failure = await trials.validate(baseline.overlay(entriesOf(arrival, [...input.fallback, ...unvalidated])));
  return failure === undefined ? catalog.input(objectKey, snapshot)! : earlier;
}

/** Templates may have closed the objects that waited for policies, so the baseline does not clear them. */
async function findSuspectsAcrossGaps(failure: Failure, options: SearchOptions): Promise<Rejection[]> {
  const { catalog, snapshot, baseline } = options;
  const suspects = await findSuspects(failure, options);
  if (suspects.length > 0 || baseline?.tracker?.hasWaited !== true) return suspects;
  return (await findSuspects(failure, { ...options, baseline: baseline.tracker.served })).map((suspect) => {
    // Close the object if possible, because its revision from before the wait may lack a guard that has been deployed
    // since.
    const objectKey = suspect.input.fallback[0]!;
    const closed = catalog.isClosable(objectKey) ? catalog.input(objectKey, snapshot) : undefined;
    return Object.assign({}, suspect, { input: closed ?? suspect.input });
  });
}

async function findSuspects(
  failure: Failure,
  { catalog, trials, observed, snapshot, baseline }: SearchOptions,
): Promise<Rejection[]> {
  // An object that is already excluded only looks deleted. Skip it, or undoing that deletion would bring back its last
  // validated revision.
  const changes = catalog
    .changes(snapshot, baseline)
    .filter(({ isDeletion, fallback }) => !isDeletion || findObject(observed, fallback) === undefined);
  if (changes.length === 0) return [];
  const byKey = new Map(changes.map((input) => [input.key, input]));
  const located = await attribute(failure, { catalog, trials, snapshot, changes: byKey });
  if (located.length > 0) return located;
  const bisected = await bisectChanges(trials, snapshot, [...changes], failure);
  // Excluding the changes does not always restore the baseline: `failClosed` objects get no earlier revision, and new
  // objects leave a placeholder.
  const isBaselineLost = changes.some((input) => isClosed(input) || catalog.failsClosed(input.fallback[0]!));
  if (bisected.length > 0 || !isBaselineLost) return bisected;
  const everything = catalog
    .changes(snapshot, undefined)
    .map((input) => Object.assign({}, input, { fallback: asAbsent(input.fallback) }));
  const [found] = await bisectChanges(trials, snapshot, everything, failure);
  return found === undefined ? [] : [{ ...found, input: catalog.input(found.input.fallback[0]!, snapshot)! }];
}

const asAbsent = (keys: readonly ObjectKey[]): OverlayEntry[] =>
  keys.map(({ alias, id }) => ({ alias, id, object: undefined }));

/** Two failures may differ only in a masked word. */
const wholeMessage = (failure: Failure | undefined): string => failure?.unmasked?.() ?? failure?.message ?? "";

/**
 * Finds the first change that makes validation fail when added to those before it. Returns nothing if the failure does
 * not depend on the changes.
 */
async function bisectChanges(
  trials: Trials,
  snapshot: StoreSnapshot,
  changes: Input[],
  failure: Failure,
): Promise<Rejection[]> {
  const validateFirstChanges = (count: number): Promise<Failure | undefined> =>
    trials.validate(exclude(snapshot, changes.slice(count)), failure.reason);
  // Bisection needs a valid starting point. If excluding all changes causes a different error, the templates
  // require one of them. Find that one and remove it from `changes`, so that it is never excluded.
  for (let requiredCount = 0; ; requiredCount += 1) {
    const failureWithoutChanges = await validateFirstChanges(0);
    if (failureWithoutChanges === undefined) break;
    if (requiredCount === MAX_REQUIRED || isSameMessage(wholeMessage(failureWithoutChanges), wholeMessage(failure))) {
      return [];
    }
    const firstFix = await bisect(
      changes.length,
      async (count) =>
        !isSameMessage(wholeMessage(await validateFirstChanges(count)), wholeMessage(failureWithoutChanges)),
    );
    changes.splice(firstFix, 1);
  }
  let cause = failure;
  const culpritIndex = await bisect(changes.length, async (count) => {
    const result = await validateFirstChanges(count);
    cause = result ?? cause;
    return result !== undefined;
  });
  const input = changes[culpritIndex];
  // The deletion of a fail-closed object, such as a credential, must take effect, so it is never blamed.
  const isExcludable = input !== undefined && (!input.isDeletion || input.fallback.some(({ object }) => object));
  return !isExcludable ? [] : [{ input, reason: cause.reason, message: cause.message, related: [] }];
}
