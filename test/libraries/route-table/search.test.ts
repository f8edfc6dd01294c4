// runner: tier full
// runner: seeds 3
/** The web UI's search and its list of certificates must agree with a real HAProxy on seeded clusters. */
import { test } from "uvu";
import * as assert from "uvu/assert";
import { parseViewQuery } from "../../../src/adapters/observe/live/view-query.ts";
import { assessTable, readView } from "../../../src/diagnosis/health/views.ts";
import { coversHost } from "../../../src/diagnosis/route-table/index.ts";
import { buildTable } from "../../../src/diagnosis/routes/index.ts";
import { missingHaproxy } from "../../support/parts.ts";
import { needing } from "../../support/skip.ts";
import { haproxyVersions, scenarioSeeds } from "../../support/tier.ts";
import { serve } from "../harness/proxy.ts";
import { RSA_CLIENT } from "../owners/certificates.ts";
import { CLIENTS, createCluster, createRequests } from "./clusters.ts";

const [version] = haproxyVersions;
const CLUSTERS = 4;
const SEARCHES = 150;
let probes = 0;

/** The route in the access log, and the certificate. A stream has no route there, and a failed connection neither. */
async function observe(proxy, { protocol, podPort }, { hostname, pathname, search }, supportsOnlyRsa) {
  const id = `probe-${++probes}`;
  const tls = protocol === "https" && (!supportsOnlyRsa || RSA_CLIENT);
  const options = { port: podPort, host: hostname, path: pathname + search, tls, from: CLIENTS.at(-1) };
  const response = await proxy.request({ ...options, headers: { "user-agent": id } }).catch(() => {});
  const isStream = response?.echo !== undefined && response.echo.headers["x-forwarded-for"] === undefined;
  if (response === undefined || isStream) return { isUnknown: true };
  const { route, reason, backend } = JSON.parse(await proxy.logLine(`"${id}"`));
  const isRouted = route !== "" && (reason !== "no_route" || backend === "default_backend");
  return { route: isRouted ? route : undefined, certificate: response.certificate };
}

/** A URL with or without its scheme, or a bare host. Ingresses and each Gateway can serve it, on their own addresses. */
function toSearch({ port, host, target }, index, ports) {
  const url = new URL(`${port.protocol}://${host}:${port.port}${target}`);
  const usual = ports.filter((each) => each.port === 80 || each.port === 443);
  if (index % 5 === 0) return { text: host, url: new URL(`http://${host}/`), ports: usual, isBareHost: true };
  if (index % 5 === 1) return { text: host + target, url, ports: usual };
  return {
    text: url.href,
    url,
    ports: ports.filter((each) => each.protocol === port.protocol && each.port === port.port),
  };
}

async function compareCluster(seed, hasDialects) {
  const libraries = createCluster(seed, version, hasDialects);
  const rendered = await libraries.render();
  const { plan, effects } = rendered.result;
  const render = { plan, settings: libraries.extraContext, faults: [] };
  const table = await buildTable(render, effects, Date.now());
  const current = { render, table, assessment: await assessTable(table, render) };
  const read = async (view, query) =>
    (await readView(parseViewQuery(view, new URLSearchParams(query)), {}, current)).body.rows;
  const certificates = new Set(
    (await read("certificates", {})).map(({ object }) => object.slice("Secret ".length).replace("/", "-")),
  );
  const ports = table.table.listPorts().filter(({ protocol }) => protocol.startsWith("http"));
  const proxy = await serve(rendered);
  const faults = [];
  let compared = 0;
  try {
    for (const [index, request] of createRequests(seed, ports, SEARCHES).entries()) {
      const search = toSearch(request, index, ports);
      const seen = await Promise.all(
        search.ports.map((port) => observe(proxy, port, search.url, request.supportsOnlyRsa)),
      );
      // Implicit routes have no row, and a bare host finds no rule that is meant for any host.
      const namesHost = ({ host }) => host !== "" && coversHost(host, request.host, "any depth");
      const isListed = (id) => table.rows.some((row) => row.routeId === id && (!search.isBareHost || namesHost(row)));
      const routed = seen.filter(({ route }) => route !== undefined && isListed(route));
      const places = routed.length + seen.filter(({ isUnknown }) => isUnknown).length;
      const first = (await read("routes", { search: search.text })).slice(0, places).map(({ routeId }) => routeId);
      for (const { route, certificate } of routed) {
        if (!first.includes(route)) faults.push(`${search.text} reaches ${route}, but finds ${first}`);
        if (/-(rsa|ecdsa)$/.test(certificate) && !certificates.has(certificate)) {
          faults.push(`${search.text} reaches ${route} with ${certificate}, which has no row`);
        }
      }
      compared += routed.length;
    }
  } finally {
    await proxy.close();
  }
  return { faults: [...new Set(faults)].slice(0, 6).map((fault) => `cluster ${seed}: ${fault}`), compared };
}

for (const seed of scenarioSeeds()) {
  needing(test, missingHaproxy(version))(
    `a search finds HAProxy's route first, and its certificate has a row (seed ${seed})`,
    async () => {
      const results = [];
      for (let index = 0; index < CLUSTERS; index++) {
        results.push(await compareCluster(100 * seed + index, index % 2 === 1));
      }
      assert.equal(
        results.flatMap(({ faults }) => faults),
        [],
      );
      assert.ok(results.every(({ compared }) => compared > SEARCHES / 3));
    },
  );
}

test.run();
