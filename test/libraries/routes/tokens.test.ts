// runner: tier ci
/** The sources of JWT keys, and the checks of a token's lifetime, scopes and claims. */
import { createPrivateKey, generateKeyPairSync, sign } from "node:crypto";
import { test as plain } from "uvu";
import * as assert from "uvu/assert";
import { explain } from "../../../src/diagnosis/explain/explanation.ts";
import { formatExplanation } from "../../../src/diagnosis/client/report.ts";
import { startSandbox } from "../../../src/diagnosis/explain/sandbox.ts";
import { createAuthority } from "../../../src/adapters/pki/authority.ts";
import { testHaproxy } from "../../support/parts.ts";
import { native } from "../annotations/fixtures.ts";
import { ingress, reasons, startBackend, trafficSuite, workload } from "../harness/index.ts";
import { guarded, immutable, KIND, policy } from "../policies/fixtures.ts";
import { clientOf, onBothApis, site, withEdge } from "./site.ts";

const pairs = Array.from({ length: 34 }, () => generateKeyPairSync("ec", { namedCurve: "P-256" }));
const [rsa, weak] = [2048, 1024].map((modulusLength) => generateKeyPairSync("rsa", { modulusLength }));
const leaf = await (await createAuthority("issuer", new Date())).issue(["signer"], "server");
const jwk = ({ publicKey }, more) => ({ ...publicKey.export({ format: "jwk" }), ...more });
const named = (count) => pairs.slice(0, count).map((pair, index) => jwk(pair, { kid: `k${index}` }));
const keySet = (...keys) => JSON.stringify({ keys });
const pems = (count) =>
  pairs
    .slice(0, count)
    .map(({ publicKey }) => publicKey.export({ type: "spki", format: "pem" }))
    .join("");

function bearer(claims = {}, { privateKey } = pairs[0], header = {}) {
  const text = [{ alg: "ES256", ...header }, claims]
    .map((part) => Buffer.from(JSON.stringify(part)).toString("base64url"))
    .join(".");
  const signature = sign("sha256", Buffer.from(text), { key: privateKey, dsaEncoding: "ieee-p1363" });
  return { headers: { authorization: `Bearer ${text}.${signature.toString("base64url")}` } };
}

const url = (name) => `https://idp.test/${name}`;
const http = {
  [url("keys")]: keySet(
    { kty: "OKP", crv: "Ed25519", x: "AA" },
    { kty: "EC", crv: "P-256", x: "broken", y: "broken", kid: "broken" },
    jwk(pairs[20], { kid: "encrypts", use: "enc" }),
    jwk(rsa, { kid: "rsa" }),
    jwk(weak, { kid: "weak" }),
    ...named(12),
  ),
  [url("many")]: keySet(...named(34)),
  [url("empty")]: keySet(),
};
const jwt = { allowedJWKSURLs: [...Object.keys(http), url("down?secret")] };
const fromUrl = (name, more) => ({ "jwt-jwks-url": url(name), "jwt-algorithm": "ES256", ...more });
const fromSecret = (name, more) => ({ "jwt-secret": name, "jwt-algorithm": "ES256", ...more });
const byPolicy = (name, fields) => guarded(name, { authentication: { jwt: { algorithm: "ES256", ...fields } } });

const objects = [
  workload(await startBackend("web")),
  immutable("pem", { "pubkey.pem": pems(1) }),
  immutable("nine", { "pubkey.pem": pems(9) }),
  immutable("certificate", { "pubkey.pem": leaf.certificate }),
  immutable("jwks", { "jwks.json": keySet(...named(1)) }),
  immutable("jwks-as-pem", { "pubkey.pem": keySet(jwk(pairs[0])) }),
  ["pem", "nine", "certificate", "jwks", "jwks-as-pem"].flatMap((name) => site(name, fromSecret(name))),
  ["keys", "many", "empty", "unlisted"].flatMap((name) => site(name, fromUrl(name))),
  site("rsa", { "jwt-jwks-url": url("keys") }),
  site("down", fromUrl("down?secret")),
  site("down-or-office", fromUrl("down?secret", { satisfy: "any", "allowlist-source-range": "127.0.1.1" })),
  site("both", fromUrl("keys", { "jwt-secret": "pem" })),
  site("neither", { "jwt-required-scopes": "a" }),
  site("lenient", fromSecret("pem", { "jwt-leeway": "5m" })),
  site("strict", fromSecret("pem", { "jwt-leeway": "0s" })),
  site("scopes", fromSecret("pem", { "jwt-required-scopes": "orders:read, https://api.test/write" })),
  site("claims", fromSecret("pem", { "jwt-forward-claims": "kubernetes.io.pod.name:X-Pod, größe:X-Size" })),
  byPolicy("spaces", {
    secretRef: { name: "jwks" },
    forwardClaims: [{ claim: "given name, 100%", header: "X-Name" }],
    allowedGroups: ["staff"],
    groupsClaim: "my groups",
  }),
  byPolicy("required", { secretRef: { name: "jwks" }, requiredClaims: ["cost center", "a+b, 100%", ","] }),
  byPolicy("listed", { secretRef: { name: "jwks" }, requiredClaims: ["sub, org.unit\nexp "] }),
  byPolicy("pairs", {
    secretRef: { name: "jwks" },
    forwardClaims: [
      { claim: "sub:X-User, role", header: "X-Role" },
      { claim: "custom:cost center", header: "X-Cost" },
    ],
  }),
  byPolicy("policy-down", { jwksURL: url("down?secret") }),
  ingress("defaults", { "layers.test/": "web" }, {}, native({ "host-defaults": true, ...fromUrl("keys") })),
  ingress("own-keys", { "layers.test/own": "web" }, {}, native({ "jwt-secret": "certificate" })),
];

const statuses = (get, name, requests) =>
  Promise.all(requests.map(async (request) => (await get(name, request)).status));
const inSeconds = (seconds) => Date.now() / 1000 + seconds;
const ofKey = (index, kid = `k${index}`) => bearer({}, pairs[index], { kid });
const ofCertificate = bearer({}, { privateKey: createPrivateKey(leaf.key) });

trafficSuite(
  "tokens",
  (version) => withEdge({ version, http, extraContext: { jwt } }).put(...objects),
  (test) => {
    const both = onBothApis(test);

    both(
      "JWTs are verified with keys from a Secret that holds PEM public keys, a certificate or a JWKS",
      async (get) => {
        for (const name of ["pem", "jwks", "jwks-as-pem"]) {
          assert.equal(await statuses(get, name, [bearer(), ofKey(0), ofKey(1, "k0")]), [200, 200, 401]);
        }
        assert.equal(await statuses(get, "certificate", [ofCertificate, bearer()]), [200, 401]);
      },
    );

    both(
      "a JWT's kid selects the JWKS key, and tokens signed with an encryption key or a weak RSA key get 401",
      async (get, { rendered, api }) => {
        const tokens = [
          ofKey(11),
          bearer(),
          ofKey(0, "k1"),
          ofKey(0, "unknown"),
          ofKey(20, "encrypts"),
          ofKey(0, ["k0"]),
        ];
        assert.equal(await statuses(get, "keys", tokens), [200, 200, 401, 401, 401, 200]);
        const ofRsa = [rsa, weak].map((pair) => bearer({}, pair, { alg: "RS256" }));
        assert.equal(await statuses(get, "rsa", ofRsa), [200, 401]);
        assert.equal(reasons(rendered, `${api} default/keys`), []);
      },
    );

    both(
      "a route with too many JWT verification keys ignores the excess keys and gets a TooManyJWTKeys Event",
      async (get, { rendered, api }) => {
        assert.equal(await statuses(get, "nine", [ofKey(7), ofKey(8)]), [200, 401]);
        assert.equal(await statuses(get, "many", [ofKey(31), ofKey(32)]), [200, 401]);
        for (const name of ["nine", "many"]) {
          assert.equal(reasons(rendered, `${api} default/${name}`), ["TooManyJWTKeys"]);
        }
      },
    );

    both(
      "a route whose JWT keys are unavailable returns 503, except to client IPs that need no token",
      async (get, { rendered, api }) => {
        for (const name of ["down", "empty", "down-or-office"]) {
          assert.equal(await statuses(get, name, [{}, bearer()]), [503, 503]);
          assert.equal(reasons(rendered, `${api} default/${name}`), ["JWTKeysUnavailable"]);
        }
        assert.is((await get("down-or-office", { from: "127.0.1.1" })).status, 200);
        assert.not.match([...rendered.events, ...rendered.files.values()].join("\n"), /down(\?|%3F)secret/);
      },
    );

    both(
      "a route with JWT auth answers 503 unless its keys come from exactly one source, a Secret or an allowed JWKS URL",
      async (get, { rendered, api }) => {
        const expected = {
          unlisted: "AnnotationNotAllowed",
          both: "InvalidAnnotationValue",
          neither: "InvalidAnnotationValue",
        };
        for (const [name, reason] of Object.entries(expected)) {
          assert.is((await get(name, bearer())).status, 503);
          assert.equal(reasons(rendered, `${api} default/${name}`), [reason]);
        }
      },
    );

    both(
      "JWT clock skew is tolerated only for nbf by default, and for nbf and exp with a configured leeway",
      async (get) => {
        const times = [
          { nbf: inSeconds(50) },
          { exp: inSeconds(-2) },
          { nbf: inSeconds(250) },
          { exp: inSeconds(-310) },
        ];
        const tokens = times.map((claims) => bearer(claims));
        assert.equal(await statuses(get, "pem", tokens), [200, 401, 401, 401]);
        assert.equal(await statuses(get, "lenient", tokens), [200, 200, 200, 401]);
        assert.equal(await statuses(get, "strict", [bearer(), ...tokens]), [200, 401, 401, 401, 401]);
      },
    );

    both(
      "a JWT gets 403 unless its scope or scp claim, as a string or an array, has every required scope",
      async (get) => {
        const all = ["openid", "orders:read", "https://api.test/write"];
        for (const claims of [{ scope: all.join(" ") }, { scope: all }, { scp: all.join(" ") }, { scp: all }]) {
          assert.is((await get("scopes", bearer(claims))).status, 200);
        }
        for (const claims of [
          {},
          { scope: "orders:read" },
          { scope: `${all.join(" ")}r` },
          { scope: [all.join(" ")] },
        ]) {
          const { status, headers } = await get("scopes", bearer(claims));
          const challenge = 'Bearer error="insufficient_scope", scope="orders:read https://api.test/write"';
          assert.equal([status, headers["www-authenticate"]], [403, challenge]);
        }
      },
    );

    both(
      "JWT claims with dots or non-ASCII letters in their names are forwarded as headers, even when nested",
      async (get) => {
        const { headers } = (await get("claims", bearer({ "kubernetes.io": { pod: { name: "p" } }, größe: 3 }))).echo;
        assert.equal([headers["x-pod"], headers["x-size"]], ["p", "3"]);
      },
    );

    test("a policy can forward and check JWT claims whose names contain spaces or commas", async (context) => {
      const get = clientOf(context, "HTTPRoute");
      const { echo } = await get("spaces", bearer({ "given name, 100%": "Ann", "my groups": ["staff"] }));
      assert.is(echo.headers["x-name"], "Ann");
      assert.is((await get("spaces", bearer({ my: "staff" }))).status, 403);
    });

    test("a JWT gets 401 if it lacks a required claim whose name contains spaces or commas", async (context) => {
      const all = { "cost center": 1, "a+b, 100%": 1, ",": 1 };
      const lacking = Object.keys(all).map((name) => ({ ...all, cost: 1, [name]: undefined }));
      const tokens = [all, ...lacking].map((claims) => bearer(claims));
      assert.equal(await statuses(clientOf(context, "HTTPRoute"), "required", tokens), [200, 401, 401, 401]);
    });

    test("if one requiredClaims entry of a route policy names several claims, a JWT that lacks any of them gets 401", async (context) => {
      const all = { sub: "ann", org: { unit: "ops" }, exp: inSeconds(600) };
      const lacking = Object.keys(all).map((name) => ({ ...all, [name]: undefined }));
      const tokens = [all, ...lacking].map((claims) => bearer(claims));
      assert.equal(await statuses(clientOf(context, "HTTPRoute"), "listed", tokens), [200, 401, 401, 401]);
    });

    test("if a route policy lists several claim-to-header mappings in one string, the backend gets a header for each JWT claim", async (context) => {
      const token = bearer({ sub: "ann", role: "ops", "custom:cost center": "7" });
      const { headers } = (await clientOf(context, "HTTPRoute")("pairs", token)).echo;
      assert.equal([headers["x-user"], headers["x-role"], headers["x-cost"]], ["ann", "ops", "7"]);
    });

    test("a policy with an unreachable JWKS URL gets a JWTKeysUnavailable Event, and its routes answer 503", async (context) => {
      assert.is((await clientOf(context, "HTTPRoute")("policy-down", bearer())).status, 503);
      assert.equal(reasons(context.rendered, `${KIND} default/policy-down`), ["JWTKeysUnavailable"]);
    });

    test("the explain command shows a route's JWT key source and required scopes, or why it has no keys", async ({
      rendered,
    }) => {
      const { result, version } = rendered;
      const sandbox = await startSandbox(result.plan, testHaproxy(version), false);
      const nothing = async () => undefined;
      const subject = {
        outcome: { result, problems: [], isolated: [] },
        objects: [],
        renderWith: nothing,
        locate: nothing,
      };
      const listeners = [{ bind: sandbox.config.binds.find(({ port }) => port === 8080) }];
      const report = async (host) => {
        const probe = { hostname: host, method: "GET", target: "/", headers: { host }, client: "127.0.0.1" };
        return formatExplanation(await explain(subject, sandbox, listeners, probe));
      };
      try {
        assert.match(await report("scopes.test"), /Secret default\/pem.*orders:read/s);
        const down = await report("down.test");
        assert.match(down, /no keys from its JWKS URL.*source.*idp\.test\/down/s);
        assert.not.match(down, "?secret");
      } finally {
        await sandbox.close();
      }
    });

    test("an Ingress with its own jwt-secret rejects tokens signed with the default JWT keys configured for its host", async (context) => {
      const get = clientOf(context, "Ingress");
      assert.equal(await statuses(get, "layers/", [bearer(), ofCertificate]), [200, 401]);
      assert.equal(await statuses(get, "layers/own", [bearer(), ofCertificate]), [401, 200]);
    });
  },
);

plain(
  "admission accepts a JWKS URL in allowedJWKSURLs before its keys are fetched, and denies any other URL",
  async () => {
    const live = withEdge({ extraContext: { jwt } });
    const admit = (alias, object) =>
      live
        .put(object)
        .render({ alias, id: "default/app" })
        .then(({ events }) => events.filter((event) => event.includes("JWT")).join(), String)
        .finally(() => live.remove(object));
    const admitPolicy = (fields) => admit("routePolicies", policy("app", { authentication: { jwt: fields } }));
    assert.is(await admit("ingresses", site("app", fromUrl("keys"))[0]), "");
    assert.is(await admitPolicy({ jwksURL: url("keys") }), "");
    assert.match(await admit("ingresses", site("app", fromUrl("keys/"))[0]), /allowedJWKSURLs/);
    assert.match(await admitPolicy({ jwksURL: url("keys?a") }), /allowedJWKSURLs/);
    for (const fields of [{}, { jwksURL: url("keys"), secretRef: { name: "pem" } }]) {
      assert.match(await admitPolicy(fields), /secretRef or jwksURL/);
    }
  },
);

plain(
  "the admission webhook denies a route policy whose Secret has no key for its JWT algorithm, and names the algorithm",
  async () => {
    const problem = (fields) =>
      withEdge({})
        .put(immutable("pem", { "pubkey.pem": pems(1) }))
        .put(policy("app", { authentication: { jwt: { secretRef: { name: "pem" }, ...fields } } }))
        .render({ alias: "routePolicies", id: "default/app" })
        .then(() => "", String);
    assert.match(await problem({}), /"pem" needs .* algorithm RS256/);
    assert.match(await problem({ algorithm: "ES256", leeway: "1h" }), /leeway is invalid.* up to 99m/);
  },
);

plain("a malformed jwt.allowedJWKSURLs or jwt.refreshInterval fails the render with the setting's name", async () => {
  const problem = (settings) =>
    withEdge({ extraContext: { jwt: settings } })
      .render()
      .then(() => "", String);
  assert.match(await problem({ allowedJWKSURLs: [url("a"), url("*")] }), /allowedJWKSURLs\[1\] is invalid/);
  assert.match(await problem({ refreshInterval: "often" }), /refreshInterval is invalid/);
});

plain.run();
