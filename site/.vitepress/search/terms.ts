/** Turns the words of pages and of queries into the terms of the search index. */
import { stemmer } from "stemmer";

const STOP_WORDS = new Set(
  `about am an and any are as at be been but by can cannot could did didn do does doesn don for from get gets got had
  has have how if in instead into is isn it its me my of on or our should so than that the their them then there
  these they this to us use uses using ve want was we were what when where which who why will with won would you your`.split(
    /\s+/,
  ),
);

/** The text of pages still has HTML's character references. */
export const tokenize = (text: string): string[] => text.replaceAll(/&#?\w+;/g, " ").match(/[\p{L}\p{N}]+/gu) ?? [];

/**
 * The terms of a page: its words, and each name such as `HAPTIC_E_KUBE_EXPIRED` or `haproxy.drain.maxWait` as a whole.
 * The `=` before a name keeps searches for a word's prefix from finding it.
 */
export function tokenizePage(text: string): string[] {
  const names = text.match(/[a-z\d]+(?:[-_.][a-z\d]+)+/gi) ?? [];
  return [...tokenize(text), ...names.map((name) => `=${name}`)];
}

export const isStopWord = (word: string): boolean => /^[a-z]$/i.test(word) || STOP_WORDS.has(word.toLowerCase());

/** Short words are mostly acronyms, such as AWS and HTTPS, whose "s" is no plural. */
export function processTerm(word: string): string {
  const lower = word.toLowerCase();
  if (lower.startsWith("=")) return lower;
  if (lower.length <= 3 || lower === "https" || lower === "cors") return lower;
  // Results highlight the term, so it has to be a prefix of "policy" as well as of "policies".
  return stemmer(lower).replace(/(?<=...)i$/, "");
}
