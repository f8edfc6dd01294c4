/** A table that the server searches, filters, sorts and pages. Its whole state is in the page's address. */
import { button, byId, make, number, redraw, setText } from "../dom.js";
import { poll } from "./api.js";
import { muted, healthOf, statesOf, status, totalOf } from "./cells.js";
import { findingLine } from "./findings.js";

/** @typedef {{ object: string, health?: import("./cells.js").Health, findings: import("./findings.js").Finding[] }} Row */
/**
 * @template T
 * @typedef {import("./api.js").Basis & { isCustom?: boolean, total: number, counts: import("./cells.js").Counts,
 *   matches: number, offset: number, pageSize: number, rows: T[] }} Page
 */
/**
 * @template T
 * @typedef {{ label: string, name: string, isSortable?: boolean, draw: (row: T) => (Node | string)[] }} Column
 */
/**
 * @template T
 * @typedef {{ view: string, title: string, noun: string, searchHint: string, columns: Column<T>[],
 *   whenEmpty: (page: Page<T>) => string, note?: (page: Page<T>) => string }} Table
 */

const TYPING_MS = 150;
const search = /** @type {HTMLInputElement} */ (byId("search"));
const query = () => new URLSearchParams(location.search);

/** @type {(delayMs?: number) => void} */
let refresh;

/** Sets parameters of the address, and removes those that are "". @param {Record<string, string>} changes */
function navigate(changes, isTyping = false) {
  const url = new URL(location.href);
  for (const [name, value] of Object.entries({ offset: "", ...changes })) {
    if (value === "") url.searchParams.delete(name);
    else url.searchParams.set(name, value);
  }
  if (isTyping) history.replaceState(null, "", url);
  else history.pushState(null, "", url);
  refresh(isTyping ? TYPING_MS : 0);
}

/** @param {import("./cells.js").Counts} counts */
function filters(counts) {
  /** @param {string} health @param {Node | string} label @param {number} count */
  const choice = (health, label, count) => {
    const choose = () => navigate({ health, problems: "" });
    const element = button({ id: `filter-${health || "all"}` }, choose, label, " ", muted(number(count)));
    element.ariaPressed = String(query().get("problems") !== "true" && (query().get("health") ?? "") === health);
    return element;
  };
  /** @param {string} name @param {string} text */
  const removable = (name, text) => {
    const element = button({ class: "removable", text, title: "Remove this filter" }, () => navigate({ [name]: "" }));
    element.ariaPressed = "true";
    return element;
  };
  const object = query().get("object");
  return [
    ...(object ? [removable("object", object)] : []),
    ...(query().get("problems") === "true" ? [removable("problems", "Problems only")] : []),
    choice("", "All", totalOf(counts)),
    ...statesOf(counts).map(({ health, count }) => choice(health, status(health), count)),
  ];
}

/** @param {Omit<Column<never>, "draw">} column */
function heading({ label, name, isSortable }) {
  const cell = make("th", { class: name });
  cell.scope = "col";
  if (isSortable !== true) {
    cell.append(label);
    return cell;
  }
  const isSorted = query().get("sort") === name;
  const isAscending = isSorted && query().get("order") !== "desc";
  if (isSorted) cell.ariaSort = isAscending ? "ascending" : "descending";
  cell.append(
    button({ id: `sort-${name}`, text: label }, () => navigate({ sort: name, order: isAscending ? "desc" : "" })),
  );
  return cell;
}

/**
 * Rows that follow each other with the same findings show them once.
 * @template {Row} T @param {T[]} rows @param {Column<T>[]} columns
 */
function bodies(rows, columns) {
  return rows.map((row, index) => {
    const cells = columns.map(({ label, name, draw }) => make("td", { class: name, data: { label } }, ...draw(row)));
    const body = make("tbody", {}, make("tr", {}, ...cells));
    if (row.findings.length === 0) return body;
    if (JSON.stringify(row.findings) === JSON.stringify(rows[index - 1]?.findings)) {
      cells[0]?.append(make("small", { text: "as above" }));
      return body;
    }
    const below = make("td", {}, ...row.findings.map((finding) => findingLine(finding, row.object)));
    below.colSpan = columns.length - 1;
    body.append(make("tr", { class: "below" }, make("td"), below));
    return body;
  });
}

/** @template {Row} T @param {Table<T>} table @param {Page<T>} page */
function show({ noun, columns: own, whenEmpty, note }, page) {
  const { total, counts, matches, offset, pageSize, rows } = page;
  /** @type {Column<T>[]} */
  const columns = [{ label: "Health", name: "health", isSortable: true, draw: healthOf }, ...own];
  setText("count", matches === total ? "" : `${number(matches)} ${matches === 1 ? "match" : "matches"}`);
  setText("note", note?.(page) ?? "");
  byId("note").hidden = byId("note").textContent === "";
  redraw(byId("filters"), [counts, location.search], () => filters(counts));
  byId("table").hidden = rows.length === 0;
  redraw(byId("table"), [rows, location.search], () => [
    make("thead", {}, make("tr", {}, ...columns.map(heading))),
    ...bodies(rows, columns),
  ]);
  byId("noRows").hidden = rows.length > 0;
  byId("noRows").classList.remove("loading");
  const criterion = search.value.trim() === "" ? "filter" : "search";
  setText("noRows", total === 0 ? whenEmpty(page) : `No ${noun} matches the ${criterion}.`);
  byId("pages").hidden = matches <= pageSize;
  setText("range", `${number(offset + 1)}–${number(offset + rows.length)} of ${number(matches)}`);
  pageButton("previous", offset > 0, Math.max(0, offset - pageSize));
  pageButton("next", offset + pageSize < matches, offset + pageSize);
}

/** The button is never `disabled`, which would drop the focus. @param {string} id @param {boolean} isEnabled @param {number} offset */
function pageButton(id, isEnabled, offset) {
  byId(id).ariaDisabled = String(!isEnabled);
  byId(id).dataset["offset"] = offset === 0 ? "" : String(offset);
}

function readAddress() {
  search.value = query().get("search") ?? "";
  if (query().has("sort")) return;
  const url = new URL(location.href);
  url.searchParams.set("sort", "health");
  history.replaceState(null, "", url);
}

/** @template {Row} T @param {Table<T>} table */
export function startTable(table) {
  setText("tableTitle", table.title);
  byId("table").classList.add(`of-${table.view}`);
  search.placeholder = table.searchHint;
  search.ariaLabel = `Search ${table.view}`;
  search.addEventListener("input", () => navigate({ search: search.value }, true));
  for (const pager of [byId("previous"), byId("next")]) {
    pager.addEventListener("click", () => {
      if (pager.ariaDisabled === "true") return;
      navigate({ offset: pager.dataset["offset"] ?? "" });
      byId("tableTitle").scrollIntoView();
    });
  }
  addEventListener("popstate", () => {
    readAddress();
    refresh();
  });
  readAddress();
  refresh = poll(table.view, (/** @type {Page<T>} */ page) => show(table, page));
}

/** The shortcut that all tables have. @type {Record<string, [string, () => void]>} */
export const SEARCH_KEY = { "/": ["search", () => search.focus()] };
