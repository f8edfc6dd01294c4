// runner: tier ci
/** A policy stays on the targets that it has left while their watches are unconfirmed, but never against a live one. */
import * as assert from "uvu/assert";
import { KeptPolicies } from "../../../src/controller/watch/kept-policies.ts";
import { features, placementsOf } from "../features/features.ts";
import { collectFaults, faultsOf, featureOptions, objectsOf, sitesOf } from "../features/routes.ts";
import { gateway, listener, route, rule, withGatewayClass } from "../gateway/objects.ts";
import { trafficSuite } from "../harness/index.ts";
import { site as annotatedSite, defaultCertificate } from "../routes/site.ts";
import { apiKey, clientOf, immutable, KIND, on, policy, routeTarget, serviceOf, startPod, target } from "./fixtures.ts";

/** Applies each edit in a change of its own, while no read of a target answers. */
function withLaggingTargets(libraries, ...edits) {
  const kept = new KeptPolicies({
    attachesTo: (alias) => (alias === "routePolicies" ? ["httpRoutes", "gateways"] : []),
    confirm: () => new Promise(() => {}),
    now: () => 0,
  });
  libraries.prepare = (snapshot) => kept.addTo(snapshot);
  for (const edit of edits) {
    kept.addTo(libraries.snapshot());
    edit(libraries);
  }
  return libraries;
}

const withUid = (object) => ({ ...object, metadata: { ...object.metadata, uid: object.metadata.name } });

const sites = sitesOf(features.flatMap((row) => placementsOf([row], "HTTPRoute"))).filter(({ placed }) =>
  placed[0].form.endsWith("policy"),
);
const objects = objectsOf(sites).flat(Infinity).map(withUid);
const policies = objects.filter(({ kind }) => kind === KIND);
const inputs = objects.filter(
  ({ immutable, metadata }) => immutable && JSON.stringify(policies).includes(metadata.name),
);

trafficSuite(
  "deleted policies",
  (version) =>
    withLaggingTargets(
      withGatewayClass({ version, ...featureOptions }).put(objects),
      (libraries) => libraries.remove(inputs),
      (libraries) => libraries.remove(policies),
    ),
  (test) => {
    test("each feature goes on as it last worked, also without its Secret or ConfigMap", async (context) => {
      assert.ok(sites.length > 20 && inputs.length > 2);
      assert.is(await collectFaults(sites, (site) => faultsOf(context, site)), "");
    });

    test("a deleted policy gets no status and no Event", ({ rendered }) => {
      const { statusPatches, events } = rendered.result.effects;
      assert.not.match(JSON.stringify([...statusPatches.values(), ...events.values()]), `"kind":"${KIND}"`);
    });
  },
);

const keys = (name, key) => withUid(immutable(name, { keys: key }));
const guard = (name, targets, secret = name) => policy(name, { ...apiKey(secret), ...targets });
const web = (name, ruleName) => route(name, [rule("/", "web", { name: ruleName })], on("edge", name));
const answers = (name, status) => policy(name, { ...routeTarget("ranked"), fixedResponse: { statusCode: status } });
const OFFICE = { sourceAddress: { allow: ["192.0.2.1"] } };

/** The objects before, those that are then written and deleted, and the answers for `SITE KEY`. */
const CASES = {
  "a dropped target keeps its guard": {
    before: [web("dropped"), web("gained"), keys("moving", "old"), guard("moving", routeTarget("dropped"))],
    written: [guard("moving", routeTarget("gained"))],
    expected: { dropped: 401, "dropped old": "web", gained: 401 },
  },
  "the routes of a dropped listener keep their guard": {
    before: [
      route("listener", [rule("/", "web")], on("other", "listener")),
      policy("listener", { ...OFFICE, ...target("other", "http") }),
    ],
    written: [policy("listener", { ...OFFICE, ...routeTarget("gained-too") })],
    via: "other",
    expected: { listener: 403 },
  },
  "a rename that changes the key takes the new one at once": {
    before: [web("renamed"), keys("first", "old"), guard("first", routeTarget("renamed"))],
    written: [keys("second", "new"), guard("second", routeTarget("renamed"))],
    deleted: ["first"],
    expected: { renamed: 401, "renamed old": 401, "renamed new": "web" },
  },
  "a live policy with another guard does not replace a deleted one": {
    before: [
      web("both"),
      keys("both", "old"),
      guard("both", routeTarget("both")),
      policy("local", { sourceAddress: { allow: ["127.0.0.0/8"] }, ...routeTarget("both") }),
    ],
    deleted: ["both"],
    expected: { both: 401, "both old": "web" },
  },
  "a live policy's settings outrank those of an older, deleted one": {
    before: [web("ranked"), answers("a-older", 410), answers("b-younger", 418)],
    deleted: ["a-older"],
    expected: { ranked: 418 },
  },
  "other users lose a deleted Secret at once": {
    before: [
      web("owner"),
      web("sharer"),
      annotatedSite("annotated", { "api-key-secret": "shared" }),
      keys("shared", "old"),
      guard("shared", routeTarget("owner")),
      guard("sharer", routeTarget("sharer"), "shared"),
    ],
    deleted: ["shared"],
    expected: { "owner old": "web", "sharer old": 503, "annotated old": 503 },
  },
  "a new Secret of the same name applies to a deleted policy at once": {
    before: [web("replaced"), keys("replaced", "old"), guard("replaced", routeTarget("replaced"))],
    deleted: ["replaced"],
    later: [keys("replaced", "new")],
    expected: { "replaced old": 401, "replaced new": "web" },
  },
  "a rule that is renamed with its policy's target is served": {
    before: [web("section", "old"), keys("section", "old"), guard("section", routeTarget("section", "old"))],
    written: [web("section", "new"), guard("section", routeTarget("section", "new"))],
    expected: { section: 401, "section old": "web" },
  },
  "a rule that is renamed without its deleted policy stays closed": {
    before: [web("missing", "new"), keys("missing", "old"), guard("missing", routeTarget("missing", "old"))],
    deleted: ["missing"],
    expected: { missing: 503 },
  },
};

const all = (field) =>
  Object.values(CASES)
    .flatMap((each) => each[field] ?? [])
    .flat();
const isDeleted = ({ kind, metadata }) => [KIND, "Secret"].includes(kind) && all("deleted").includes(metadata.name);
const pod = await startPod("web");
const gateways = ["edge", "other"].map((name) => gateway(name, [listener("http", "HTTP", 80)]));

trafficSuite(
  "kept policies",
  (version) =>
    withLaggingTargets(
      withGatewayClass({ version }).put(gateways, defaultCertificate, serviceOf("web", pod), all("before")),
      (libraries) => libraries.put(all("written")),
      (libraries) => libraries.remove(all("before").filter(isDeleted)),
      (libraries) => libraries.put(all("later")),
    ),
  (test) => {
    for (const [title, { expected, via }] of Object.entries(CASES)) {
      test(title, async (context) => {
        const actual = {};
        for (const request of Object.keys(expected)) {
          const [name, key] = request.split(" ");
          actual[request] = (await clientOf(context)(name, { via, headers: key && { "x-api-key": key } })).outcome;
        }
        assert.equal(actual, expected);
      });
    }
  },
);
