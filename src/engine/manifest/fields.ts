/** Parses field paths in the form that error messages use. */

/**
 * Splits `spec.maps["a.map"].list[0]` into keys, as far as the field exists in `root`. Keys with dots may also be
 * unquoted, as in the API server's messages.
 */
export function splitField(root: unknown, field: string): string[] {
  const parts = [...field.matchAll(/\[(\d+|"(?:[^"\\]|\\.)*")\]|[^.[]+/g)].map(([plain, quoted]) =>
    quoted?.startsWith('"') === true ? (JSON.parse(quoted) as string) : (quoted ?? plain),
  );
  const keys: string[] = [];
  let value = root;
  let prefix = "";
  for (const part of parts) {
    if (typeof value !== "object" || value === null) break;
    const key = prefix + part;
    prefix = Object.hasOwn(value, key) ? "" : `${key}.`;
    if (prefix !== "") continue;
    keys.push(key);
    value = (value as Record<string, unknown>)[key];
  }
  return keys;
}
