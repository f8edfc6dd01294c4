/** Requests to the controller. A tunnel can hang without ever failing, so each has a time limit. */

/** How long the page waits for a response, or for the stream's next frame. */
export const TIMEOUT_MS = 10_000;

/** The limit includes the response's body. @param {string} path @param {RequestInit} [options] */
export const request = (path, options) => fetch(path, { signal: AbortSignal.timeout(TIMEOUT_MS), ...options });
