/** Clients that take longer than the default client timeout, on routes whose own timeout allows that. */
import { isReported } from "./features.ts";
import { DOWNLOAD } from "./pods.ts";
import { sendTo } from "./routes.ts";

/** On a busy machine, many TLS handshakes at once can take longer than the client timeout. */
export const shortClientTimeout = { extraContext: { timeouts: { client: "2s", clientHs: "60s" } } };
const PAUSE_MS = 3_000;
const STALL_MS = 1_500;
/** Its first part fills the buffer for which some features wait. */
const UPLOAD = JSON.stringify("a".repeat(400_000));

const longTimeout = {
  name: "a long timeout",
  annotations: { "timeout-server": "1h" },
  rule: { timeouts: { request: "1h" } },
};

/** The placement with a long timeout, or none if its requests do not reach the rule's own Service. */
export function withLongTimeout({ kind, placed }) {
  if (isReported(placed) || placed.some((row) => row.answers ?? row.service)) return [];
  return [{ kind, placed: [...placed, { ...longTimeout, form: kind === "Ingress" ? "annotation" : "rule" }] }];
}

const clients = {
  "a paused download": { http2: true, headers: { "x-action": "download" }, pace: { download: PAUSE_MS } },
  "a paused upload": { body: UPLOAD, pace: { upload: [PAUSE_MS] } },
  "a slow upload": { body: UPLOAD, isChunked: true, pace: { upload: Array(4).fill(PAUSE_MS / 4) } },
};

async function runClients(context, site) {
  const limitsBodies = site.placed.some((row) => row.rejects?.some(({ status }) => status === 413));
  const faults = Object.entries(clients).map(async ([name, request]) => {
    if (request.body && limitsBodies) return [];
    const { status, bytes, echo } = await sendTo(context, site, request).catch((error) => ({ status: error.message }));
    const isComplete = request.body ? echo?.body === UPLOAD : bytes?.length === DOWNLOAD.length;
    return isComplete ? [] : [`${name} is cut: ${status}`];
  });
  return (await Promise.all(faults)).flat();
}

/**
 * The short timeout applies until a request has named its route. If this process stalls after it has connected, HAProxy
 * rightly closes the connection, so only such an attempt is repeated.
 */
export async function slowClientFaultsOf(context, site) {
  let lastTick = performance.now();
  let hasStalled = false;
  const tick = () => {
    hasStalled ||= performance.now() - lastTick > STALL_MS;
    lastTick = performance.now();
  };
  const timer = setInterval(tick, 100);
  const faults = await runClients(context, site).finally(() => clearInterval(timer));
  tick();
  return faults.length > 0 && hasStalled ? runClients(context, site) : faults;
}
