/** Searches, sorts and pages one table of the live page, without blocking the controller's event loop. */
import type { Health, TableQuery } from "../../adapters/observe/index.ts";
import type { Finding } from "../findings/index.ts";
import { forEachSliced } from "../route-table/maps/plan-text.ts";
import { type Address, parseAddress } from "./search.ts";

export interface Assessed {
  /** Absent for a row that is listed only for its findings, and is not counted. */
  readonly health?: Health | undefined;
  readonly findings: readonly Finding[];
}

export interface Entry<T> {
  readonly row: T;
  /** The lowercase text that a search looks in. */
  readonly text: string;
  /** The objects that the row depends on, as `Kind namespace/name`. */
  readonly objects: readonly string[];
}

/** `idle` and `unknown` are absent if no row has them. */
export type Counts = Record<"failing" | "warning" | "healthy", number> & Partial<Record<Health, number>>;

export interface Page<T> {
  readonly total: number;
  readonly problems: number;
  /** Of the rows that the search and the object select, whatever health is asked for. */
  readonly counts: Counts;
  readonly matches: number;
  readonly offset: number;
  readonly pageSize: number;
  readonly rows: readonly T[];
}

/** Rows without a value come last in both directions. */
type SortKey<T> = (row: T) => string | number | undefined;

/** Gives 0 to the rows that have nothing to do with the address. Those with higher ratings come first. */
type AddressRating<T> = (address: Address) => (row: T) => number;

const PAGE_SIZE = 50;
const MAX_WORDS = 8;
const RANKS: Record<Health, number> = { failing: 0, warning: 1, unknown: 2, healthy: 3, idle: 4 };
const WITHOUT_PROBLEM: readonly Health[] = ["healthy", "idle", "unknown"];

export function healthOfFindings(findings: readonly Finding[]): Health {
  if (findings.some(({ severity }) => severity === "error")) return "failing";
  return findings.length > 0 ? "warning" : "healthy";
}

export function toEntry<T extends Assessed>(row: T, words: readonly string[], objects: readonly string[]): Entry<T> {
  const findings = row.findings.map(({ code, cause }) => `${code} ${cause}`);
  return { row, objects, text: [...words, ...findings].join("\n").toLowerCase() };
}

/** The text that a search word must match. Of a URL, that is the host and path. */
function textOf(word: string, address: Address | undefined): string {
  if (address === undefined || address.isBareHost) return word.replace(/^https?:\/\//i, "").toLowerCase();
  return (address.url.hostname + address.url.pathname.replace(/^\/$/, "")).toLowerCase();
}

function count(counts: Counts, { health }: Assessed): void {
  if (health !== undefined) counts[health] = (counts[health] ?? 0) + 1;
}

export class Listing<T extends Assessed> {
  readonly counts: Counts = { failing: 0, warning: 0, healthy: 0 };
  readonly #entries: readonly Entry<T>[];
  readonly #keys: Readonly<Record<string, SortKey<T>>>;
  readonly #rateAddress: AddressRating<T>;
  readonly #sorted = new Map<string, Promise<readonly Entry<T>[]>>();

  /** The entries' order is the default one, and breaks ties in the others. */
  constructor(
    entries: readonly Entry<T>[],
    keys: Readonly<Record<string, SortKey<T>>>,
    rateAddress: AddressRating<T> = () => () => 0,
  ) {
    this.#rateAddress = rateAddress;
    this.#entries = entries;
    this.#keys = { health: ({ health }) => health && RANKS[health], ...keys };
    for (const { row } of entries) count(this.counts, row);
  }

  /** One page of the rows that match. An offset beyond the end gives the last page. */
  async page(query: TableQuery): Promise<Page<T>> {
    const { search, onlyProblems, health, object, offset: wanted } = query;
    const words = (search.match(/\S+/g) ?? []).slice(0, MAX_WORDS).map((word) => {
      const address = parseAddress(word);
      return { text: textOf(word, address), rate: address && this.#rateAddress(address) };
    });
    const byRating = new Map<number, T[]>();
    const counts = Object.fromEntries(Object.keys(this.counts).map((each) => [each, 0])) as Counts;
    await forEachSliced(await this.#inOrder(query), (entry) => {
      const { row, objects } = entry;
      if (object !== undefined && !objects.includes(object)) return;
      const ratings = words.map(({ rate }) => rate?.(row) ?? 0);
      if (!words.every(({ text }, index) => ratings[index]! > 0 || entry.text.includes(text))) return;
      count(counts, row);
      if (onlyProblems && row.health !== undefined && WITHOUT_PROBLEM.includes(row.health)) return;
      if (health !== undefined && row.health !== health) return;
      const rating = Math.max(0, ...ratings);
      if (!byRating.has(rating)) byRating.set(rating, []);
      byRating.get(rating)!.push(row);
    });
    const found = [...byRating].sort(([a], [b]) => b - a).flatMap(([, rows]) => rows);
    const offset = wanted < found.length ? wanted : Math.max(0, Math.ceil(found.length / PAGE_SIZE) - 1) * PAGE_SIZE;
    return {
      total: this.#entries.length,
      problems: WITHOUT_PROBLEM.reduce((rest, each) => rest - (this.counts[each] ?? 0), this.#entries.length),
      counts,
      matches: found.length,
      offset,
      pageSize: PAGE_SIZE,
      rows: found.slice(offset, offset + PAGE_SIZE),
    };
  }

  async #inOrder({ sort, isDescending }: TableQuery): Promise<readonly Entry<T>[]> {
    if (sort === undefined) return this.#entries;
    const id = `${sort} ${isDescending}`;
    if (!this.#sorted.has(id)) this.#sorted.set(id, this.#sort(this.#keys[sort]!, isDescending));
    return this.#sorted.get(id)!;
  }

  /** Groups in time slices and then sorts only the distinct values, which is the one step that cannot yield. */
  async #sort(keyOf: SortKey<T>, isDescending: boolean): Promise<Entry<T>[]> {
    const groups = new Map<ReturnType<SortKey<T>>, Entry<T>[]>();
    await forEachSliced(this.#entries, (entry) => {
      const key = keyOf(entry.row);
      if (!groups.has(key)) groups.set(key, []);
      groups.get(key)!.push(entry);
    });
    const keys = [...groups.keys()].filter((key) => key !== undefined);
    keys.sort((a, b) => (a < b === isDescending ? 1 : -1));
    return [...keys, undefined].flatMap((key) => groups.get(key) ?? []);
  }
}
