/** Calls the Routes view's API. */

/** Resolves with the JSON body. Rejects with a message for the operator.
 * @param {string} path @param {RequestInit} [options] */
export async function call(path, options) {
  const response = await fetch(`api/${path}`, options).catch(() => {
    throw new Error("The controller does not respond. Check that it runs and that its port is still forwarded.");
  });
  const body = await response.json().catch(() => ({ error: `The response (${response.status}) is incomplete.` }));
  if (body.error !== undefined) throw new Error([body.error, body.hint].filter(Boolean).join(" "));
  return body;
}

/** @param {unknown} error */
export const messageOf = (error) => (error instanceof Error ? error.message : String(error));
