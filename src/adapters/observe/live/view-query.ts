/** The query parameters of the live page's views. The page's address has the same ones. */

/** Only routes can be `idle`, without a recent request, or `unknown`. */
const HEALTHS = ["failing", "warning", "healthy", "idle", "unknown"] as const;

/** The columns that each table can be sorted by, besides `health`. */
const SORT_COLUMNS = {
  routes: ["host", "object", "expiry", "endpoints"],
  certificates: ["object", "expiry", "routes"],
  pods: ["object", "version", "change"],
} as const;

type Table = keyof typeof SORT_COLUMNS;
export type SortColumn<T extends Table> = (typeof SORT_COLUMNS)[T][number];
export type Health = (typeof HEALTHS)[number];

export interface TableQuery {
  readonly view: Table;
  /** Search words. A row must contain all of them. */
  readonly search: string;
  readonly onlyProblems: boolean;
  readonly health: Health | undefined;
  /** Keeps the rows that depend on this object, given as `Kind namespace/name`. */
  readonly object: string | undefined;
  readonly sort: string | undefined;
  readonly isDescending: boolean;
  readonly offset: number;
}

export type ViewQuery = TableQuery | { readonly view: "health" } | { readonly view: "route"; readonly id: string };

const MAX_SEARCH_LENGTH = 200;

export const isView = (name: string): name is ViewQuery["view"] =>
  name === "health" || name === "route" || Object.hasOwn(SORT_COLUMNS, name);

export function parseViewQuery(view: ViewQuery["view"], query: URLSearchParams): ViewQuery | { error: string } {
  if (view === "health") return { view };
  if (view === "route") return { view, id: query.get("id") ?? "" };
  const read = (name: string): string | undefined => query.get(name) || undefined;
  const search = read("search") ?? "";
  const offset = Number(read("offset") ?? 0);
  if (search.length > MAX_SEARCH_LENGTH) return { error: `A search has at most ${MAX_SEARCH_LENGTH} characters.` };
  if (!Number.isSafeInteger(offset) || offset < 0) return { error: "offset must be a whole number from 0." };
  const choices = { health: HEALTHS, sort: ["health", ...SORT_COLUMNS[view]], order: ["asc", "desc"] };
  for (const [name, values] of Object.entries<readonly string[]>(choices)) {
    if (!values.includes(read(name) ?? values[0]!)) return { error: `${name} must be one of ${values.join(", ")}.` };
  }
  return {
    view,
    search,
    onlyProblems: read("problems") === "true",
    health: HEALTHS.find((health) => health === read("health")),
    object: read("object"),
    sort: read("sort"),
    isDescending: read("order") === "desc",
    offset,
  };
}
