/** Calls the controller's API, and keeps a view up to date while it is visible. */
import { showAge } from "../data-age.js";
import { byId, setText, short } from "../dom.js";
import { request } from "../request.js";

/** @typedef {{ plan?: string, state?: string, isLeader: boolean }} Basis */

const REFRESH_MS = 3000;

/** Resolves with the JSON body. Rejects with a message for the operator.
 * @param {string} path @param {RequestInit} [options] */
export async function call(path, options) {
  const response = await request(`api/${path}`, options).catch(() => {
    throw new Error("The controller does not respond. Check that it runs and that its port is still forwarded.");
  });
  const body = await response.json().catch(() => ({ error: `The response (${response.status}) is incomplete.` }));
  if (body.error !== undefined) throw new Error([body.error, body.hint].filter(Boolean).join(" "));
  if (!response.ok) throw new Error(`A proxy in front of the controller answers ${response.status}.`);
  return body;
}

/** @param {unknown} error */
export const messageOf = (error) => (error instanceof Error ? error.message : String(error));

/** @param {Basis} basis */
function describeBasis({ plan, state, isLeader }) {
  const role = isLeader ? "leader" : "standby";
  if (plan === undefined) return `${role} · no plan yet`;
  return `${role} · plan ${short(plan)} · ${state === "deployed" ? "deployed" : "as rendered here"}`;
}

/**
 * Polls a view's data with the query of the page's address. After a failure, the last data stays, dimmed.
 * @template {Basis} T
 * @param {string} view @param {(data: T) => void} show
 * @returns {(delayMs?: number) => void} Loads the data again, after the address has changed.
 */
export function poll(view, show) {
  const content = byId("content");
  let timer = 0;
  /** Only the response to the newest request is shown. */
  let requests = 0;

  /** @param {number} delayMs */
  const schedule = (delayMs) => {
    clearTimeout(timer);
    if (!document.hidden) timer = window.setTimeout(() => void load(), delayMs);
  };
  const load = async () => {
    const number = ++requests;
    const sentAt = Date.now();
    /** @type {T | string} */
    const data = await call(view + location.search).catch(messageOf);
    if (number !== requests) return;
    schedule(REFRESH_MS);
    byId("failure").hidden = typeof data !== "string";
    content.classList.toggle("outdated", typeof data === "string");
    content.ariaBusy = "false";
    if (typeof data === "string") return setText("failure", data);
    showAge(sentAt);
    setText("who", describeBasis(data));
    show(data);
  };
  const refresh = (delayMs = 0) => {
    requests += 1;
    content.ariaBusy = "true";
    schedule(delayMs);
  };
  document.addEventListener("visibilitychange", () => schedule(0));
  refresh();
  return refresh;
}
