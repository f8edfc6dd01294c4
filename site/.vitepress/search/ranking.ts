/** Ranks the manual's sections for a query. VitePress's search box imports this module in place of MiniSearch. */
import MiniSearch, { type Options, type SearchResult } from "minisearch";
import { isStopWord, processTerm, tokenize } from "./terms.ts";

/** The factor for each further section of a page, so that one page does not fill the list. */
const REPEATED_PAGE = 0.6;
const MIN_PREFIX = 4;

/** Instructions come before references, and those before history and pages for contributors. */
function weighPage(id: string): number {
  if (/\/(adr|releases|statecharts|development)\/|\/contributing\./.test(id)) return 0.3;
  return /\/(guides|recipes)\/(?!#|migrate-)/.test(id) ? 1 : 0.7;
}

function findWord(index: MiniSearch, word: string): SearchResult[] {
  const attempts = [
    { prefix: word.length >= MIN_PREFIX },
    { prefix: true },
    { fuzzy: /\d/.test(word) ? false : 0.25 },
    // A half-typed word can be longer than its stem: "certifica" and "certif".
    { processTerm: (term: string) => term.toLowerCase().slice(0, Math.max(MIN_PREFIX, term.length - 3)) },
  ];
  for (const attempt of attempts) {
    const results = index.search(word, attempt);
    if (results.length > 0) return results;
  }
  return [];
}

/** A section need not have every word of a question, but it ranks by the share that it has. Rare words count more. */
function scoreSections(index: MiniSearch, words: readonly string[]): SearchResult[] {
  const matches = words.flatMap((word) => {
    const results = findWord(index, word);
    const rarity = Math.log(1 + index.documentCount / results.length);
    return results.map((result) => ({ result, rarity }));
  });
  const sections = new Map<string, { result: SearchResult; rarity: number }>();
  for (const { result, rarity } of matches) {
    const section = sections.get(result.id);
    if (section === undefined) sections.set(result.id, { result, rarity });
    else {
      section.rarity += rarity;
      section.result.score += result.score;
      Object.assign(section.result.match, result.match);
    }
  }
  return [...sections].map(([id, { result, rarity }]) => ({
    ...result,
    score: result.score * rarity * weighPage(id),
  }));
}

/** The sections that have the whole query as a name, such as an error code, an annotation or a Helm value. */
function findName(index: MiniSearch, query: string): Set<string> {
  const name = query.trim().replace(/^-+/, "");
  return new Set(index.search(name, { tokenize: () => [`=${name}`] }).map(({ id }) => id));
}

function search(index: MiniSearch, query: string): SearchResult[] {
  const words = [...new Set(tokenize(query.toLowerCase()))];
  const keywords = words.filter((word) => !isStopWord(word));
  const byScore = (a: SearchResult, b: SearchResult): number => b.score - a.score;
  const results = scoreSections(index, keywords.length > 0 ? keywords : words).sort(byScore);
  const factors = new Map<string, number>();
  for (const result of results) {
    const [page] = result.id.split("#");
    const factor = factors.get(page) ?? 1;
    result.score *= factor;
    factors.set(page, factor * REPEATED_PAGE);
  }
  const exact = findName(index, query);
  return results.sort((a, b) => Number(exact.has(b.id)) - Number(exact.has(a.id)) || byScore(a, b));
}

export default {
  loadJSON(json: string, { fields, storeFields }: Options) {
    // With MiniSearch's defaults, a long table that has each word somewhere beats a short section on the subject.
    const searchOptions = { boost: { title: 2 }, bm25: { k: 1.2, b: 0.7, d: 0.1 } };
    const index = MiniSearch.loadJSON(json, { fields, storeFields, tokenize, processTerm, searchOptions });
    return { search: (query: string) => search(index, query) };
  },
};
