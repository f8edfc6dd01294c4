/** The wrong results of the last release that today's code corrects. Empty the list after a release. */
export interface Correction {
  /** Matches the lines that the replay prints for it. Name the route, the field and both values. */
  readonly difference: RegExp;
  /** A part of its line under "Corrected results" or "Security fixes" in the next release's notes. */
  readonly note: string;
}

export const CORRECTED_RESULTS: readonly Correction[] = [
  {
    difference: /^(.*\brate limit[^(]*\((annotation|policy)\)|rate-limit\.md).*: headers\.retry-after was absent, is /,
    note: "HAPTIC's own rate limits send `Retry-After`",
  },
  {
    difference: /\bcompression \((annotation|policy)\).*: headers\.vary was absent, is "Accept-Encoding"$/,
    note: "also gets `Vary: Accept-Encoding`",
  },
];
