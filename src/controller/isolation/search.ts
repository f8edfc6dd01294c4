/** Finds a small set of inputs without which the rest renders and passes HAProxy's check. */
import type { StoreSnapshot } from "../../stores/types.ts";
import { attribute } from "./attribution.ts";
import type { Rejection } from "./attribution.ts";
import { exclude } from "./inputs.ts";
import type { Input, InputCatalog } from "./inputs.ts";
import { bisect } from "./trials.ts";
import type { Failure, Trials } from "./trials.ts";

export interface SearchOptions {
  readonly catalog: InputCatalog;
  readonly trials: Trials;
  readonly snapshot: StoreSnapshot;
  /** Inputs that are not validated yet, by seniority. */
  readonly changes: readonly Input[];
  /** True when so many rejections suggest that the configuration is at fault. */
  readonly isExcessive: (rejections: readonly Rejection[]) => boolean;
}

/** Either the inputs to exclude (none when all are valid), or a failure that no object is to blame for. */
export type SearchResult = { readonly rejections: readonly Rejection[]; readonly failure?: Failure };

/** Larger sets are deployed at once and left to the periodic retry. */
const MAX_CONFIRMED = 8;
/** Objects without which the templates fail, such as a default certificate. */
const MAX_REQUIRED = 8;

/** Line numbers move when other objects come and go. */
export const isSameMessage = (a: string, b: string): boolean => a.replace(/\d+/g, "") === b.replace(/\d+/g, "");

export async function search(options: SearchOptions): Promise<SearchResult> {
  const { catalog, trials, snapshot, isExcessive } = options;
  const first = await trials.validate(snapshot);
  if (first === undefined) return { rejections: [] };
  const changes = new Map(options.changes.map((input) => [input.key, input]));
  const found = new Map<string, Rejection>();
  const without = (except?: string): StoreSnapshot =>
    exclude(
      snapshot,
      [...found.values()].flatMap(({ input }) => (input.key === except ? [] : input)),
    );

  for (let failure: Failure | undefined = first; failure !== undefined; failure = await trials.validate(without())) {
    let suspects =
      changes.size + found.size === 0
        ? []
        : await attribute(failure, { catalog, trials, snapshot: without(), changes });
    if (suspects.length === 0) suspects = await bisectChanges(trials, without(), [...changes.values()], failure);
    for (const suspect of suspects) {
      const reads = suspect.input.fallback.flatMap((key) => failure?.transaction.readsOf(key) ?? []);
      found.set(suspect.input.key, { ...suspect, related: [...suspect.related, ...reads] });
      changes.delete(suspect.input.key);
    }
    if (suspects.length === 0 || isExcessive([...found.values()])) return { rejections: [], failure: first };
  }
  // One bad line can cause alerts on its neighbours, and a bisection can cut an object off from one that it needs.
  if (found.size <= MAX_CONFIRMED) {
    for (const key of found.keys())
      if (found.size > 1 && (await trials.validate(without(key))) === undefined) found.delete(key);
  }
  return { rejections: [...found.values()] };
}

/** The first change that breaks those before it; none when the failure does not depend on the changes. */
async function bisectChanges(
  trials: Trials,
  snapshot: StoreSnapshot,
  changes: Input[],
  failure: Failure,
): Promise<Rejection[]> {
  const validateFirst = (count: number): Promise<Failure | undefined> =>
    trials.validate(exclude(snapshot, changes.slice(count)), failure.reason);
  for (let required = 0; ; required += 1) {
    const base = await validateFirst(0);
    if (base === undefined) break;
    if (required === MAX_REQUIRED || isSameMessage(base.message, failure.message)) return [];
    const cure = await bisect(
      changes.length,
      async (count) => !isSameMessage((await validateFirst(count))?.message ?? "", base.message),
    );
    changes.splice(cure, 1);
  }
  let cause = failure;
  const input =
    changes[
      await bisect(changes.length, async (count) => {
        const result = await validateFirst(count);
        cause = result ?? cause;
        return result !== undefined;
      })
    ];
  return input === undefined ? [] : [{ input, reason: cause.reason, message: cause.message, related: [] }];
}
