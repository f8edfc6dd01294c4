/**
 * The closed form of a rejected object. It takes the object's place in a snapshot, but only snippets that declare
 * `runsWhenRejected` see it, as their `item`. See docs/concepts/isolation.md.
 */
import type { KubeObject } from "./types.ts";

/** Views compare objects by content, so the closed form needs a field that differs. */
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

/** Decided by identity, so an object that carries the marker field is not closed. */
export const isClosedForm = (object: KubeObject | undefined): boolean =>
  object?.[MARKER] === true && originals.has(object);

/** The object behind a closed form; any other object is returned as it is. */
export const originalOf = (object: KubeObject): KubeObject => originals.get(object) ?? object;
