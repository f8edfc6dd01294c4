// runner: tier ci
// runner: limit 1800 s
// runner: shares 5
/**
 * Native steps, cached verdicts and the candidate index change no response, pod request or log field. CI takes a sample
 * of the feature pairs, and the full tier all on the newest HAProxy. `HAPTIC_PAIRS=REGEX` takes the pairs with a
 * matching feature.
 */
import { generateKeyPairSync } from "node:crypto";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { missingHaproxy } from "../../support/parts.ts";
import { generator, sampleOf } from "../../support/random.ts";
import { needing } from "../../support/skip.ts";
import { haproxyVersions, isOwnShare, testSeed } from "../../support/tier.ts";
import { hasFullSize } from "../harness/index.ts";
import { immutable } from "../policies/fixtures.ts";
import { BCRYPT } from "../routes/site.ts";
import { features, isReported, pairsOf, placementsOf } from "./features.ts";
import { collectFaults, objectsOf, sendTo, sitesOf, titleOf, violate } from "./routes.ts";
import {
  coveredSites,
  entangledSites,
  neighborsOf,
  ownGuards,
  randomChanges,
  randomHeaders,
  randomMatchesSite,
  randomPath,
  randomPathsSite,
  shortcutOptions,
} from "./shortcut-sites.ts";
import { assertEqual, describe, startTwins } from "./twins.ts";

const SITES_PER_PROCESS = 150;
/** Before 3.4, HAProxy cannot edit headers natively, and 3.0 has no verdict cache. */
const NEEDS_LUA = { "3.2": /CORS|header|fixed rewrite/, "3.0": /CORS|header|fixed rewrite|basic|JWT/ };
const seed = testSeed(1);
const wanted = process.env["HAPTIC_PAIRS"];

const pairs = pairsOf([...features, ...ownGuards]).filter((pair) =>
  pair.some(({ name }) => new RegExp(wanted ?? "").test(name)),
);
// A hook sees only the route's own annotations.
const isPlaceable = ({ placed }) => placed.every((row) => !row.otherAnnotations || row.form === "annotation");
const HAS_SHORTCUT = /list$|^(body size|basic|JWT with|redirect$|CORS|re\w+ header|header removal|\w+ rewrite$|a hook)/;
const times = (count, make) => Array.from({ length: count }, make);

function generateSites(isFullSize) {
  const random = generator(seed);
  const placements = pairs.flatMap((pair) =>
    ["Ingress", "HTTPRoute"].flatMap((kind) => sampleOf(random, placementsOf(pair, kind).filter(isPlaceable), 1)),
  );
  const likely = placements.filter(({ placed }) => placed.every(({ name }) => HAS_SHORTCUT.test(name)));
  const chosen =
    wanted || isFullSize ? placements : [...sampleOf(random, likely, 12), ...sampleOf(random, placements, 8)];
  const withRequests =
    (count, make = randomChanges) =>
    (site) => ({ ...site, requests: times(count, () => [make(random)].flat()) });
  return sitesOf([
    ...coveredSites.map((site) => ({ ...site, isCovered: true })).map(withRequests(isFullSize ? 400 : 30)),
    ...entangledSites.map(withRequests(isFullSize ? 400 : 30)),
    ...times(isFullSize ? 40 : 3, () => randomPathsSite(random)).map(withRequests(isFullSize ? 100 : 30, randomPath)),
    ...times(isFullSize ? 40 : 3, () => randomMatchesSite(random)).map(
      withRequests(isFullSize ? 100 : 40, randomHeaders),
    ),
    ...chosen.map((site, index) => ({ ...site, hasNeighbors: index % 2 === 0 })).map(withRequests(10)),
  ]);
}

const { publicKey } = generateKeyPairSync("ec", { namedCurve: "P-256" });
const REVOCATIONS = [
  immutable("users", { auth: `bob:${BCRYPT}` }),
  immutable("user-map", { ann: "{PLAIN}another password" }),
  immutable("keys", { keys: "other:acme" }),
  immutable("issuer", { "pubkey.pem": publicKey.export({ type: "spki", format: "pem" }) }),
];
const isRevoked = ({ placed }) =>
  placed.some(
    ({ name, annotations }) =>
      name.includes("password") ||
      (!annotations.satisfy && ["auth-secret", "api-key-secret", "jwt-secret"].some((key) => key in annotations)),
  );

async function sendRequests(twins, site) {
  const context = twins.contextOf(site);
  // The first request stores the verdict.
  await sendTo(context, site);
  for (const http2 of [false, true]) await sendTo(twins.contextOf(site, "ordinary"), site, { http2 });
  // A held request cannot go to one process after the other.
  for (const rejection of site.placed.flatMap((row) => row.rejects ?? []).filter(({ needsPod }) => !needsPod))
  // A route that is closed for a conflict has no rate limit to use up first.
  {
    await violate(context, site, isReported(site.placed) ? { request: rejection.request } : rejection);
  }
  for (const changes of site.requests) await sendTo(context, site, ...changes);
  return [];
}

function defineTests(test, version, batch) {
  test(`shortcuts change no response, pod request or log field (${batch.length} routes, seed ${seed})`, async (context) => {
    const neighbors = batch.filter(({ hasNeighbors }) => hasNeighbors).map((site) => neighborsOf(site));
    context.twins = await startTwins(version, shortcutOptions, [...objectsOf(batch), neighbors]);
    assert.is(await collectFaults(batch, (site) => sendRequests(context.twins, site)), "");
    context.exchanges = await context.twins.takeExchanges();
    assertEqual(context.exchanges);
  });

  test("the requests have taken each shortcut and the index, and the reference has not", ({ exchanges }) => {
    const ordinary = exchanges.filter(({ label }) => label === "ordinary");
    const missed = ordinary.filter(({ site, status, lua: [fast, reference] }) => {
      const needsLua = NEEDS_LUA[version]?.test(titleOf(site));
      return site.isCovered && (status >= 400 || reference.length === 0 || (fast.length > 0 && !needsLua));
    });
    assert.is(missed.map((each) => `${describe(each)}: ${each.status} after ${each.lua[0].join(", ")}`).join("\n"), "");
    const indexed = ordinary.filter(({ site, conditions }) => site.hasNeighbors && conditions[1] > 0);
    assert.ok(indexed.length > 0, "no request has passed other rules");
    assert.equal(indexed.filter(({ conditions }) => conditions[0] > 0).map(describe), []);
  });

  test("credentials that have passed are rejected alike as soon as they are revoked", async ({ twins }) => {
    await twins.change(...REVOCATIONS);
    for (const site of batch.filter(isRevoked)) await sendTo(twins.contextOf(site), site);
    const exchanges = await twins.takeExchanges();
    assertEqual(exchanges);
    assert.equal(exchanges.filter(({ status }) => status < 400).map(describe), []);
  });
}

let batchIndex = 0;
for (const version of haproxyVersions) {
  const sites = generateSites(hasFullSize(version));
  const batchSize = Math.ceil(sites.length / Math.ceil(sites.length / SITES_PER_PROCESS));
  for (let first = 0; first < sites.length; first += batchSize) {
    if (!isOwnShare(batchIndex++)) continue;
    const test = needing(suite(`shortcuts on HAProxy ${version}, from route ${first}`), missingHaproxy(version));
    defineTests(test, version, sites.slice(first, first + batchSize));
    test.after((context) => context.twins?.close());
    test.run();
  }
}
