// runner: limit 1200 s
import * as fc from "fast-check";
import * as assert from "uvu/assert";
import { haproxyVersions, testSeed } from "../../support/tier.ts";
import { nginx } from "../annotations/fixtures.ts";
import { forEachVersion, hasFullSize, ingress, startBackend, workload } from "../harness/index.ts";
import { observe, oracleSuite } from "./oracle.ts";
import { program } from "./snippet-programs.ts";

const countFor = (version) => Number(process.env.HAPTIC_PROGRAMS ?? (hasFullSize(version) ? 2_000 : 40));
const BATCH = 250;
const seed = testSeed(1);

const handle = (_, response) => response.setHeader("x-pod", "1");
const workloads = await Promise.all(
  ["web", "app", "other"].map(async (name) => workload(await startBackend(name, { handle }))),
);
const programs = await fc.sample(program, { numRuns: countFor(haproxyVersions[0]), seed });

const ingressesOf = ({ server, root, app, hasRoot }, i) => [
  ingress(
    `app-${i}`,
    { [`p${i}.test/app`]: "app" },
    {},
    nginx({ "server-snippet": server, "configuration-snippet": app }),
  ),
  ...(hasRoot ? [ingress(`root-${i}`, { [`p${i}.test/`]: "web" }, {}, nginx({ "configuration-snippet": root }))] : []),
];

/**
 * The parts of a response to compare. The Host header after a proxy_pass is left out, because the NGINX configuration
 * has an address in place of the Service's name.
 */
function view(response) {
  const seen = observe(response, { include: ["cache-control"] });
  if (seen.pod?.service === "other") delete seen.pod.headers.host;
  // Each proxy has its own page for a path without a route.
  if (seen.status >= 400) delete seen.headers["cache-control"];
  return seen;
}

function compareBatch(batch, start) {
  oracleSuite(`generated snippets from ${start}`, [...workloads, ...batch.flatMap(ingressesOf)], (test) => {
    test(`randomly generated snippets give the same responses in HAProxy as in NGINX (batch from ${start})`, async ({
      proxy,
      nginx: oracle,
      rendered,
    }) => {
      assert.equal(rendered.events, []);
      const differences = [];
      const statuses = new Set();
      for (const [i, { requests, ...snippets }] of batch.entries()) {
        for (const request of requests) {
          const sent = { host: `p${i}.test`, ...request };
          const [expected, actual] = (await Promise.all([oracle.request(sent), proxy.request(sent)])).map(view);
          statuses.add(expected.status);
          if (JSON.stringify(actual) !== JSON.stringify(expected)) {
            differences.push({ snippets, sent, expected, actual });
          }
        }
      }
      const shortest = differences.map((each) => JSON.stringify(each)).sort((a, b) => a.length - b.length);
      assert.is(differences.length, 0, `seed ${seed}:\n${shortest.slice(0, 5).join("\n\n")}`);
      assert.ok([200, 403, 404].every((status) => statuses.has(status)));
    });
  });
}

forEachVersion((version) => {
  const own = programs.slice(0, countFor(version));
  for (let start = 0; start < own.length; start += BATCH) compareBatch(own.slice(start, start + BATCH), start);
});
