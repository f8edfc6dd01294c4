// runner: tier ci
// runner: limit 3600 s
/**
 * The last release's feature table gives the same results today. CI takes each row on an Ingress, and as a policy or
 * filter. The full tier takes all forms on each HAProxy version, and every pair of rows on the newest.
 * `HAPTIC_PAIRS=REGEX` takes the pairs with a matching feature.
 */
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { importReleased } from "../../support/last-release.ts";
import { missingHaproxy } from "../../support/parts.ts";
import { generator, sampleOf } from "../../support/random.ts";
import { LAST_RELEASE } from "../../support/releases.ts";
import { needing } from "../../support/skip.ts";
import { haproxyVersions, isFullTier, testSeed } from "../../support/tier.ts";
import { withGatewayClass } from "../gateway/objects.ts";
import { assertNoBreaks, findBreaks } from "./compare.ts";
import { recordFeatures, table } from "./feature-table.ts";

const SITES_PER_PROCESS = 300;
const released = await importReleased("test/libraries/gateway/objects.ts");
const seed = testSeed(1);
const random = generator(seed);
const wanted = process.env["HAPTIC_PAIRS"];

const placementsOf = (rows) => ["Ingress", "HTTPRoute"].flatMap((kind) => table.placementsOf(rows, kind));
const singles = table.features
  .flatMap((row) => placementsOf([row]))
  .filter(({ kind, placed }) => isFullTier || kind === "Ingress" || /^(policy|filter|rule)$/.test(placed[0].form));
const pairs = table
  .pairsOf(table.features)
  .filter((pair) => (wanted ? pair.some(({ name }) => new RegExp(wanted).test(name)) : isFullTier))
  .flatMap((pair) => sampleOf(random, placementsOf(pair), 1));

for (const version of haproxyVersions) {
  const test = needing(suite(`the features of ${LAST_RELEASE} on HAProxy ${version}`), missingHaproxy(version));
  const sites = table.sitesOf(version === haproxyVersions[0] ? [...singles, ...pairs] : singles);
  const baselines = [];

  for (let first = 0; first < sites.length; first += SITES_PER_PROCESS) {
    const batch = sites.slice(first, first + SITES_PER_PROCESS);
    test(`clients and pods get the same as in that release (${batch.length} routes from ${first}, seed ${seed})`, async () => {
      const before = await recordFeatures(released.withGatewayClass, version, batch);
      if (first === 0) baselines.push(...before);
      const faults = [...before.values()].flatMap((each) => each.faults || []);
      assert.equal(faults, [], "the release must pass its own table");
      assertNoBreaks(before, await recordFeatures(withGatewayClass, version, batch));
    });
  }

  test("a changed default fails the replay, unless it is listed as a corrected result", async () => {
    // The table asserts neither value, and the client does not see the second.
    const annotationSettings = {
      "cors-enable": { defaults: { "cors-max-age": 7 } },
      "auth-url": { defaults: { "auth-method": "PUT" } },
    };
    const withOtherDefaults = (options) =>
      withGatewayClass({ ...options, extraContext: { ...options.extraContext, annotationSettings } });
    const chosen = /^Ingress with (CORS|external authentication) \(annotation\)(,|$)/;
    const before = new Map(baselines.filter(([name]) => chosen.test(name)));
    const batch = sites.filter((site) => chosen.test(table.titleOf(site)));
    const after = await recordFeatures(withOtherDefaults, version, batch);
    const corrections = [
      { difference: /CORS.*: headers.access-control-max-age was .*, is "7"/ },
      { difference: /authentication.*: received.auth.\d.line was "GET .*, is "PUT / },
    ];
    assert.throws(() => assertNoBreaks(before, after), /results differ from the last release's/);
    for (const [listed, unlisted] of [corrections, corrections.toReversed()]) {
      const breaks = findBreaks(before, after, [listed]).join("\n");
      assert.match(breaks, unlisted.difference);
      assert.not.match(breaks, listed.difference);
    }
  });

  test.run();
}
