// runner: tier full
// runner: needs kubernetes, haproxy
// runner: limit 300 s
import { setTimeout as delay } from "node:timers/promises";
import { test as base } from "uvu";
import * as assert from "uvu/assert";
import { needing } from "../../support/skip.ts";
import { missingRealPlane, startRealPlane } from "../kube/real-plane.ts";
import { type Cluster, respondWith, startCluster, watch } from "./harness.ts";

const test = needing(base, missingRealPlane());
let cluster: Cluster;
let replica: Awaited<ReturnType<Cluster["startReplica"]>>;
const configure = (body: string, spec = {}) =>
  cluster.configure({ watchedResources: { services: watch("Service") }, haproxyConfig: respondWith(body), ...spec });
const validation = async () => JSON.stringify((await cluster.get("HAProxyTemplateConfig", "main")).status ?? {});
const gadgets = watch("Gadget", { apiVersion: undefined, apiVersions: ["example.com/v1", "example.com/v1beta1"] });
const withField = (name: string) => ({ spec: { type: "object", properties: { [name]: { type: "string" } } } });
const contains = (pattern: string) => [{ type: "contains", target: "haproxy.cfg", pattern }];

test.before(async () => {
  cluster = await startCluster(await startRealPlane("127.41.3.1"), "127.41.3.11");
  replica = await cluster.startReplica("one");
});
test.after(() => cluster.close());

test("the controller picks up the install, upgrade and removal of an optional CRD without a restart", async () => {
  const resolution = () => replica.variables["effectiveConfigResolution"]();
  await configure('gadgets:{{ render_glob "feature-*" }}', {
    watchedResources: { gadgets: { ...gadgets, optional: true } },
    templateSnippets: {
      "feature-gadgets": {
        requires: ["gadgets"],
        template: "{{ resources.gadgets.APIVersion() }}={{ len(resources.gadgets.List()) }}",
      },
    },
    validationTests: { colour: { requiresFields: ["gadgets.spec.colour"], assertions: contains("gadgets:") } },
  });
  await cluster.serves("gadgets:");
  assert.equal([resolution().members.length, resolution().overrides, resolution().warnings], [1, [], []]);
  assert.equal(
    [resolution().unavailable, Object.keys(resolution().strippedSnippets)],
    [["gadgets"], ["feature-gadgets"]],
  );
  await cluster.define("Gadget", ["v1beta1"], withField("size"));
  await cluster.serves("gadgets:example.com/v1beta1=0");
  await cluster.define("Gadget", ["v1", "v1beta1"], withField("size"));
  await cluster.put("Gadget", "a");
  await cluster.serves("gadgets:example.com/v1=1");
  await cluster.until("the test is stripped", () => "colour" in resolution().strippedTests);
  await cluster.define("Gadget", ["v1", "v1beta1"], withField("colour"));
  await cluster.until("the test is back", () => !("colour" in resolution().strippedTests));
  await cluster.remove("CustomResourceDefinition", "gadgets.example.com");
  await cluster.serves("gadgets:");
  await cluster.until("no fault remains", () => replica.faults().length === 0);
});

test("an HAProxyTemplateConfig that watches a kind whose CRD is missing is deployed only after the CRD is installed", async () => {
  await configure("required", { watchedResources: { gadgets } });
  await cluster.until("it is reported", async () =>
    (await validation()).includes("does not serve gadgets in example.com/v1 or example.com/v1beta1"),
  );
  assert.is(await cluster.response(), "gadgets:");
  await cluster.define("Gadget", ["v1"], withField("size"));
  await cluster.serves("required");
});

test("when a watchedResources entry has a fieldSelector, templates see only the matching objects and their updates", async () => {
  const put = (value: string) => cluster.put("Secret", "word", { type: "example.com/word", stringData: { value } });
  await put("first");
  await cluster.put("Secret", "other");
  await configure(
    '{% for _, s := range resources.secrets.List() %}{{ b64decode(s.data["value"]) }}{% end %} {{ len(resources.services.List()) }}',
    {
      watchedResources: {
        secrets: watch("Secret", { store: "on-demand", fieldSelector: "type=example.com/word" }),
        services: watch("Service", { fieldSelector: "spec.sessionAffinity=ClientIP" }),
      },
    },
  );
  await cluster.serves("first 0");
  await put("second");
  await cluster.put("Service", "sticky", { spec: { sessionAffinity: "ClientIP", ports: [{ port: 80 }] } });
  await cluster.serves("second 1");
});

test("a configuration change that fails its validationTests is rejected, and HAProxy keeps the old one", async () => {
  await configure("broken", { validationTests: { greeting: { assertions: contains("hello") } } });
  await cluster.until("it is rejected", async () => (await validation()).includes("greeting"));
  assert.is(await cluster.response(), "second 1");
});

test("the controller leads again after its permission for Leases is restored", async () => {
  await cluster.grant();
  await cluster.until("it stops leading", () => !replica.leads());
  await configure("restored");
  await cluster.grant("coordination.k8s.io");
  await cluster.serves("restored");
});

test("HAProxy keeps serving during an API server outage longer than the Lease's renew deadline", async () => {
  cluster.relay.down();
  await cluster.until("it stops leading", async () => {
    assert.is(await cluster.response(), "restored");
    return !replica.leads();
  });
  await configure("reconnected");
  assert.ok(replica.ready());
  cluster.relay.up();
  await cluster.serves("reconnected");
});

test("changes to logging.level and minDeploymentInterval take effect without a controller restart", async () => {
  await configure("slow", { logging: { level: "DEBUG" }, dataplane: { minDeploymentInterval: "60s" } });
  await cluster.serves("slow");
  assert.is(replica.level(), "debug");
  await configure("delayed", { dataplane: { minDeploymentInterval: "60s" } });
  await cluster.until("the level is reset", () => replica.level() === "info");
  await delay(1_000);
  assert.is(await cluster.response(), "slow");
});

test.run();
