/**
 * How today's chart renders the values of the last release differently. Each pattern matches facts in the form that a
 * failure of released-values.test.ts prints. Empty the lists when LAST_RELEASE moves.
 */

/** New objects, fields and permissions. These patterns do not excuse a fact that is changed or removed. */
export const ADDITIONS: RegExp[] = [
  // Without the gateway library too.
  /\.extraContext\.gateway\.sidecarPorts\./,
];

/** Different text with the same effect. */
export const EQUIVALENTS: RegExp[] = [];

/** `note` quotes the release notes. */
export const CHANGES: { note: string; facts: RegExp[] }[] = [];
