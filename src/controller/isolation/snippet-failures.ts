/**
 * Decides which objects to exclude from renders (quarantine) when snippets that run once per object fail. A snippet's
 * earlier output is never served instead, because it may rest on access that has since been revoked.
 */
import type { IsolatedFault } from "../../engine/render/types.ts";
import type { ObjectKey, StoreSnapshot } from "../../engine/stores/types.ts";
import type { Rejection } from "./attribution.ts";
import type { RevisionHistory } from "./history.ts";
import { exclude, type Input, type InputCatalog } from "./inputs.ts";
import { bisect, type Trials } from "./trials.ts";

export interface SnippetScope {
  readonly catalog: InputCatalog;
  readonly history: RevisionHistory;
  readonly trials: Trials;
  /** The inputs on which the snippets failed. */
  readonly snapshot: StoreSnapshot;
  /** The last inputs on which no snippet failed. */
  readonly rendered: StoreSnapshot | undefined;
}

const sourceOf = ({ source, id }: IsolatedFault): ObjectKey => ({ alias: source, id });

const reject = (input: Input, { problem }: IsolatedFault, related: readonly ObjectKey[] = []): Rejection => ({
  input,
  reason: "TemplateFailed",
  message: problem.text,
  related,
});

/** Returns at least one rejection. Render again with them applied, because the other failures may be consequences. */
export async function blameSnippetFailures(
  faults: readonly IsolatedFault[],
  scope: SnippetScope,
): Promise<Rejection[]> {
  const { catalog, history, snapshot, rendered } = scope;
  // A failing object that has itself changed is the likeliest cause, so blame those first.
  const changed = faults.filter(
    ({ source, id }) => snapshot.alias(source)?.get(id) !== rendered?.alias(source)?.get(id),
  );
  if (changed.length > 0) {
    return changed.map((fault) =>
      reject(history.stepDown(catalog.input(sourceOf(fault), snapshot, rendered)!, snapshot), fault),
    );
  }
  const close = (fault: IsolatedFault): Rejection => reject(catalog.input(sourceOf(fault), snapshot)!, fault);
  const closable = faults.filter((fault) => catalog.isClosable(sourceOf(fault)));
  if (closable.length > 0) return closable.map(close);
  // The failing object cannot be replaced by a placeholder, and others may depend on it. So quarantine the change that
  // broke it, if there is one.
  const fault = faults[0]!;
  const cause = await findCause(fault, scope);
  return [cause === undefined ? close(fault) : reject(history.stepDown(cause, snapshot), fault, [sourceOf(fault)])];
}

/** The first change that makes the snippet fail. Deletions are never blamed, so they always take effect. */
async function findCause(
  { source, id }: IsolatedFault,
  { catalog, trials, snapshot, rendered }: SnippetScope,
): Promise<Input | undefined> {
  const changes = catalog.changes(snapshot, rendered).filter(({ isDeletion }) => !isDeletion);
  const failsWith = async (count: number): Promise<boolean> => {
    const { isolated } = (await trials.render(exclude(snapshot, changes.slice(count)))).outcome;
    return isolated.some((other) => other.source === source && other.id === id);
  };
  return (await failsWith(0)) ? undefined : changes[await bisect(changes.length, failsWith)];
}
