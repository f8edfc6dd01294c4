/** Lets equal strings share their memory. */

/** V8 hashes a very long string by its length alone, and such strings rarely repeat. */
const MAX_LENGTH = 1024;
const NO_PROPERTIES: object = Object.create(null) as object;

/**
 * For strings that are kept long. V8 enters each property name that it looks up into a weak table, and replaces equal
 * strings with that entry. This also frees the parts of a concatenated string, and the parent of a substring.
 */
export function intern(text: string): string {
  if (text.length <= MAX_LENGTH) Reflect.has(NO_PROPERTIES, text);
  return text;
}

/** Interns every string in a JSON value. */
export function internAll(value: unknown): void {
  if (typeof value === "string") intern(value);
  else if (typeof value === "object" && value !== null) for (const member of Object.values(value)) internAll(member);
}
