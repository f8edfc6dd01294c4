// runner: tier full
// runner: needs haproxy, kubernetes
// runner: limit 600 s
/** The gateway library against newer Gateway API CRDs than those of the conformance suite. */
import { globSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { test as base } from "uvu";
import * as assert from "uvu/assert";
import { EMPTY_CONFIG, withBundledLibraries } from "../../../src/engine/config/index.ts";
import { CONFIG } from "../../e2e/harness/configuration.ts";
import { InProcessCluster, POD_LABELS, readObjects } from "../../e2e/harness/in-process.ts";
import { FaultProxy } from "../../e2e/system/api-faults/proxy.ts";
import { backendRef, filter, gateway, listener } from "../../libraries/gateway/objects.ts";
import { goModule, missingGo } from "../../support/go-modules.ts";
import { eventually } from "../../support/poll.ts";
import { needing } from "../../support/skip.ts";
import { missingRealPlane, startRealPlane } from "../kube/real-plane.ts";

const test = needing(base, missingRealPlane() ?? missingGo());
const own = { ...EMPTY_CONFIG, metadata: { name: CONFIG.name, namespace: "default" } };
const { config, libraries } = withBundledLibraries([], own);
const { knownFields } = libraries
  .map(({ object }) => object.spec.templatingSettings?.extraContext?.gateway)
  .find((each) => each?.knownFields);

const librariesWithoutTests = libraries.map(({ object }) => ({
  ...object,
  spec: { ...object.spec, validationTests: undefined },
}));

function readRelease(version) {
  const folder = goModule(`sigs.k8s.io/gateway-api@v${version}`);
  const crds = globSync(join(folder, "config/crd/experimental/gateway.networking.k8s.io_*.yaml"))
    .flatMap((file) => readObjects(file))
    .filter(({ spec }) => knownFields[spec.names?.kind]);
  assert.is(crds.length, 9);
  const sources = globSync(join(folder, "pkg/features/*.go")).map((file) => readFileSync(file, "utf8"));
  return { crds, features: sources.join("").match(/(?<= = ")\w+/g) };
}

const specOf = ({ spec }) => spec.versions.find(({ name }) => name === "v1").schema.openAPIV3Schema.properties.spec;

const unknownIn = (schema, type, path) =>
  Object.entries((schema.items ?? schema).properties ?? {}).flatMap(([name, inner]) => {
    const known = knownFields[type][name];
    if (known === undefined) return `${path}.${name}`;
    return known === "any" ? [] : unknownIn(inner, known, `${path}.${name}`);
  });

test("the library knows all fields of 1.6, and all of 1.7 but routability", () => {
  const unknown = (version) =>
    readRelease(version)
      .crds.flatMap((crd) => unknownIn(specOf(crd), crd.spec.names.kind, crd.spec.names.kind))
      .sort();
  assert.equal(unknown("1.6.3"), []);
  assert.equal(unknown("1.7.1"), ["Gateway.addresses.routability"]);
});

test("a CRD upgrade changes the claimed features and closes nothing, but a new field that a user sets does", async () => {
  const cluster = await new InProcessCluster().open(await startRealPlane("127.41.9.64"));
  const list = async (apiVersion, kind) => (await cluster.admin.list(await cluster.targetOf(apiVersion, kind))).items;
  const claims = (feature, { features }) =>
    eventually(
      `the class claims ${feature}`,
      async () => {
        const [{ status }] = await list("gateway.networking.k8s.io/v1", "GatewayClass");
        const names = status.supportedFeatures.map(({ name }) => name);
        assert.equal(
          names.filter((name) => !features.includes(name)),
          [],
        );
        return names.includes(feature);
      },
      180_000,
    );
  const put = (name, more, spec) =>
    cluster.apply({
      ...gateway(name, [listener("http", "HTTP", 80, more)], spec),
      metadata: { name, namespace: "default" },
    });
  try {
    const [older, newer] = ["1.6.3", "1.7.1"].map(readRelease);
    await cluster.define(...older.crds);
    await cluster.apply(...librariesWithoutTests, config);
    await put("old");
    await cluster.startReplica({ identity: "a", relativeBaseDir: true });
    await claims("HTTPRouteRetry", older);

    // No published version has a default that would close something.
    const { listeners } = specOf(newer.crds.find(({ spec }) => spec.names.kind === "Gateway")).properties;
    listeners.items.properties.filterMode = { type: "string", default: "None" };
    await cluster.define(...newer.crds);
    await claims("HTTPRouteRetryCodes", newer);

    await put("new");
    await put("strict", { filterMode: "Strict" });
    await put("guarded", {
      filters: { requests: [filter("ExternalAuth", { protocol: "HTTP", http: {}, backendRef: backendRef("auth") })] },
    });
    await put("inner", {}, { addresses: [{ type: "IPAddress", routability: "example.com/VPC" }] });
    await eventually(
      "exactly the edited Gateways are closed",
      async () => {
        const closing = (await list("v1", "Event")).filter(({ reason }) =>
          /^(Unsupported(Value|Address)|InvalidListenerFilterRef)$/.test(reason),
        );
        assert.equal([...new Set(closing.map(({ involvedObject }) => involvedObject.name))].sort(), [
          "guarded",
          "inner",
          "strict",
        ]);
        return true;
      },
      60_000,
    );
  } finally {
    await cluster.close();
  }
});

test("a controller that cannot read the schemas writes a Gateway status that the CRDs of 1.6 accept", async () => {
  const cluster = await new InProcessCluster().open(await startRealPlane("127.41.9.64"));
  const proxy = await new FaultProxy(cluster.plane).start();
  try {
    await cluster.define(...readRelease("1.6.3").crds);
    // Nothing provides load balancers here.
    const extraContext = { gateway: { service: { spec: { type: "ClusterIP" } } } };
    const spec = { podSelector: { matchLabels: POD_LABELS }, templatingSettings: { extraContext } };
    await cluster.apply(...librariesWithoutTests, withBundledLibraries([], { ...own, spec }).config, {
      ...gateway("edge", [listener("http", "HTTP", 80)]),
      metadata: { name: "edge", namespace: "default" },
    });
    proxy.fail("/openapi/v3", 403);
    await cluster.startPod("haproxy", "127.41.9.65");
    await cluster.startReplica({ identity: "a", kube: cluster.connect(proxy.url), relativeBaseDir: true });
    const gateways = await cluster.targetOf("gateway.networking.k8s.io/v1", "Gateway");
    await eventually(
      "the Gateway has its address",
      async () => {
        const { status } = await cluster.admin.get(gateways, "edge");
        assert.equal(status.addresses.map(Object.keys), [["type", "value"]]);
        return true;
      },
      90_000,
    );
  } finally {
    await cluster.close();
    proxy.close();
  }
});

base.run();
