// runner: tier ci
// runner: limit 900 s
/** Two features on one route. CI takes a sample. The full size has every pair, in some of its forms. */
import * as assert from "uvu/assert";
import { generator, sampleOf } from "../../support/random.ts";
import { testSeed } from "../../support/tier.ts";
import { forEachVersion, hasFullSize } from "../harness/index.ts";
import { features, pairsOf, placementsOf } from "./features.ts";
import { limitsConcurrency, oneThread } from "./one-thread.ts";
import { collectFaults, faultsOf, featureSuite, sitesOf } from "./routes.ts";
import { shortClientTimeout, slowClientFaultsOf, withLongTimeout } from "./slow-clients.ts";
import { stageFaultsOf } from "./stages.ts";

const seed = testSeed(1);

/** `HAPTIC_PAIRS=REGEX` takes all forms of the pairs with a matching feature. */
const wanted = process.env["HAPTIC_PAIRS"];
const pairs = pairsOf(features).filter((pair) => pair.some(({ name }) => new RegExp(wanted ?? "").test(name)));

function pairSuite(name, sites, options) {
  const define = (test) => {
    test(`two features on one route both take effect or report a conflict (${sites.length} pairs, seed ${seed})`, async (context) => {
      assert.is(await collectFaults(sites, (site) => faultsOf(context, site)), "");
    });

    test("no server gets a forged identity header, and no spelling of a path avoids a guard", async (context) => {
      assert.is(await collectFaults(sites, (site) => stageFaultsOf(context, site)), "");
    });
  };
  featureSuite(name, sites, define, options);
}

forEachVersion((version) => {
  const isFullSize = hasFullSize(version);
  const random = generator(seed);
  const sample = (items, count) => sampleOf(random, items, count);
  const slowPlacements = [];
  for (const kind of ["Ingress", "HTTPRoute"]) {
    const placements = pairs.flatMap((pair) => sample(placementsOf(pair, kind), wanted ? Infinity : 2));
    const withIdentity = placements.filter(({ placed }) =>
      placed.every((row) => row.identityHeaders ?? row.deniedPaths),
    );
    const sites = sitesOf(wanted || isFullSize ? placements : [...sample(placements, 90), ...sample(withIdentity, 10)]);
    const patient = placements.flatMap(withLongTimeout);
    const withHop = patient.filter(({ placed }) => placed.some(({ name }) => /error pages|of a rule/.test(name)));
    slowPlacements.push(
      ...(wanted ? patient : [...sample(patient, isFullSize ? 80 : 14), ...sample(withHop, isFullSize ? 40 : 6)]),
    );
    const { limited, others } = Object.groupBy(sites, (site) => (limitsConcurrency(site) ? "limited" : "others"));
    if (others) pairSuite(`pairs of features on an ${kind}`, others);
    if (limited) pairSuite(`pairs with a limit on concurrent requests on an ${kind}`, limited, oneThread);
  }

  const slowSites = sitesOf(slowPlacements);
  featureSuite(
    "pairs of features with slow clients",
    slowSites,
    (test) => {
      test(`slow and pausing clients finish within their route's timeout (${slowSites.length} pairs, seed ${seed})`, async (context) => {
        assert.is(await collectFaults(slowSites, (site) => slowClientFaultsOf(context, site), 20), "");
      });
    },
    shortClientTimeout,
  );
});
