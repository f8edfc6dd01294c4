// runner: tier full
/** The GatewayClass claims an optional feature only if the installed CRDs and the settings provide it. */
import { join } from "node:path";
import { test as base } from "uvu";
import * as assert from "uvu/assert";
import { readObjects } from "../../e2e/harness/in-process.ts";
import { goModule, missingGo } from "../../support/go-modules.ts";
import { needing } from "../../support/skip.ts";
import { withGatewayClass } from "./objects.ts";

const test = needing(base, missingGo());
const BUNDLES = "ClusterTrustBundle";
const ROUTABILITY = ["GatewayAddressRoutability", "GatewayAddressRoutabilityCluster"];
const FILTERS = "GatewayListenerFilters";
const PRECEDENCE = "GatewayRouteHostnameIntersectionPrecedence";
const AUTH = ["HTTPRouteExternalAuth", "HTTPRouteExternalAuthForwardBody", "HTTPRouteExternalAuthHTTP"];
const ALL = [BUNDLES, ...ROUTABILITY, FILTERS, PRECEDENCE, ...AUTH];

const SETTINGS = {
  "the defaults": {},
  "both opt-ins": {
    libraries: ["cluster-trust-bundles"],
    extraContext: { gateway: { routeHostnamePrecedence: true } },
  },
  "no Services": { extraContext: { gateway: { service: { enabled: false } } } },
};

const claimedFeatures = (rendered) =>
  rendered.status("GatewayClass", "haptic", "").rendered.supportedFeatures.map(({ name }) => name);

for (const [version, channel, settings, expected] of [
  ["1.6.3", "experimental", "both opt-ins", []],
  ["1.7.1", "standard", "both opt-ins", [BUNDLES, PRECEDENCE]],
  ["1.7.1", "experimental", "both opt-ins", ALL],
  ["1.7.1", "experimental", "the defaults", [...ROUTABILITY, FILTERS, ...AUTH]],
  ["1.7.1", "experimental", "no Services", [FILTERS, ...AUTH]],
]) {
  test(`the features claimed with the ${channel} CRDs of ${version} and ${settings}`, async () => {
    const folder = join(goModule(`sigs.k8s.io/gateway-api@v${version}`), "config/crd", channel);
    const crds = ["gateways", "httproutes"].flatMap((plural) =>
      readObjects(join(folder, `gateway.networking.k8s.io_${plural}.yaml`)),
    );
    const rendered = await withGatewayClass({ crds, ...SETTINGS[settings] }).render();
    const names = claimedFeatures(rendered);
    assert.not(names.includes(""));
    assert.equal(
      names.filter((name) => ALL.includes(name)),
      expected,
    );
  });
}

base("without the CRDs' schemas, no feature of 1.7 is claimed", async () => {
  const names = claimedFeatures(await withGatewayClass(SETTINGS["both opt-ins"]).render());
  assert.equal(
    names.filter((name) => ALL.includes(name)),
    [],
  );
});

base.run();
