/**
 * Tries quarantined objects again, and releases those that are valid now. An object is quarantined while its newest
 * revision is kept out of renders because it breaks the configuration.
 */
import type { RenderTransaction } from "../../engine/render/types.ts";
import type { StoreSnapshot } from "../../engine/stores/types.ts";
import type { Rejection } from "./attribution.ts";
import type { RevisionHistory } from "./history.ts";
import type { InputCatalog } from "./inputs.ts";
import type { Quarantine } from "./quarantine.ts";
import { isSameMessage, search } from "./search.ts";
import type { Failure, Trials } from "./trials.ts";

export interface RetryScope {
  readonly catalog: InputCatalog;
  readonly history: RevisionHistory;
  readonly quarantine: Quarantine;
  readonly trials: Trials;
  readonly observed: StoreSnapshot;
}

/** Includes the related objects, because a change may be held back for breaking another object's snippet. */
const keysOf = ({ input, related }: Rejection, catalog: InputCatalog): string[] => [
  input.key,
  ...related.map((other) => catalog.key(other)),
];

/**
 * Retries the objects that were quarantined for a failing snippet. A snippet error names its object, so one render
 * decides them all; `haproxy -c` checks the released ones later, with the regular render. Returns that render if a
 * snippet still fails.
 */
export async function retrySnippetFailures(
  { catalog, quarantine, trials, observed }: RetryScope,
  isDue: (rejection: Rejection) => boolean = () => true,
): Promise<RenderTransaction | undefined> {
  const due = quarantine.list().filter((rejection) => rejection.reason === "TemplateFailed" && isDue(rejection));
  if (due.length === 0) return undefined;
  const transaction = await trials.render(quarantine.apply(observed, due));
  const { isolated } = transaction.outcome;
  const failing = new Map(
    isolated.map(({ source, id, problem }) => [catalog.key({ alias: source, id }), problem.text]),
  );
  for (const rejection of due) {
    const { key } = rejection.input;
    if (quarantine.get(key) !== rejection) continue;
    const message = keysOf(rejection, catalog)
      .map((each) => failing.get(each))
      .find((text) => text !== undefined);
    if (message === undefined) quarantine.release(key);
    else quarantine.set({ ...rejection, message }, observed);
  }
  return isolated.length > 0 ? transaction : undefined;
}

/**
 * Retries the objects whose snippets lacked time or memory in the render `failed`. Any other snippet would only fail
 * again on the same inputs, and a large object would spend its whole work budget on that.
 */
export async function retryTransientFailures(failed: RenderTransaction, scope: RetryScope): Promise<void> {
  const { catalog } = scope;
  const faults = failed.outcome.isolated.filter(({ problem }) => problem.isTransient);
  const keys = new Set(faults.map(({ source, id }) => catalog.key({ alias: source, id })));
  await retrySnippetFailures(scope, (rejection) => keysOf(rejection, catalog).some((key) => keys.has(key)));
}

/**
 * Retries the rejections together, then one by one. The remaining objects must be valid, or another object's error
 * would be blamed on these.
 */
export async function retryRejections(due: readonly Rejection[], scope: RetryScope): Promise<void> {
  const { quarantine, trials, observed } = scope;
  if (due.length > 1 && (await trials.validate(quarantine.apply(observed, due))) === undefined) {
    for (const { input } of due) quarantine.release(input.key);
    return;
  }
  for (const rejection of due) {
    const failure = await trials.validate(quarantine.apply(observed, [rejection]));
    // The entry was released or replaced during the trial, so this result is outdated.
    if (quarantine.get(rejection.input.key) !== rejection) continue;
    if (failure === undefined) quarantine.release(rejection.input.key);
    else if (isSameMessage(failure.message, rejection.message)) quarantine.set(rejection, observed);
    else await attributeAgain(rejection, failure, scope);
  }
}

/**
 * Searches again for the cause when a retried object fails with a new error. It may be another object's fault, such as
 * a bad certificate that nothing used while the route was quarantined.
 */
async function attributeAgain(rejection: Rejection, { reason, message }: Failure, scope: RetryScope): Promise<void> {
  const { quarantine, observed } = scope;
  const { key } = rejection.input;
  const snapshot = quarantine.apply(observed, [rejection]);
  const baseline = quarantine.apply(observed);
  const { rejections, failure } = await search({ ...scope, snapshot, baseline, isExcessive: () => false });
  if (quarantine.get(key) !== rejection) return;
  if (failure !== undefined || rejections.some(({ input }) => input.key === key)) {
    quarantine.set({ ...rejection, reason, message }, observed);
    return;
  }
  quarantine.release(key);
  for (const other of rejections) quarantine.set(other, observed);
}
