/** The Routes view. The server searches and pages, and is polled only while the view is visible. */
import { byId, short } from "../dom.js";
import { explain } from "./explain-box.js";
import { call, messageOf } from "./route-api.js";
import { routeRows } from "./route-rows.js";
import { toggleTheme } from "../theme.js";

/**
 * @typedef {{ plan: string, state: string, isCustom: boolean, total: number, problems: number, matches: number,
 *   offset: number, pageSize: number, rows: import("./route-rows.js").Route[] }} RoutePage
 */

const REFRESH_MS = 3000;
const TYPING_MS = 150;

const search = /** @type {HTMLInputElement} */ (byId("search"));
const table = /** @type {HTMLTableElement} */ (byId("routes"));
const initial = new URLSearchParams(location.search);
search.value = initial.get("search") ?? "";
let onlyProblems = initial.get("problems") === "true";
let offset = 0;
let pageSize = 0;
let shownRows = "";
let timer = 0;
/** Only the response to the newest request is shown. */
let requests = 0;

/** @param {number} count */
const number = (count) => count.toLocaleString("en");

/** @param {string} id @param {string} text Unchanged text is left alone, so that screen readers do not repeat it. */
function setText(id, text) {
  if (byId(id).textContent !== text) byId(id).textContent = text;
}

/** @param {RoutePage} page */
function emptyText({ total, isCustom }) {
  if (total > 0) return search.value.trim() === "" ? "No route has a problem." : "No route matches the search.";
  if (isCustom) return "The templates declare no backends. You can still explain a URL.";
  return "No routes yet. If you have created one, check its ingress class or its parentRefs.";
}

/** @param {RoutePage} page */
function show(page) {
  const { plan, state, total, problems, matches, rows } = page;
  ({ offset, pageSize } = page);
  const where = state === "deployed" ? "deployed" : "as rendered here; only the leader knows what the pods have";
  setText("plan", `plan ${short(plan)} · ${where}`);
  const counted = matches === total ? number(total) : `${number(matches)} of ${number(total)}`;
  const entries = `${counted} ${total === 1 ? "entry" : "entries"}`;
  setText("count", problems === 0 ? entries : `${entries} · ${number(problems)} with a problem`);
  byId("custom").hidden = !page.isCustom;
  table.hidden = rows.length === 0;
  byId("noRoutes").hidden = rows.length > 0;
  setText("noRoutes", emptyText(page));
  byId("pages").hidden = matches <= pageSize;
  setText("range", `${number(offset + 1)}–${number(offset + rows.length)} of ${number(matches)}`);
  byId("previous").toggleAttribute("disabled", offset === 0);
  byId("next").toggleAttribute("disabled", offset + pageSize >= matches);
  // Redrawing would lose the focus and the selection.
  if (shownRows === JSON.stringify(rows)) return;
  shownRows = JSON.stringify(rows);
  table.replaceChildren(table.tHead ?? "", ...rows.map((row) => routeRows(row, (url) => void explain(url))));
}

async function load() {
  const request = ++requests;
  const query = new URLSearchParams({ search: search.value, problems: String(onlyProblems), offset: String(offset) });
  /** @type {RoutePage | string} */
  const page = await call(`routes?${query}`).catch(messageOf);
  if (request !== requests) return;
  byId("failure").hidden = typeof page !== "string";
  table.classList.toggle("outdated", typeof page === "string");
  if (typeof page === "string") {
    setText("failure", page);
    byId("noRoutes").hidden = true;
  } else show(page);
  table.ariaBusy = "false";
  schedule(REFRESH_MS);
}

/** @param {number} delayMs */
function schedule(delayMs) {
  clearTimeout(timer);
  if (!document.hidden) timer = window.setTimeout(() => void load(), delayMs);
}

/** @param {number} wantedOffset @param {number} delayMs */
function change(wantedOffset, delayMs = 0) {
  requests += 1;
  offset = Math.max(0, wantedOffset);
  table.ariaBusy = "true";
  byId("problems").setAttribute("aria-pressed", String(onlyProblems));
  const query = new URLSearchParams();
  if (search.value !== "") query.set("search", search.value);
  if (onlyProblems) query.set("problems", "true");
  history.replaceState(null, "", query.size === 0 ? "routes" : `routes?${query}`);
  schedule(delayMs);
}

/** @param {number} pages */
function turn(pages) {
  change(offset + pages * pageSize);
  byId("routesTitle").scrollIntoView();
}

search.addEventListener("input", () => change(0, TYPING_MS));
byId("problems").addEventListener("click", () => {
  onlyProblems = !onlyProblems;
  change(0);
});
byId("previous").addEventListener("click", () => turn(-1));
byId("next").addEventListener("click", () => turn(1));
byId("theme").addEventListener("click", toggleTheme);
document.addEventListener("visibilitychange", () => schedule(0));
document.addEventListener("keydown", (event) => {
  if (event.ctrlKey || event.metaKey || event.altKey) return;
  if (event.target instanceof HTMLInputElement || event.target instanceof HTMLSelectElement) return;
  const action = { "/": () => search.focus(), e: () => byId("url").focus(), t: toggleTheme }[event.key];
  if (action === undefined) return;
  event.preventDefault();
  action();
});
change(0);
