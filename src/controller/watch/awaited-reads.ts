/** Finds the unreadable objects that a new leader's first plan waits for, from their `objectRead` actors. */
import { type ActorRefFrom, type SnapshotFrom, waitFor } from "xstate";
import { objectReadMachine } from "../../../machines/controller/objectRead.ts";
import type { RunningActors } from "../actors/actor-registry.ts";

type Registry = Pick<RunningActors, "list">;
type Read = ActorRefFrom<typeof objectReadMachine>;

const PREFIX = `${objectReadMachine.id}:`;
/** The record shares a Secret with the quarantine. */
const MAX_RECORDED = 1_000;

/** By `resource/namespace/name`. */
const listReads = (actors: Registry): (readonly [string, Read])[] =>
  [...actors.list()].flatMap(([name, actor]) => (name.startsWith(PREFIX) ? [[name.slice(PREFIX.length), actor]] : []));

/** A stale object is not awaited, because its edit may be a revocation. */
const isAwaited = ({ status, context }: SnapshotFrom<Read>): boolean =>
  status === "active" && context.isTransient && context.missed?.hasContent === false;

/** The objects whose routes this leader may have closed. Its successor need not wait for them. */
export const listUnreadable = (actors: Registry): string[] =>
  listReads(actors)
    .filter(([, actor]) => actor.getSnapshot().hasTag("closesRoutes"))
    .slice(0, MAX_RECORDED)
    .map(([object]) => object);

export const findAwaited = (actors: Registry, unreadableBefore: ReadonlySet<string>): Map<string, Read> =>
  new Map(listReads(actors).filter(([object, read]) => !unreadableBefore.has(object) && isAwaited(read.getSnapshot())));

/** Resolves when none of the reads is awaited any more, or the signal aborts. */
export async function settleReads(reads: Iterable<Read>, signal: AbortSignal): Promise<void> {
  for (const read of reads) await Promise.allSettled([waitFor(read, (state) => !isAwaited(state), { signal })]);
}
