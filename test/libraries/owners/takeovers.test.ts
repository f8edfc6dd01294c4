/** The webhook names the served requests that an edit takes from another namespace, and can deny it. */
import { test } from "uvu";
import * as assert from "uvu/assert";
import { native } from "../annotations/fixtures.ts";
import { gateway, listener, route, rule, withGatewayClass } from "../gateway/objects.ts";
import {
  everyNamespace,
  handingOver,
  httpsListenerSet,
  sharedGateway,
  sharedRoute,
} from "../gateway/shared-objects.ts";
import { ingress, reasons, serviceBackend } from "../harness/index.ts";
import { uses } from "../policies/fixtures.ts";
import { STRONG } from "./certificates.ts";
import { basics, guardedRoute, officeOnly, openIngress, SHARED, SHOP, WILDCARD, wildcardListener } from "./objects.ts";

const OWN = { name: "own", namespace: "infra" };
const gateways = [
  sharedGateway("infra/shared", [wildcardListener()]),
  gateway(
    "infra/own",
    [wildcardListener(), listener("tls", "TLS", 8443, { tls: { mode: "Passthrough" }, ...everyNamespace })],
    { allowedListeners: { namespaces: { from: "All" } } },
  ),
];
const start = (extraContext) =>
  withGatewayClass({ ...SHARED, extraContext: { ...SHARED.extraContext, ...extraContext } }).put(basics, gateways);
const warning = start({});
const denying = start({ denyTakeovers: true });

const site = (id, target, annotations = {}, spec = {}) => ingress(id, { [target]: "old" }, spec, annotations);
const listing = (host) => ({ tls: [{ hosts: [host], secretName: "tls" }] });
const onOwn = (id, host, ...rules) => sharedRoute(id, host, rules, [OWN]);
const stream = (id, host) =>
  route(id, [{ backendRefs: [{ name: "new", port: 80 }] }], { parentRefs: [OWN], hostnames: [host] }, "TLSRoute");
const older = (object) => ({ ...object, metadata: { ...object.metadata, creationTimestamp: "2020-01-01T00:00:00Z" } });
const consenting = (object, to) => ({
  ...object,
  metadata: {
    ...object.metadata,
    annotations: { ...object.metadata.annotations, "hosts.haproxy-haptic.org/allow-takeover": to },
  },
});
const passthrough = native({ "ssl-passthrough": "true" });
const onSet = [{ kind: "ListenerSet", name: "tls" }];

/** Stores the objects one by one, and reviews the edits. `after` is the render with them. */
async function review(libraries, stored, ...edits) {
  try {
    libraries.resumeFrom(undefined);
    for (const object of stored) await libraries.put(object).render();
    const decisions = await libraries.review(...edits);
    const [{ result, warnings = [], message }] = decisions;
    const text = message ?? warnings.filter((each) => each.startsWith("Takeover: ")).join("\n");
    return { result, text, decisions, after: await libraries.put(edits).render() };
  } finally {
    libraries.remove(stored, edits).put(gateways);
  }
}

const ALLOW_LIST = " These access checks stop applying: allow list.";
const takes = (paths, guards = "") => `This change takes ${paths} on "${SHOP}" from another namespace.${guards}`;
const HANDSHAKE = `This change gives another namespace's host "${SHOP}" a different certificate or different TLS settings.`;
const ALSO_HANDSHAKE = " The host also gets a different certificate or different TLS settings.";

/** The served object is the last stored one. It gets the Event. */
const TAKEOVERS = {
  "passthrough beside a path": [
    [site("ann/api", `${SHOP}/v1`)],
    site("bob/raw", `${SHOP}/raw`, passthrough),
    takes("the TLS connections for /v1"),
    "RouteTakenOver",
  ],
  "a root path that ends passthrough": [
    [site("ann/raw", `${SHOP}/raw`, passthrough)],
    site("bob/home", `${SHOP}/`),
    takes("the TLS connections for /raw"),
    "RouteTakenOver",
  ],
  "older passthrough on the path of a duplicate with passthrough": [
    [older(site("bob/docs", `${SHOP}/docs`)), site("ann/raw", `${SHOP}/docs`, passthrough)],
    older(site("bob/docs", `${SHOP}/docs`, passthrough)),
    takes("the TLS connections for /docs"),
    "RouteConflict",
  ],
  "a root path that ends the passthrough of a duplicate": [
    [older(site("bob/docs", `${SHOP}/docs`)), site("ann/raw", `${SHOP}/docs`, passthrough)],
    older(site("bob/docs", `${SHOP}/`)),
    takes("the TLS connections for /docs"),
    "RouteTakenOver",
  ],
  "an older Ingress that gains the host": [
    [older(site("bob/staging", "staging.corp.test/")), site("ann/shop", `${SHOP}/`, officeOnly)],
    older(site("bob/staging", `${SHOP}/`)),
    takes("/", ALLOW_LIST),
    "RouteConflict",
  ],
  "an older route that gains the host": [
    [guardedRoute("ann/shop")],
    older(sharedRoute("bob/staging", SHOP, [rule("/admin", "new")])),
    takes("/admin", ALLOW_LIST),
    "RouteConflict",
  ],
  "an older route that gains a host below a handed-over wildcard": [
    [
      older(openIngress("ann/all", WILDCARD)),
      handingOver(sharedRoute("ann/all", WILDCARD, [rule("/", "new")])),
      guardedRoute("ann/shop"),
    ],
    older(sharedRoute("bob/staging", SHOP, [rule("/admin", "new")])),
    takes("/admin", ALLOW_LIST),
    "RouteConflict",
  ],
  "an older TLSRoute": [[stream("ann/db", SHOP)], older(stream("bob/db", SHOP)), takes("/"), "RouteConflict"],
  "a longer path": [
    [site("ann/shop", `${SHOP}/`, officeOnly)],
    site("bob/docs", `${SHOP}/a/b`),
    takes("/a/b", ALLOW_LIST),
    "RouteTakenOver",
  ],
  "an exact path": [[site("ann/shop", `${SHOP}/a`)], site("bob/docs", `=${SHOP}/a`), takes("/a"), "RouteTakenOver"],
  "an expression": [
    [site("ann/shop", `${SHOP}/`)],
    site("bob/docs", `~${SHOP}/a/.*`, native({ "path-type": "regex" })),
    takes("/a"),
    "RouteTakenOver",
  ],
  "an alias": [
    [site("ann/shop", `${SHOP}/`)],
    site("bob/docs", "docs.corp.test/docs", native({ "host-alias": SHOP })),
    takes("/docs"),
    "RouteTakenOver",
  ],
  "a match on a header": [
    [onOwn("ann/shop", SHOP, rule("/", "new", uses("office")))],
    onOwn("bob/beta", SHOP, rule({ headers: [{ name: "x-beta", value: "secret" }] }, "new")),
    takes("/", ALLOW_LIST),
    "RouteTakenOver",
  ],
  "a route's expression": [
    [onOwn("ann/shop", SHOP, rule("/admin", "new", uses("office")))],
    onOwn("bob/all", SHOP, rule({ path: { type: "RegularExpression", value: ".*" } }, "new")),
    takes("/admin", ALLOW_LIST),
    "RouteTakenOver",
  ],
  "a host below a guarded wildcard": [
    [site("ann/all", `${WILDCARD}/admin`, officeOnly)],
    site("bob/shop", `${SHOP}/`),
    takes("/admin", ALLOW_LIST),
    "RouteTakenOver",
  ],
  "a path below a guarded wildcard": [
    [site("ann/all", `${WILDCARD}/`, officeOnly)],
    site("bob/shop", `${SHOP}/docs`),
    takes("/docs", ALLOW_LIST),
    "RouteTakenOver",
  ],
  "an Ingress below a guarded wildcard route": [
    [guardedRoute("ann/all", WILDCARD)],
    site("bob/docs", `${SHOP}/docs`),
    takes("/admin", ALLOW_LIST),
    "RouteTakenOver",
  ],
  "a ListenerSet on the shared address": [
    [guardedRoute("ann/shop")],
    httpsListenerSet("bob/tls", SHOP),
    takes("/admin, /", ALLOW_LIST) + ALSO_HANDSHAKE,
    "RouteTakenOver",
  ],
  "a ListenerSet on another address": [
    [onOwn("ann/shop", SHOP, rule("/", "new"))],
    httpsListenerSet("bob/tls", SHOP, OWN),
    takes("/"),
    "RouteTakenOver",
  ],
  "a ListenerSet below a guarded wildcard": [
    [guardedRoute("ann/all", WILDCARD, [OWN])],
    httpsListenerSet("bob/tls", SHOP, OWN),
    takes("/admin", ALLOW_LIST),
    "RouteTakenOver",
  ],
  "an older ListenerSet that gains the hostname": [
    [httpsListenerSet("ann/tls", SHOP, OWN), sharedRoute("ann/shop", SHOP, [rule("/", "new")], onSet)],
    older(httpsListenerSet("bob/tls", SHOP, OWN)),
    takes("/"),
    "HostnameConflict",
  ],
  "the owner's Ingress on a host that a route has joined": [
    [guardedRoute("bob/shop"), sharedRoute("ann/api", SHOP, [rule("/api", "new")])],
    site("bob/docs", `${SHOP}/docs`),
    takes("/api") + ALSO_HANDSHAKE,
    "HostServedByIngress",
  ],
  "an older certificate for the host": [
    [site("ann/shop", `${SHOP}/`, native({ "ssl-ciphers": STRONG }), listing(SHOP))],
    older(ingress("bob/tls", {}, listing(SHOP))),
    HANDSHAKE,
    "CertificateConflict",
  ],
};

for (const [title, [stored, edit, expected, reason]] of Object.entries(TAKEOVERS)) {
  test(`${title} gets a warning, or is denied without consent`, async () => {
    const loser = stored.at(-1);
    const warned = await review(warning, stored, edit);
    assert.equal([warned.result, warned.text], ["allowed", `Takeover: ${expected}`]);
    const eventsIn = ({ after }) =>
      reasons(after, `${loser.kind} ${loser.metadata.namespace}/${loser.metadata.name}`).join();
    assert.match(eventsIn(warned), reason);
    for (const [to, result] of Object.entries({ cy: "denied", "cy, bob": "allowed" })) {
      const decided = await review(denying, [...stored.slice(0, -1), consenting(loser, to)], edit);
      assert.is(decided.result, result, decided.text);
      // A denial names only what needs consent.
      assert.match(decided.text, result === "denied" ? expected.replace(ALSO_HANDSHAKE, "") : expected);
      if (result === "allowed" && reason === "RouteTakenOver") assert.not.match(eventsIn(decided), reason);
    }
  });
}

const shop = site("ann/shop", `${SHOP}/`, officeOnly);
const docs = site("bob/docs", `${SHOP}/docs`);
const HARMLESS = {
  "a default backend's path": [
    [ingress("ann/shop", { [`${SHOP}/a`]: "old" }, { defaultBackend: serviceBackend("old") })],
    docs,
  ],
  "a path of a rule without a host": [[site("ann/any", "/", officeOnly)], docs],
  "a host of an unguarded wildcard": [[site("ann/all", `${WILDCARD}/`)], docs],
  "a host of an unguarded wildcard route": [[sharedRoute("ann/all", WILDCARD, [rule("/", "new")])], docs],
  "a path beside a guarded wildcard's": [[site("ann/all", `${WILDCARD}/admin`, officeOnly)], docs],
  "a path that nobody serves": [[site("ann/api", `${SHOP}/v1`)], docs],
  "a shorter path": [[docs], shop],
  "a younger duplicate": [[shop], site("bob/copy", `${SHOP}/`)],
  "passthrough beside a root path": [[shop, docs], site("bob/docs", `${SHOP}/docs`, passthrough)],
  "the namespace's own path": [[shop], site("ann/docs", `${SHOP}/docs`)],
  "an ACME solver": [[shop], site("bob/solver", `~${SHOP}/.well-known/acme-challenge/token`)],
  "an ACME solver route": [
    [guardedRoute("ann/shop")],
    sharedRoute("bob/solver", SHOP, [rule({ path: { type: "Exact", value: "/.well-known/acme-challenge/t" } }, "new")]),
  ],
  "an unchanged claim": [[shop, docs], site("bob/docs", `${SHOP}/docs`, officeOnly)],
  "a renamed claim": [[shop, docs], site("bob/renamed", `${SHOP}/docs`)],
  "a narrowed claim": [[shop, docs], site("bob/docs", `${SHOP}/docs/v2`)],
  "leaving a path to a waiting namespace": [
    [older(site("cy/home", `${SHOP}/`)), shop, docs],
    older(site("cy/home", "wiki.corp.test/")),
  ],
  "a route that waits for the host": [[shop], guardedRoute("bob/shop")],
  "a hand-over": [[openIngress("ann/shop")], handingOver(guardedRoute("ann/shop"))],
};

for (const [title, [stored, edit]] of Object.entries(HARMLESS)) {
  test(`${title} is no takeover`, async () => {
    const { result, text } = await review(denying, stored, edit);
    assert.equal([result, text], ["allowed", ""]);
  });
}

test("the Ingress with passthrough gets an Event too", async () => {
  const [stored, edit] = TAKEOVERS["passthrough beside a path"];
  assert.equal(reasons((await review(warning, stored, edit)).after, "Ingress bob/raw"), ["PassthroughConflict"]);
});

test("a route below a wildcard Ingress is told to wait only until the wildcard is handed over", async () => {
  const [[wildcard, handOver, below]] = TAKEOVERS["an older route that gains a host below a handed-over wildcard"];
  const eventsBeside = async (...stored) => reasons((await review(warning, stored, below)).after, "HTTPRoute ann/shop");
  assert.equal(await eventsBeside(wildcard), ["HostServedByIngress"]);
  assert.equal(await eventsBeside(wildcard, handOver), []);
});

const messagesOf = ({ after }, reason) => after.events.filter((each) => each.startsWith(reason)).join();

test("the loser's Event names the namespace that it could consent to", async () => {
  assert.match(messagesOf(await review(warning, [shop], docs), "RouteTakenOver"), "list the namespace bob in");
});

test("a consent that cannot work is reported", async () => {
  const misspelled = site("ann/shop", `${SHOP}/`, { "hosts.haproxy-haptic.org/allow-takeovers": "bob" });
  for (const object of [consenting(shop, "true"), consenting(shop, '["bob"]'), misspelled]) {
    assert.match(messagesOf(await review(warning, [], object), "InvalidConsent"), "allow-takeover");
  }
  assert.is(messagesOf(await review(warning, [], consenting(shop, "bob, team-2")), "InvalidConsent"), "");
});

test("a change that takes a path and the handshake reports both, also in the loser's Event", async () => {
  const [stored] = TAKEOVERS["an older certificate for the host"];
  const reviewed = await review(warning, stored, older(site("bob/tls", `${SHOP}/docs`, {}, listing(SHOP))));
  assert.match(reviewed.text, /takes \/docs .* also gets a different certificate/);
  assert.match(messagesOf(reviewed, "CertificateConflict"), "without your client CA, ciphers or protocols");
});

test("no warning has a guard's value or the served object's name", async () => {
  const { decisions } = await review(
    warning,
    [site("ann/hidden", `${SHOP}/`, officeOnly)],
    older(site("bob/x", `${SHOP}/`)),
  );
  assert.not.match(decisions[0].warnings.join(), /10\.0\.0\.0|ann\b|hidden/);
});

test("a wildcard certificate that comes or goes gets a warning, and is not denied", async () => {
  const wildcard = ingress("bob/tls", {}, listing(WILDCARD));
  for (const [stored, edit] of [
    [[shop], wildcard],
    [[shop, wildcard], ingress("bob/tls", {})],
  ]) {
    const { result, text } = await review(denying, stored, edit);
    assert.equal([result, text], ["allowed", `Takeover: ${HANDSHAKE}`]);
  }
});

test("a Gateway may withdraw a listener, with a warning", async () => {
  const { result, text } = await review(denying, [guardedRoute("ann/shop")], sharedGateway());
  assert.equal([result, text], ["allowed", `Takeover: ${takes("/admin, /", ALLOW_LIST)}${ALSO_HANDSHAKE}`]);
});

test("a ListenerSet may be applied before its Gateway", async () => {
  const { result, text } = await review(denying, [], httpsListenerSet("bob/tls", SHOP, { ...OWN, name: "absent" }));
  assert.equal([result, text], ["allowed", ""]);
});

test("of concurrent writes, only the takeover is denied", async () => {
  const { decisions } = await review(
    denying,
    [shop],
    site("cy/wiki", "wiki.corp.test/"),
    docs,
    site("ann/a", `${SHOP}/a`),
  );
  assert.equal(
    decisions.map(({ result }) => result),
    ["allowed", "denied", "allowed"],
  );
});

test("with reserved hosts, an older Ingress cannot take the reservation", async () => {
  const { result, text } = await review(start({ denyTakeovers: true, reserveHosts: true }), [shop], older(docs));
  assert.equal([result, text.split("\n")[0]], ["denied", takes("/", ALLOW_LIST)]);
});

test.run();
