// runner: tier ci
/** Named providers, and tokens as providers issue them. */
import { generateKeyPairSync, sign } from "node:crypto";
import { test as plain } from "uvu";
import * as assert from "uvu/assert";
import { reasons, startBackend, trafficSuite, workload } from "../harness/index.ts";
import { immutable, policy } from "../policies/fixtures.ts";
import { clientEntries, sessionCookie, signInContext } from "./sessions.ts";
import { basic, BCRYPT, onBothApis, site, withEdge } from "./site.ts";

const keysOf = (name) => `https://${name}.test/keys`;
const declared = {
  corp: {},
  partner: { trustEmails: true },
  cognito: { audienceClaim: "client_id" },
  entra: { issuer: "https://entra.test/{tenantid}/v2.0", tenants: ["a", "b"] },
  foreign: { namespaces: ["other"] },
  down: {},
};
const identityProviders = {};
const privateKeys = {};
const http = {};
for (const [name, more] of Object.entries(declared)) {
  const { publicKey, privateKey } = generateKeyPairSync("ec", { namedCurve: "P-256" });
  identityProviders[name] = {
    issuer: name,
    jwksURL: keysOf(name),
    algorithm: "ES256",
    namespaces: ["default"],
    ...more,
  };
  privateKeys[name] = privateKey;
  if (name !== "down") {
    http[keysOf(name)] = JSON.stringify({ keys: [{ ...publicKey.export({ format: "jwk" }), kid: "k" }] });
  }
}
const extraContext = { ...signInContext, identityProviders, jwt: { allowedJWKSURLs: [keysOf("corp")] } };

function token(signer, claims = {}, kid = "k") {
  const text = [
    { alg: "ES256", kid },
    { iss: signer, aud: "api", sub: "ann", ...claims },
  ]
    .map((part) => Buffer.from(JSON.stringify(part)).toString("base64url"))
    .join(".");
  const signature = sign("sha256", Buffer.from(text), { key: privateKeys[signer], dsaEncoding: "ieee-p1363" });
  return `${text}.${signature.toString("base64url")}`;
}
const bearer = (...parts) => ({ authorization: `Bearer ${token(...parts)}` });

const of = (providers, more) => ({ "jwt-providers": providers, "jwt-audience": "api", ...more });
const objects = [
  workload(await startBackend("web")),
  immutable("client", clientEntries()),
  site("several", of("corp, partner=one, partner=api://two, cognito, entra, down")),
  site("audiences", { "jwt-jwks-url": keysOf("corp"), "jwt-algorithm": "ES256", "jwt-audience": "api, api://api" }),
  site("foreign", of("corp, foreign")),
  site("unknown", of("missing")),
  site("no-audience", { "jwt-providers": "corp" }),
  site("two-sources", of("corp", { "jwt-jwks-url": keysOf("corp") })),
  site("other-issuer", of("corp", { "jwt-issuer": "partner" })),
  site("one-tenant", of("entra", { "jwt-issuer": "https://entra.test/a/v2.0" })),
  site("commas", of("corp", { "jwt-allowed-groups": "staff, admins" })),
  site("values", of("corp", { "jwt-claim-values": "org.tier=gold\norg.tier=a=b; c+d\nactive=true" })),
  site("emails", of("corp, partner", { "jwt-allowed-emails": "Bob@b.test", "jwt-allowed-domains": "a.test" })),
  site("places", of("corp", { "jwt-token-header": "X-Token", "jwt-token-cookie": "token" })),
  site("or-session", of("corp", { "jwt-token-cookie": "token", "sso-auth": "client" })),
  immutable("users", { auth: `ann:${BCRYPT}` }),
  site("and-password", of("corp", { "jwt-token-cookie": "token", "auth-secret": "users" })),
  site("groups", of("corp", { "jwt-allowed-groups": "staff", "jwt-required-claims": "sub" })),
  site("framing", of("corp", { "jwt-forward-claims": "sub:Host, sub:X-User" })),
  site(
    "limited",
    of("corp, partner", { "rate-limit-requests": 1, "rate-limit-period": "1d", "rate-limit-key": "consumer" }),
  ),
];

/** Each case is the expected status and the request's headers. */
async function expectStatuses(get, name, ...cases) {
  const statuses = [];
  for (const [, headers] of cases) statuses.push((await get(name, { headers })).status);
  assert.equal(
    statuses,
    cases.map(([status]) => status),
  );
}

trafficSuite(
  "token providers",
  (version) => withEdge({ version, http, extraContext }).put(...objects),
  (test) => {
    const both = onBothApis(test);

    both("each provider of a route has only its own keys, issuer and audiences", (get) =>
      expectStatuses(
        get,
        "several",
        [200, bearer("corp")],
        [200, bearer("partner", { aud: "one" })],
        [200, bearer("partner", { aud: ["x", "api://two"] })],
        [200, bearer("cognito", { aud: undefined, client_id: "api" })],
        [401, bearer("partner")],
        [401, bearer("cognito")],
        [401, bearer("corp", { aud: "one" })],
        [401, bearer("corp", { aud: undefined })],
        [401, bearer("corp", { iss: undefined })],
        [401, bearer("partner", { iss: "corp", aud: ["api", "one"] })],
      ),
    );

    both("only the listed tenants of a provider pass, and a route's issuer narrows them", async (get) => {
      const ofTenant = (id) => bearer("entra", { iss: `https://entra.test/${id}/v2.0` });
      await expectStatuses(get, "one-tenant", [200, ofTenant("a")], [401, ofTenant("b")]);
      return expectStatuses(
        get,
        "several",
        [200, ofTenant("a")],
        [200, ofTenant("b")],
        [401, ofTenant("c")],
        [401, ofTenant("{tenantid}")],
      );
    });

    both("a provider without keys fails only its own tokens", (get) =>
      expectStatuses(get, "several", [503, bearer("down")], [200, bearer("corp")], [401, {}]),
    );

    both("one of several audiences is enough", (get) => {
      const accepted = ["api", "api://api", "api, api://api"].map((aud) => [200, bearer("corp", { aud })]);
      return expectStatuses(get, "audiences", ...accepted, [401, bearer("corp", { aud: "" })]);
    });

    both(
      "a route is closed if it may not use a provider, has no audience, or names other keys or another issuer",
      async (get, { rendered, api }) => {
        for (const name of ["foreign", "unknown", "no-audience", "two-sources", "other-issuer"]) {
          await expectStatuses(get, name, [503, bearer("corp")]);
          assert.equal(reasons(rendered, `${api} default/${name}`), ["InvalidAnnotationValue"]);
        }
      },
    );

    both("each required claim needs one of its values", (get) =>
      expectStatuses(
        get,
        "values",
        [200, bearer("corp", { org: { tier: "gold" }, active: true })],
        [200, bearer("corp", { org: { tier: ["x", "a=b; c+d"] }, active: true })],
        [403, bearer("corp", { org: { tier: "golden" }, active: true })],
        [403, bearer("corp", { org: { tier: "gold" } })],
      ),
    );

    both("a token that passed one route is checked again for another", async (get) => {
      const headers = bearer("corp");
      for (let i = 0; i < 4; i++) {
        await expectStatuses(get, "framing", [200, headers]);
        await expectStatuses(get, "values", [403, headers]);
      }
    });

    both("an allowed address must be verified, unless the operator trusts the provider", (get) => {
      const verified = (email) => bearer("corp", { email, email_verified: true });
      return expectStatuses(
        get,
        "emails",
        ...["ann@A.test", "bob@b.test"].map((email) => [200, verified(email)]),
        ...["ann@b.test", "ann@sub.a.test", "x@c.test@a.test", undefined].map((email) => [403, verified(email)]),
        [403, bearer("corp", { email: "ann@a.test" })],
        [403, bearer("corp", { email: "ann@a.test", email_verified: false })],
        [200, bearer("partner", { email: "ann@a.test" })],
      );
    });

    both("a token may come in a named header or cookie, but not together with another token", async (get) => {
      const valid = token("corp");
      const cookie = `a=b; token=${valid}`;
      await expectStatuses(
        get,
        "places",
        [200, { "x-token": valid }],
        [200, { "x-token": `Bearer ${valid}` }],
        [200, { cookie }],
        [200, { cookie: `token="${valid}"` }],
        [200, { cookie, "x-token": valid }],
        [401, bearer("corp")],
        [401, { "x-token": "" }],
        [401, { "x-token": ["other", valid] }],
        [401, { cookie, "x-token": "other" }],
        [401, { cookie: `token=other; ${cookie}` }],
      );
      await expectStatuses(get, "or-session", [200, { cookie, accept: "text/html" }], [200, bearer("corp")], [401, {}]);
    });

    both("a route can require a password and a token cookie together", (get) => {
      const cookie = `token=${token("corp")}`;
      return expectStatuses(
        get,
        "and-password",
        [200, { cookie, ...basic("ann").headers }],
        [401, { cookie, ...basic("ann", "wrong").headers }],
        [401, { cookie }],
        [401, basic("ann").headers],
        [401, bearer("corp")],
      );
    });

    both("beside sign-in, a session replaces a rejected token cookie, which the pod does not get", async (get) => {
      const session = sessionCookie("Secret default/client", "or-session.test");
      const expired = token("corp", { exp: 1 });
      for (const [cookie, forwarded] of [
        [`token=${expired}; ${session}`, undefined],
        [`a=b; token=${expired}; ${session}; my-token=c`, "a=b; my-token=c"],
        [["a=b,token=x; token =y", session, "token=z; c=d"], "a=b; c=d"],
      ]) {
        const { headers } = (await get("or-session", { headers: { cookie } })).echo;
        assert.equal([headers["x-auth-request-user"], headers.cookie], ["ann", forwarded]);
      }
      await expectStatuses(
        get,
        "or-session",
        [401, { cookie: `token=${expired}` }],
        [401, { cookie: session, authorization: `Bearer ${expired}` }],
      );
    });

    both("groups that are separated by commas get an Event", (_, { rendered, api }) => {
      assert.equal(reasons(rendered, `${api} default/commas`), ["AmbiguousGroup"]);
    });

    both("the access log tells a missing token from several", async (get, { proxy, api }) => {
      const cases = Object.entries({
        "no token": {},
        "several tokens": { cookie: "token=a", "x-token": "b" },
        "header x-token is repeated or malformed": { "x-token": ["a", "b"] },
      });
      for (const [index, [expected, headers]] of cases.entries()) {
        await get(`places/${api}-place-${index}`, { headers });
        assert.is(JSON.parse(await proxy.logLine(`${api}-place-${index}`)).detail, expected);
      }
    });

    both("equal subjects of two providers are different consumers", (get) =>
      expectStatuses(get, "limited", [200, bearer("corp")], [429, bearer("corp")], [200, bearer("partner")]),
    );

    both("the access log names what a token lacks", async (get, { proxy, api }) => {
      const cases = Object.entries({
        "claim groups is missing, and must have staff": bearer("corp"),
        "claim groups lacks staff": bearer("corp", { groups: ["guests"] }),
        "claim sub is missing": bearer("corp", { sub: undefined }),
        "claim aud lacks api": bearer("corp", { aud: "other" }),
        "claim iss is not an accepted issuer": bearer("partner"),
        "token has expired": bearer("corp", { exp: 1 }),
        "unknown key id": bearer("corp", {}, "new"),
      });
      for (const [index, [expected, headers]] of cases.entries()) {
        await get(`groups/${api}-${index}`, { headers });
        const { reason, detail } = JSON.parse(await proxy.logLine(`${api}-${index}`));
        assert.equal([reason, detail], ["jwt", expected]);
      }
    });

    both("a claim for a framing header is reported, and the others are forwarded", async (get, { rendered, api }) => {
      const { headers } = (await get("framing", { headers: bearer("corp") })).echo;
      assert.equal([headers.host, headers["x-user"]], ["framing.test", "ann"]);
      assert.equal(reasons(rendered, `${api} default/framing`), ["InvalidAnnotationValue"]);
    });
  },
);

plain("admission denies a policy with another namespace's provider, or without an audience", async () => {
  const live = withEdge({ extraContext });
  const admit = (provider) =>
    live
      .put(policy("app", { authentication: { jwt: { providers: [provider] } } }))
      .render({ alias: "routePolicies", id: "default/app" })
      .then(() => "", String);
  assert.is(await admit({ name: "corp", audience: "api" }), "");
  assert.match(await admit({ name: "corp" }), /providers: .*Set an audience/);
  assert.match(await admit({ name: "foreign", audience: "api" }), /default has no identity provider "foreign"/);
});

plain("an invalid provider fails the render with the field's name", async () => {
  for (const [fields, expected] of [
    [{ namespaces: "default" }, /own.namespaces is missing or invalid/],
    [{ jwksUrl: keysOf("own") }, /own.jwksUrl is unknown/],
    [{ issuer: "https://entra.test/{tenantid}" }, /own needs both .* tenants/],
    [{ tokenSecret: "default/token" }, /own shares its jwksURL/],
  ]) {
    const { corp } = identityProviders;
    const live = withEdge({ extraContext: { identityProviders: { corp, own: { ...corp, ...fields } } } });
    assert.match(await live.render().then(() => "", String), expected);
  }
});

plain.run();
