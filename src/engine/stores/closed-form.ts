/**
 * A closed form is a marked copy of an object that was rejected for breaking the configuration. It lets templates fail
 * closed: they reserve the object's hosts and paths without serving traffic. It takes the object's place in a snapshot,
 * but only snippets that declare `runsWhenRejected` see it, as their `item`. See docs/concepts/isolation.md.
 */
import type { KubeObject } from "./types.ts";

/** Snapshots compare objects by content, so the closed form needs a field that the original lacks. */
const MARKER = "haproxy-haptic.org/rejected";

const closedForms = new WeakMap<KubeObject, KubeObject>();
const originals = new WeakMap<KubeObject, KubeObject>();

export function closedFormOf(object: KubeObject): KubeObject {
  let closed = closedForms.get(object);
  if (closed === undefined) {
    closed = Object.freeze({ ...object, [MARKER]: true });
    closedForms.set(object, closed);
    originals.set(closed, object);
  }
  return closed;
}

/** Checks the object's identity, so that a user's object with the marker field does not count as a closed form. */
export const isClosedForm = (object: KubeObject | undefined): boolean =>
  object?.[MARKER] === true && originals.has(object);

/** The object behind a closed form; any other object is returned as it is. */
export const originalOf = (object: KubeObject): KubeObject => originals.get(object) ?? object;
