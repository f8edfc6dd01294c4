/**
 * Receives the controller's event stream. A browser opens at most six connections to one server, so its tabs share one
 * stream: the tab that holds a lock connects, and passes the frames on to the others.
 */
import { TIMEOUT_MS } from "../request.js";

/**
 * @typedef {{ type: "full" | "tick", data: string } | { type: "lost" }} Frame
 * @typedef {{ full: (data: any) => void, tick: (data: any) => void, lost: () => void }} Handlers
 */

const ADDRESS = new URL("stream", location.href).href;
const RETRY_MS = 1000;
/** A tab sends this to the others when it needs a full frame. */
const JOINED = "joined";

/**
 * Keeps the stream open until the signal aborts. EventSource alone gives up after a 502, and never notices silence.
 * @param {(frame: Frame) => void} receive @param {AbortSignal} signal
 * @returns {() => void} Connects again, which starts with a full frame.
 */
function keepOpen(receive, signal) {
  /** @type {EventSource | undefined} */
  let source;
  let timer = 0;
  /** @param {number} delayMs */
  const connectIn = (delayMs) => {
    clearTimeout(timer);
    timer = window.setTimeout(connect, delayMs);
  };
  const connect = () => {
    source?.close();
    source = new EventSource(ADDRESS);
    connectIn(TIMEOUT_MS);
    source.addEventListener("error", () => {
      source?.close();
      connectIn(RETRY_MS);
      receive({ type: "lost" });
    });
    for (const type of /** @type {const} */ (["full", "tick"])) {
      source.addEventListener(type, ({ data }) => {
        connectIn(TIMEOUT_MS);
        receive({ type, data });
      });
    }
  };
  signal.addEventListener("abort", () => {
    clearTimeout(timer);
    source?.close();
  });
  connect();
  return connect;
}

/** @param {(frame: Frame) => void} receive @param {AbortSignal} signal */
function share(receive, signal) {
  const tabs = new BroadcastChannel(ADDRESS);
  /** Defined while this tab holds the lock. @type {(() => void) | undefined} */
  let reconnect;
  tabs.addEventListener("message", ({ data }) => (data === JOINED ? reconnect?.() : receive(data)));
  signal.addEventListener("abort", () => tabs.close());
  // eslint-disable-next-line unicorn/require-post-message-target-origin -- a BroadcastChannel takes no origin
  const tellOtherTabs = (/** @type {Frame | typeof JOINED} */ message) => tabs.postMessage(message);
  tellOtherTabs(JOINED);
  const holdLock = async () => {
    if (signal.aborted) return;
    reconnect = keepOpen((frame) => {
      tellOtherTabs(frame);
      receive(frame);
    }, signal);
    await new Promise((resolve) => signal.addEventListener("abort", resolve));
  };
  // The request is rejected if the signal aborts while another tab holds the lock.
  navigator.locks.request(ADDRESS, { signal }, holdLock).catch(() => {});
}

/** Calls `full` first, and again after each new connection. @param {Handlers} handlers @returns {() => void} Stops. */
export function followStream(handlers) {
  const stopped = new AbortController();
  let hasFullFrame = false;
  /** @param {Frame} frame */
  const receive = (frame) => {
    if (frame.type === "lost") return handlers.lost();
    hasFullFrame ||= frame.type === "full";
    if (hasFullFrame) handlers[frame.type](JSON.parse(frame.data));
  };
  // Browsers have locks only on loopback addresses and with TLS.
  if (isSecureContext) share(receive, stopped.signal);
  else keepOpen(receive, stopped.signal);
  return () => stopped.abort();
}
