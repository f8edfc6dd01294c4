/** Sends the requests of the last release's feature table through some release's libraries, and records the results. */
import { importReleased } from "../../support/last-release.ts";
import type { HaproxyVersion } from "../../support/parts.ts";
import { until } from "../../support/poll.ts";
import { oneThread } from "../features/one-thread.ts";
import type { withGatewayClass } from "../gateway/objects.ts";
import { serve } from "../harness/proxy.ts";
import { mask, type Recording } from "./compare.ts";
import { groupByServer, watchServers } from "./received.ts";

export const table = await importReleased(
  ...["features", "pods", "routes", "stages", "traffic"].map((name) => `test/libraries/features/${name}.ts`),
);

/** Every route gets these besides the table's own requests. */
const VARIANTS = [
  { tls: true, http2: true, path: "/a%20b/?c=%2F", headers: { "x-action": "cookie", origin: "https://app.test" } },
  { body: "{}", isChunked: true, headers: { "x-forwarded-for": "192.0.2.7", "x-forwarded-proto": "https" } },
  table.preflight,
];

const VARYING = [
  /\b[\da-f]{32}\b/g, // Request ids
  /(?<=\b(probe|held|stage|user)-)\d+/g,
  /(?<=\b(pod|session|haptic-sso-\w+)=)[^;]+/g,
  /\w{3}, \d\d[ -]\w{3}[ -]\d+ [\d:]{8} GMT/g,
];

/** Each run has other clients. A header that a server got unchanged is recorded as such. */
function describe({ request, response: { status, headers, body, echo, certificate }, received }): object {
  const markSent = (got) =>
    Object.fromEntries(
      Object.entries(got).map(([name, value]) => [name, value === String(request.headers[name]) ? "as sent" : value]),
    );
  const isEcho = echo !== undefined || headers["content-encoding"] !== undefined;
  const client = request.from ?? request.headers["x-real-client"];
  const seen = {
    status,
    certificate,
    headers: {
      ...headers,
      ...(isEcho && headers["content-length"] && { "content-length": "of the echo" }),
      // It counts down.
      ...(headers["retry-after"] > 60 && { "retry-after": "over a minute" }),
    },
    body: isEcho ? "the echo" : body,
    received: groupByServer(received.map((each) => ({ ...each, headers: markSent(each.headers) }))),
  };
  return mask(seen, [...VARYING, new RegExp(`${RegExp.escape(client)}\\b`, "g")]);
}

async function recordSite({ proxy, rendered }, site, recording: Recording): Promise<void> {
  const exchanges = [];
  const hasMirror = site.placed.some(({ name }) => name === "mirror");
  const stopWatching = watchServers((received) => exchanges.at(-1)?.received.push(received));
  async function send(request) {
    const exchange = { request, received: [], response: { status: "no response", headers: {} } };
    exchanges.push(exchange);
    exchange.response = await proxy.request(request);
    const id = request.headers["x-probe"];
    if (hasMirror && table.arrivals.has(id)) await until("the mirror has its copy", () => table.copies.has(id));
    return exchange.response;
  }
  const context = { rendered, proxy: { ...proxy, request: send } };
  const faults = await table.collectFaults([site], async () => {
    for (const variant of VARIANTS) await table.sendTo(context, site, variant);
    return [...(await table.faultsOf(context, site)), ...(await table.stageFaultsOf(context, site))];
  });
  stopWatching();
  recording.set(table.titleOf(site), { faults });
  // The table repeats a request until it is logged, and does not wait for the mirror's copy of a held one.
  const repeatable = exchanges.filter(({ request }) => !request.path.startsWith("/logged/"));
  for (const [index, exchange] of repeatable.entries()) {
    const { method, path } = exchange.request;
    const received = exchange.received.filter(
      ({ server, headers }) => server !== "mirror" || headers["x-action"] !== "hold",
    );
    recording.set(
      `${table.titleOf(site)}, request ${index + 1}, ${method} ${path}`,
      describe({ ...exchange, received }),
    );
  }
}

export async function recordFeatures(
  createLibraries: typeof withGatewayClass,
  version: HaproxyVersion,
  sites: readonly object[],
): Promise<Recording> {
  const extraContext = { ...table.featureOptions.extraContext, ...oneThread.extraContext };
  const rendered = await createLibraries({ version, ...table.featureOptions, extraContext })
    .put(...table.objectsOf(sites))
    .render();
  const proxy = await serve(rendered);
  const recording: Recording = new Map();
  try {
    for (const site of sites) await recordSite({ proxy, rendered }, site, recording);
  } finally {
    await proxy.close();
  }
  return recording;
}
