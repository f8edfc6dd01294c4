import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { test } from "uvu";
import { Existing } from "../../../src/toolkit/migration/convert/existing.ts";
import { Renewals } from "../../../src/toolkit/migration/convert/move/certificates.ts";
import { kubectl } from "../../../src/toolkit/migration/convert/move/commands.ts";
import { chooseDNSTarget, routeAnnotationsOf } from "../../../src/toolkit/migration/convert/move/dns.ts";
import { HAND_OVER, planConsents, planMove } from "../../../src/toolkit/migration/convert/move/hosts.ts";
import { parentSelectors, planSteps } from "../../../src/toolkit/migration/convert/move/procedure.ts";
import { ingress } from "../../libraries/harness/objects.ts";

const state = (id: string, host: string, { isComplete = true, state = "converted" } = {}) => ({
  ingress: ingress(id, {}),
  hosts: [host],
  completeHosts: isComplete ? [host] : [],
  state,
});
const namesOf = (objects) => objects.map(({ metadata }) => metadata.name);

test("a host stays if an unconverted wildcard serves its other paths", () => {
  const wildcard = state("wild", "*.a.test", { state: "unconverted" });
  const { hosts, deleted } = planMove(
    [wildcard, state("x", "x.a.test", { isComplete: false }), state("y", "y.a.test")],
    new Map(),
    new Map(),
  );
  assert.deepEqual([hosts, namesOf(deleted)], [["y.a.test"], ["y"]]);
});

test("a namespace consents on its route, or on its Ingress if it has none, and earlier consents stay", () => {
  const metadata = { namespace: "a", name: "route", annotations: { [HAND_OVER]: "old.test" } };
  const route = { kind: "HTTPRoute", metadata, spec: { hostnames: ["old.test", "x.a.test"] } };
  const consents = planConsents(["x.a.test"], [state("a/own", "x.a.test"), state("b/wild", "*.a.test")], [route]);
  assert.deepEqual(
    [...consents].map(([object, value]) => [object.metadata.name, value]),
    [
      ["route", "old.test,x.a.test"],
      ["wild", "x.a.test"],
    ],
  );
});

test("the wait selects one status entry of each parent, without an index that the status may lack", () => {
  const parentRefs = [{ name: "edge" }, { name: "set", sectionName: "a" }, { name: "set", sectionName: "b" }];
  assert.deepEqual(parentSelectors({ spec: { parentRefs } }), [
    '?(@.parentRef.name=="edge")',
    '?(@.parentRef.sectionName=="b")',
  ]);
});

const issued = (name: string, annotations = {}) =>
  ingress(
    name,
    {},
    { tls: [{ hosts: ["a.test"], secretName: "tls" }] },
    { "cert-manager.io/cluster-issuer": "acme", ...annotations },
  );
const patchesOf = (steps) => steps.flatMap(({ commands }) => commands).map((each) => JSON.parse(each.split("'")[1]));

test("a Secret keeps exactly one Certificate", () => {
  const own = { kind: "Certificate", metadata: { namespace: "default", name: "own" }, spec: { secretName: "tls" } };
  const ingresses = [issued("a"), issued("b")];
  assert.deepEqual(patchesOf(new Renewals(ingresses, [], false).detach()), [{ metadata: { ownerReferences: null } }]);
  assert.deepEqual(new Renewals(ingresses, [own], false).detach(), []);
});

test("a Certificate stops adding its challenges to an Ingress that is deleted", () => {
  const renewals = new Renewals([issued("a", { "acme.cert-manager.io/http01-edit-in-place": "true" })], [], false);
  assert.deepEqual(patchesOf(renewals.detach())[0].metadata.annotations, {
    "acme.cert-manager.io/http01-override-ingress-name": null,
  });
});

test("an issuer gets another solver only if its own would stop working", () => {
  const needsSolver = (solver: object, isShared: boolean): boolean => {
    const issuer = { kind: "ClusterIssuer", metadata: { name: "acme" }, spec: { acme: { solvers: [solver] } } };
    const renewals = new Renewals([issued("a")], [issuer], false);
    return renewals.switchSolvers(["a.test"], { namespace: "infra", name: "edge" }, () => isShared).length > 0;
  };
  const solvers = [{ dns01: {} }, { http01: { ingress: {} } }, { http01: { ingress: { name: "a" } } }];
  assert.deepEqual(
    solvers.map((solver) => [needsSolver(solver, true), needsSolver(solver, false)]),
    [
      [false, false],
      [false, true],
      [true, true],
    ],
  );
});

test("external-dns's choice of hostnames gets its name for routes", () => {
  const source = ingress("a", {}, {}, { "external-dns.kubernetes.io/ingress-hostname-source": "annotation-only" });
  assert.deepEqual(routeAnnotationsOf(source), {
    "external-dns.kubernetes.io/gateway-hostname-source": "annotation-only",
  });
});

const OLD_DNS = "external-dns.alpha.kubernetes.io/";
const DNS = "external-dns.kubernetes.io/";
const edge = { namespace: "infra", name: "edge" };

test("the Gateway gets the target under each prefix in use, and a host that differs under one is reported", () => {
  const member = (host: string, annotations: object) => ({
    ingress: ingress(host, {}, {}, annotations),
    hosts: [host],
  });
  const both = { [`${OLD_DNS}target`]: "cdn.test", [`${DNS}target`]: "cdn.test" };
  const members = [
    member("old", { [`${OLD_DNS}target`]: "cdn.test" }),
    member("both", both),
    member("other", { ...both, [`${DNS}target`]: "tunnel.test" }),
  ];
  const { annotations, problems } = chooseDNSTarget(members, new Existing([], edge));
  assert.deepEqual(annotations, both);
  assert.deepEqual(
    problems.map(({ member: { hosts } }) => hosts),
    [["other"]],
  );
});

test("a record whose target comes from another object is reported, unless a literal target overrides that", () => {
  for (const prefix of [OLD_DNS, DNS]) {
    const from = { [`${prefix}target-from`]: "services/edge/cdn#status.loadBalancer.ingress[*].ip" };
    const problemsOf = (annotations: object) =>
      chooseDNSTarget([{ ingress: ingress("a", {}, {}, annotations), hosts: ["a.test"] }], new Existing([], edge))
        .problems;
    assert.match(problemsOf(from)[0].problem, /target-from.*record would change/);
    assert.deepEqual(problemsOf({ ...from, [`${prefix}target`]: "cdn.test" }), []);
    assert.deepEqual(routeAnnotationsOf(ingress("a", {}, {}, from)), {});
  }
});

test("the step that moves a record names both prefixes, whichever the Ingress has", () => {
  const old = ingress("a", {}, {}, { [`${OLD_DNS}ttl`]: "60" });
  const situation = { target: edge, existing: new Existing([], edge), objects: [], ingresses: [] };
  const steps = planSteps(situation, { hosts: ["a.test"], deleted: [old] });
  const [command] = steps.find(({ name }) => name === "move-records").commands;
  assert.deepEqual(command.match(/\S+(?=controller=none)/g), [OLD_DNS, DNS]);
});

test("a shell passes each word of a command on unchanged", () => {
  const words = ["*.a.test", "it's", "$HOME", "a b;c"];
  const script = `kubectl() { printf '%s\\n' "$@"; }; ${kubectl(undefined, ...words)}`;
  assert.equal(execFileSync("sh", ["-c", script], { encoding: "utf8" }), `${words.join("\n")}\n`);
});

test.run();
