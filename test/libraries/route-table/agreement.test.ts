// runner: seeds 3
/** The route table and a real HAProxy must agree on seeded clusters. */
import { test } from "uvu";
import * as assert from "uvu/assert";
import { RouteTable } from "../../../src/diagnosis/route-table/index.ts";
import { missingHaproxy } from "../../support/parts.ts";
import { needing } from "../../support/skip.ts";
import { haproxyVersions, isFullTier, scenarioSeeds } from "../../support/tier.ts";
import { serve } from "../harness/proxy.ts";
import { RSA_CLIENT } from "../owners/certificates.ts";
import { CLIENTS, createCluster, createRequests } from "./clusters.ts";

const [version] = haproxyVersions;
const CLUSTERS_FOR_EACH_SEED = isFullTier ? 8 : 2;
const REQUESTS = 300;

/** What a client sees, and the route in the access log. A failed connection has neither a route nor a certificate. */
async function observe(proxy, request, id) {
  const { port, host, target, method, client, supportsOnlyRsa } = request;
  const tls = port.protocol === "https" || port.protocol === "tls";
  const options = {
    port: port.podPort,
    host,
    path: target,
    method,
    from: client,
    tls: tls && (!supportsOnlyRsa || RSA_CLIENT),
  };
  const response = await proxy
    .request({ ...options, headers: { ...request.headers, "user-agent": id } })
    .catch(() => {});
  if (response === undefined) return { outcome: "refused", isConnected: false };
  const { echo, status, headers, certificate } = response;
  const isStream = echo !== undefined && echo.headers["x-forwarded-for"] === undefined;
  const log = isStream ? {} : JSON.parse(await proxy.logLine(`"${id}"`));
  // A gRPC client gets the status 200 for everything.
  const isRefused = status >= 400 || (headers["grpc-status"] !== undefined && !/redirect|cors/.test(log.reason));
  // The paths that no rule has lead to the default backend, which answers 404.
  const isServed = echo !== undefined || (log.backend === "default_backend" && log.route !== "");
  // An entry point's own port finds the routes of other ports too, and then refuses them.
  const routeId = log.reason === "no_route" && !isServed ? "" : (log.route ?? "");
  const ownAnswer = isRefused ? "refused" : "answered";
  return {
    outcome: isServed ? "served" : ownAnswer,
    isConnected: true,
    certificate,
    isStream,
    routeId,
    status,
    reason: log.reason,
  };
}

/** The common name of the certificate that the table expects, or undefined if it expects none. */
function predictCertificate(table, { port, host, supportsOnlyRsa }) {
  const offered = table.findHandshake({ podPort: port.podPort, host })?.certificates ?? [];
  const { secret } = offered.find(({ details }) => !supportsOnlyRsa || !details.isEcdsa) ?? {};
  return secret?.replace("/default-certificate", "").replace("/", "-");
}

/** Returns the ways in which the table is wrong about the request, and what it said. */
async function compare(proxy, table, request, id) {
  const { port, supportsOnlyRsa } = request;
  const verdict = table.judge({ ...request, podPort: port.podPort, host: request.host });
  const { route, check, unknown } = verdict;
  const protocol = verdict.port?.protocol;
  const isStream = protocol === "tls" || protocol === "tcp";
  // A Gateway's port tells nothing about the protocol of a stream.
  const sent = isStream ? { ...request, port: { ...port, protocol } } : request;
  const seen = await observe(proxy, sent, id);
  const faults = [];
  const certificate = predictCertificate(table, request);
  // These clients cannot use an ECDSA certificate, which the pods have too.
  const lacksCertificate = supportsOnlyRsa && !seen.isConnected && certificate === undefined;
  if (verdict.outcome !== "unknown" && verdict.outcome !== seen.outcome && !lacksCertificate) faults.push("access");
  if (seen.certificate !== undefined && seen.certificate !== (certificate ?? "pod")) faults.push("certificate");

  if (seen.isConnected && unknown === undefined) {
    // The log has no route for a request that a listener's filters or its path have stopped.
    const isPathRefused = seen.reason === "ambiguous_path";
    const hasRoute = !isStream && !isPathRefused && !seen.routeId.startsWith("gateway/");
    if (check?.name === "ambiguous_path" && !isPathRefused) faults.push("path");
    if (seen.isStream !== isStream || (hasRoute && seen.routeId !== (route?.id ?? ""))) {
      faults.push("route");
    }
  }
  const open = route && table.accessOf(route).open;
  const isOutsider = request.client === CLIENTS.at(-1) && request.headers["x-client"] === undefined;
  if (open === "no" && isOutsider && seen.outcome === "served") faults.push("not open");
  const answer = verdict.outcome === "unknown" ? `unknown: ${unknown ?? check?.label}` : verdict.outcome;
  const details = { request, seen, route: route?.value.slice(0, 300), answer, check: check?.label, certificate, open };
  return {
    answer,
    open,
    kind: route?.id.split("/")[0],
    faults: faults.map((fault) => `${fault}: ${JSON.stringify(details)}`),
  };
}

async function compareCluster(seed, hasDialects) {
  const libraries = createCluster(seed, version, hasDialects);
  const rendered = await libraries.render();
  const table = RouteTable.of(rendered.result.plan, libraries.extraContext);
  const proxy = await serve(rendered);
  try {
    const requests = createRequests(seed, table.listPorts(), REQUESTS);
    const results = [];
    for (let start = 0; start < requests.length; start += 20) {
      const batch = requests.slice(start, start + 20);
      results.push(
        ...(await Promise.all(batch.map((each, index) => compare(proxy, table, each, `probe-${start + index}`)))),
      );
    }
    assert.equal(results.flatMap(({ faults }) => faults).slice(0, 4), [], `cluster ${seed}`);
    return results;
  } finally {
    await proxy.close();
  }
}

async function compareClusters(seed, hasDialects) {
  const results = [];
  for (let index = 0; index < CLUSTERS_FOR_EACH_SEED; index++) {
    results.push(...(await compareCluster(100 * seed + index, hasDialects)));
  }
  const distinct = (field) => new Set(results.map((result) => result[field]));
  const unknown = [...distinct("answer")].filter((answer) => answer.startsWith("unknown"));
  for (const answer of ["served", "answered", "refused"]) assert.ok(distinct("answer").has(answer), answer);
  return { unknown, kinds: distinct("kind") };
}

const withHaproxy = needing(test, missingHaproxy(version));

for (const seed of scenarioSeeds()) {
  withHaproxy(`with the default libraries, only an auth service's answer is unknown (seed ${seed})`, async () => {
    const { unknown, kinds } = await compareClusters(seed, false);
    assert.equal(
      unknown.filter((answer) => answer !== "unknown: external auth"),
      [],
    );
    for (const kind of ["ingress", "httproute", "tlsroute", "tcproute"]) assert.ok(kinds.has(kind), kind);
  });

  withHaproxy(`with all dialects, only NGINX snippets are unknown too (seed ${seed})`, async () => {
    const { unknown, kinds } = await compareClusters(seed, true);
    assert.equal(
      unknown.filter((answer) => !/^unknown: (external auth|nginx rules)$/.test(answer)),
      [],
    );
    assert.ok(kinds.has("ingressroute"));
  });
}

test.run();
