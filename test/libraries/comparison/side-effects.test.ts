// runner: tier full
// runner: limit 300 s
/** The request diff's verdicts on edits that meet what routes share: the certificates' names, and wider rules. */
import assert from "node:assert/strict";
import { test } from "uvu";
import { service } from "../harness/index.ts";
import { native, object, signIn, site, testCommits } from "./commits.ts";

const ROUTER = "traefik.ingress.kubernetes.io/router";
const secured = (annotations) =>
  site("a", "HOST/", annotations, "web", { tls: [{ hosts: ["HOST"], secretName: "certificate" }] });
const withOption = (spec) => [
  object("traefik.io/v1alpha1", "TLSOption", "option", { spec }),
  secured({ [`${ROUTER}.tls.options`]: "NAMESPACE-option@kubernetescrd" }),
];

const selecting = (name, app) => service(name, { selector: { app }, ports: [{ port: 80 }] });
/** The port of /api is repaired, and the wider rule leads to the pods of `app`. */
const repairedBelow = (url, app) => (isNew) => {
  const api = site("api", "a.HOST/api", {}, "api");
  api.spec.rules[0].http.paths[0].backend.service.port = isNew ? { number: 80 } : { name: "absent" };
  return [selecting("api", "api"), selecting("web", app), api, site("wide", url)];
};

const redirectDropped = (regex) => (isNew) => [
  object("traefik.io/v1alpha1", "Middleware", "hide", {
    spec: { redirectRegex: { regex, replacement: "https://elsewhere.test/" } },
  }),
  site("a", "HOST/", {
    [`${ROUTER}.entrypoints`]: "web",
    ...(!isNew && { [`${ROUTER}.middlewares`]: "NAMESPACE-hide@kubernetescrd" }),
  }),
];

/** A second host leads to the pods of the first. */
const secondHost = (first, second) => (isNew) => [
  site("a", "HOST/", native(first)),
  isNew ? site("b", "b.HOST/", native(second)) : [],
];
const allowing = (networks) => ({ "allowlist-source-range": networks });

const cases = {
  "a second host's sign-in is optional for all of IPv4": [
    secondHost(signIn, { ...signIn, ...allowing("0.0.0.0/0"), satisfy: "any" }),
    "bypass",
  ],
  "a second host admits IPv4 beside a list with all of IPv6": [secondHost(allowing("::/0, 10.0.0.0/8"), {}), "bypass"],
  "a second host admits all of IPv4, like the first": [secondHost(allowing("0.0.0.0/0"), allowing("0.0.0.0/0")), ""],
  "a second host has no list, and the first admitted everyone": [secondHost(allowing("0.0.0.0/0, ::/0"), {}), ""],
  "a redirect that hid one URL is dropped": [redirectDropped("^https?://[^/]+/metrics.*"), "lost"],
  "a redirect that hid one path is dropped": [redirectDropped("/metrics$"), "lost"],
  "a Traefik Ingress with a certificate is deleted": [
    (isNew) => (isNew ? [] : secured({ [`${ROUTER}.tls`]: "true" })),
    "",
  ],
  "a TLSOption drops sniStrict": [(isNew) => withOption({ sniStrict: !isNew }), "unverified"],
  "a TLSOption admits an older version": [
    (isNew) => withOption({ minVersion: isNew ? "VersionTLS12" : "VersionTLS13" }),
    "lost",
  ],
  "a port is repaired below another application": [repairedBelow("a.HOST/", "web"), ""],
  "a port is repaired below another application's wildcard": [repairedBelow("*.HOST/", "web"), ""],
  "a port is repaired below another Service for the same pods": [repairedBelow("a.HOST/", "api"), "closed"],
};

const { report } = await testCommits(cases, { flags: ["--library", "traefik"] });

test("no shared file counts as a difference outside the routes", () => {
  assert.deepEqual(
    report.unverified.filter(({ cause }) => cause === "configuration"),
    [],
  );
});

test.run();
