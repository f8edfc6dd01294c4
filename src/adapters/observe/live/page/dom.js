/** Helpers that create and find DOM elements. Text is never parsed as HTML. */

/** @param {string} id @returns {HTMLElement} */
export function byId(id) {
  const found = document.getElementById(id);
  if (found === null) throw new Error(`no element #${id}`);
  return found;
}

/**
 * @template {keyof HTMLElementTagNameMap} K
 * @param {K} tag
 * @param {{ class?: string, text?: string, title?: string, id?: string, data?: Record<string, string> }} [options]
 * @param {...(Node | string)} children
 * @returns {HTMLElementTagNameMap[K]}
 */
export function make(tag, options = {}, ...children) {
  const element = document.createElement(tag);
  if (options.class !== undefined) element.className = options.class;
  if (options.text !== undefined) element.textContent = options.text;
  if (options.id !== undefined) element.id = options.id;
  if (options.title !== undefined) element.title = options.title;
  for (const [key, value] of Object.entries(options.data ?? {})) element.dataset[key] = value;
  element.append(...children);
  return element;
}

/** A link to a view of this page.
 * @param {string} view @param {Record<string, string>} query @param {...(Node | string)} children */
export function link(view, query, ...children) {
  const element = make("a", {}, ...children);
  element.href = Object.keys(query).length === 0 ? view : `${view}?${new URLSearchParams(query)}`;
  return element;
}

/** @param {Parameters<typeof make>[1]} options @param {() => void} onClick @param {...(Node | string)} children */
export function button(options, onClick, ...children) {
  const element = make("button", options, ...children);
  element.type = "button";
  element.addEventListener("click", onClick);
  return element;
}

/** @param {string} id @param {string} text Unchanged text is left alone, so that screen readers do not repeat it. */
export function setText(id, text) {
  if (byId(id).textContent !== text) byId(id).textContent = text;
}

/** @type {WeakMap<Element, string>} */
const drawn = new WeakMap();

/**
 * Replaces an element's content if its data has changed, and gives the focus back to the same link or button.
 * @param {Element} container @param {unknown} data @param {() => (Node | string)[]} draw
 */
export function redraw(container, data, draw) {
  const key = JSON.stringify(data);
  if (drawn.get(container) === key) return;
  drawn.set(container, key);
  /** @param {Element} control */
  const nameOf = (control) => control.id || (control.getAttribute("href") ?? control.textContent);
  const controls = (/** @type {string | null} */ name) =>
    [...container.querySelectorAll(":is(a, button)")].filter((control) => nameOf(control) === name);
  const focused = container.contains(document.activeElement) ? document.activeElement : null;
  const position = focused === null ? -1 : controls(nameOf(focused)).indexOf(focused);
  container.replaceChildren(...draw());
  const successor = focused === null ? undefined : controls(nameOf(focused))[position];
  if (successor instanceof HTMLElement) successor.focus({ preventScroll: true });
}

/** @param {number} count */
export const number = (count) => count.toLocaleString("en");

/** @param {number} count @param {string} noun */
export const counted = (count, noun) => `${number(count)} ${noun}${count === 1 ? "" : "s"}`;

/** @param {string} tag @param {Record<string, string | number>} attributes @param {...(Node | string)} children */
export function makeSvg(tag, attributes = {}, ...children) {
  const element = document.createElementNS("http://www.w3.org/2000/svg", tag);
  for (const [key, value] of Object.entries(attributes)) element.setAttribute(key, String(value));
  element.append(...children);
  return element;
}

/**
 * Highlights an element and lets it fade. It alternates between two identical classes, so that each call restarts the
 * animation.
 * @param {Element} element @param {string} name
 */
export function flash(element, name) {
  const second = element.classList.contains(`${name}-a`);
  element.classList.remove(`${name}-a`, `${name}-b`);
  element.classList.add(second ? `${name}-b` : `${name}-a`);
}

/** Formats a duration for display. @param {number | undefined | null} value */
export function ms(value) {
  if (value === undefined || value === null) return "";
  if (value < 10) return `${value.toFixed(1)} ms`;
  if (value < 1000) return `${Math.round(value)} ms`;
  return value < 60_000 ? `${(value / 1000).toFixed(1)} s` : `${Math.round(value / 60_000)} min`;
}

/** @param {string} plan */
export const short = (plan) => (plan === "" ? "none" : plan.slice(0, 8));

/** In the browser's time zone, with the date unless it is today. @param {Date} date */
export function dayAndTime(date) {
  const isToday = date.toDateString() === new Date().toDateString();
  const day = isToday ? "" : `${date.toLocaleDateString("en", { month: "short", day: "numeric" })}, `;
  return day + date.toTimeString().slice(0, 8);
}

/** @param {number} at */
export const clock = (at) =>
  new Date(at).toTimeString().slice(0, 8) +
  `.${String(at % 1000)
    .padStart(3, "0")
    .slice(0, 3)}`;

/**
 * Returns the innermost of an actor's active states, without the machine's name, such as `open.idle`.
 * @param {readonly string[]} states
 */
export function leaves(states) {
  return states
    .filter((id) => id.includes(".") && !states.some((other) => other.startsWith(`${id}.`)))
    .map((id) => id.slice(id.indexOf(".") + 1));
}
