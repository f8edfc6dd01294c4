/** Tries quarantined inputs again, and releases those that are valid now. */
import type { StoreSnapshot } from "../../stores/types.ts";
import type { Rejection } from "./attribution.ts";
import type { InputCatalog } from "./inputs.ts";
import type { Quarantine } from "./quarantine.ts";
import { isSameMessage, search } from "./search.ts";
import type { Failure, Trials } from "./trials.ts";

export interface RetryScope {
  readonly catalog: InputCatalog;
  readonly quarantine: Quarantine;
  readonly trials: Trials;
  readonly observed: StoreSnapshot;
}

/** A failing snippet names its source object, so one render decides all of these. The render gate checks what is released. */
export async function retrySnippetFailures({ catalog, quarantine, trials, observed }: RetryScope): Promise<void> {
  const due = quarantine.list().filter(({ reason }) => reason === "TemplateFailed");
  if (due.length === 0) return;
  const { isolated } = (await trials.render(quarantine.apply(observed, due))).outcome;
  const failing = new Map(
    isolated.map(({ source, id, problem }) => [catalog.key({ alias: source, id }), problem.text]),
  );
  for (const rejection of due) {
    const { key } = rejection.input;
    if (quarantine.get(key) !== rejection) continue;
    const message = failing.get(key);
    if (message === undefined) quarantine.release(key);
    else quarantine.set({ ...rejection, message }, observed);
  }
}

/** Tries them together, then one by one. The accepted inputs must be valid, or another object's error would be reported on these. */
export async function retryRejections(due: readonly Rejection[], scope: RetryScope): Promise<void> {
  const { quarantine, trials, observed } = scope;
  if (due.length > 1 && (await trials.validate(quarantine.apply(observed, due))) === undefined) {
    for (const { input } of due) quarantine.release(input.key);
    return;
  }
  for (const rejection of due) {
    const failure = await trials.validate(quarantine.apply(observed, [rejection]));
    if (quarantine.get(rejection.input.key) !== rejection) continue;
    if (failure === undefined) quarantine.release(rejection.input.key);
    else if (isSameMessage(failure.message, rejection.message)) quarantine.set(rejection, observed);
    else await attributeAgain(rejection, failure, scope);
  }
}

/** A new error may be another object's fault, such as a bad certificate that nothing used while the route was quarantined. */
async function attributeAgain(
  rejection: Rejection,
  { reason, message }: Failure,
  { catalog, quarantine, trials, observed }: RetryScope,
): Promise<void> {
  const { key } = rejection.input;
  const snapshot = quarantine.apply(observed, [rejection]);
  const changes = catalog.changes(snapshot, quarantine.apply(observed));
  const { rejections, failure } = await search({ catalog, trials, snapshot, changes, isExcessive: () => false });
  if (quarantine.get(key) !== rejection) return;
  if (failure !== undefined || rejections.some(({ input }) => input.key === key)) {
    quarantine.set({ ...rejection, reason, message }, observed);
    return;
  }
  quarantine.release(key);
  for (const other of rejections) quarantine.set(other, observed);
}
