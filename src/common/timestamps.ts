const RFC_3339 = /^\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d(?:\.\d+)?(?:Z|[+-]\d\d:\d\d)$/;

/** Returns the milliseconds since 1970 of an RFC 3339 timestamp, or undefined for other text. */
export function parseTimestamp(text: string): number | undefined {
  const time = RFC_3339.test(text) ? Date.parse(text) : Number.NaN;
  return Number.isNaN(time) ? undefined : time;
}

/** Like `parseTimestamp`, but rejects a day such as February 30 instead of carrying it into the next month. */
export function parseStrictTimestamp(text: string): number | undefined {
  const day = text.slice(0, "YYYY-MM-DD".length);
  const time = parseTimestamp(text);
  return time !== undefined && new Date(day).toISOString().startsWith(day) ? time : undefined;
}
