/**
 * HAProxy stops counting a concurrent request only after it has sent the response. Another thread can see the client's
 * next request before that, and reject it. So routes with the table's limit of one request are tested on one thread.
 */
export const oneThread = { extraContext: { threads: 1 } };

export const limitsConcurrency = ({ placed }) => placed.some(({ name }) => name === "concurrent requests");
