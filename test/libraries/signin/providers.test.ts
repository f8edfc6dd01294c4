// runner: open realm
// runner: tier ci
/** Named providers, and the settings that particular providers need. Local providers imitate them. */
import { generateKeyPairSync } from "node:crypto";
import { once } from "node:events";
import { readFileSync } from "node:fs";
import { createServer } from "node:http";
import { createServer as createHttpsServer } from "node:https";
import { connect } from "node:net";
import { pipeline } from "node:stream";
import { decodeJwt } from "jose";
import { test as base } from "uvu";
import * as assert from "uvu/assert";
import { revokesTokens } from "../../../src/sidecars/signin/sign-out.ts";
import { missingHaproxy } from "../../support/parts.ts";
import { needing } from "../../support/skip.ts";
import { issue, reasons, startBackend, workload } from "../harness/index.ts";
import { site, withEdge } from "../routes/site.ts";
import { startPods } from "./pods.ts";
import { signInSecret, signToken, startProvider } from "./provider.ts";

const test = needing(base, missingHaproxy("3.4"));
const WELL_KNOWN = "/.well-known/openid-configuration";
const SECRETS = {
  plain: {},
  roles: { "groups-claim": "realm_access.roles" },
  tokens: { "pass-token": "true", "token-header": "Authorization", "id-token-header": "X-ID-Token" },
  basic: { "client-auth-method": "client_secret_basic" },
  gitea: { "client-id": "a-b_c.d~e", "client-secret": "gto_x-y", provider: "gitea" },
  ...Object.fromEntries(
    ["tuned", "internal", "proxied", "untrusted", "entra"].map((name) => [name, { provider: name }]),
  ),
};
const BROKEN = {
  foreign: [{ provider: "foreign" }, "has no identity provider"],
  redirected: [{ "discovery-url": "https://other.test" }, "beside provider"],
  method: [{ "client-auth-method": "none" }, "client-auth-method"],
  header: [{ "id-token-header": "Host" }, "id-token-header"],
};
let provider, entra, gitea, rendered, pods;
const internalPaths = [];
const tunnels = [];

async function listen(server) {
  await once(server.listen(0, "127.0.0.1").unref(), "listening");
  return server.address().port;
}

/** A second address of the provider, whose document names only public endpoints. */
async function startInternalAddress({ certificate, key }) {
  const document = await (await fetch(provider.issuer + WELL_KNOWN)).text();
  const server = createHttpsServer({ cert: certificate, key }, (request, response) => {
    internalPaths.push(request.url);
    if (request.url === WELL_KNOWN) response.end(document);
    else provider.server.emit("request", request, response);
  });
  return listen(server);
}

test.before(async () => {
  const origins = Object.keys(SECRETS).map((name) => `http://${name}.test`);
  [provider, entra] = [await startProvider(origins), await startProvider(origins)];
  gitea = await startProvider(origins, {
    clientIds: [SECRETS.gitea["client-id"]],
    secret: SECRETS.gitea["client-secret"],
  });
  const identity = await issue(["127.0.0.1"]);
  const port = await startInternalAddress(identity);
  const proxy = createServer().on("connect", ({ url }, client) => {
    tunnels.push(url);
    client.write("HTTP/1.1 200 OK\r\n\r\n");
    pipeline(client, connect(port, "127.0.0.1"), client, () => {});
  });
  const plain = { issuer: provider.issuer, namespaces: ["default"] };
  const untrusted = { ...plain, discoveryURL: `https://127.0.0.1:${port}${WELL_KNOWN}` };
  const signIn = {
    parameters: { access_type: "offline", audience: "a&b" },
    revokeTokens: false,
    signOutURL: "https://id.test/logout?client_id={clientID}&logout_uri={returnURL}",
  };
  const identityProviders = {
    plain,
    untrusted,
    gitea: { ...plain, issuer: gitea.issuer },
    foreign: { ...plain, namespaces: ["other"] },
    tuned: { ...plain, trustEmails: true, signIn },
    internal: { ...untrusted, ca: identity.ca },
    proxied: { ...untrusted, ca: identity.ca, proxy: `http://127.0.0.1:${await listen(proxy)}` },
    entra: {
      ...plain,
      issuer: `${entra.issuer}/{tenantid}`,
      tenants: ["a", "b"],
      discoveryURL: entra.issuer + WELL_KNOWN,
    },
  };
  const secrets = [...Object.entries(SECRETS), ...Object.entries(BROKEN).map(([name, [entries]]) => [name, entries])];
  const ssoAuth = { enabled: true, allowedIssuers: ["https://id.test"] };
  rendered = await withEdge({ extraContext: { ssoAuth, identityProviders } })
    .put(
      workload(await startBackend("web")),
      ...secrets.flatMap(([name, entries]) => [
        signInSecret(name, "", { provider: "plain", ...entries }),
        site(name, { "sso-auth": name }),
      ]),
      site("staff", { "sso-auth": "roles", "sso-auth-allowed-groups": "staff" }, "roles.test/staff"),
      ...["plain", "tuned"].map((name) =>
        site(`${name}-mail`, { "sso-auth": name, "sso-auth-allowed-domains": "example.com" }, `${name}.test/mail`),
      ),
      signInSecret("both", "https://id.test", { "discovery-url": untrusted.discoveryURL }),
      site("both", { "sso-auth": "both" }),
    )
    .render();
  pods = await startPods(rendered, [{}]);
});
test.after.each(() => (provider.editResponse = undefined));
test.after(() => pods?.close());

const visit = (name, path = "", user = "alice") => pods.newVisitor().visit(`http://${name}.test/${path}`, user);

test("the sidecar calls a provider at its internal address, with its CA and through its proxy", async () => {
  assert.is((await visit("internal")).outcome, "web", pods.log);
  assert.equal([internalPaths, tunnels], [[WELL_KNOWN, "/token", "/me"], []]);
  assert.is((await visit("untrusted")).status, 503);
  assert.is((await visit("proxied")).outcome, "web", pods.log);
  assert.ok(tunnels.length > 0);
  assert.equal(reasons(rendered, "Ingress default/both"), ["AnnotationUnused"]);
});

test("a provider with several tenants admits only the listed ones", async () => {
  for (const [tenant, outcome] of Object.entries({ a: "web", b: "web", c: 403, "{tenantid}": 403 })) {
    entra.editResponse = async ({ path, body }) => {
      if (path === WELL_KNOWN) {
        Object.assign(body, {
          issuer: `${entra.issuer}/{tenantid}`,
          authorization_response_iss_parameter_supported: false,
        });
      }
      if (path === "/token") {
        body.id_token = await signToken({ ...decodeJwt(body.id_token), iss: `${entra.issuer}/${tenant}` });
      }
    };
    const visitor = pods.newVisitor();
    const { next } = await visitor.visit("http://entra.test/", "alice", "/oauth2/callback?");
    assert.is((await visitor.visit(next.replace(/&iss=[^&]*/, ""))).outcome, outcome, tenant);
    visitor.dropSession("entra.test");
    assert.is((await visitor.script("http://entra.test/")).outcome, outcome === "web" ? "web" : 401);
  }
});

test("the download of keys has a User-Agent, and a rejected one is logged", async () => {
  const token = await signToken({
    iss: provider.issuer,
    sub: "alice",
    azp: "portal",
    realm_access: { roles: ["staff"] },
  });
  const userAgents = [];
  provider.editResponse = (context) => {
    if (context.path === "/token") context.body.access_token = token;
    if (context.path !== "/jwks") return;
    userAgents.push(context.get("user-agent"));
    Object.assign(context, { status: 403, body: "Blocked" });
  };
  assert.is((await visit("roles", "staff")).outcome, 403);
  assert.equal([...new Set(userAgents)], ["haptic"]);
  assert.match(pods.log, /sign_in_keys_unavailable.*HTTP status 403/);
});

test("roles come from an access token only if the provider signed it for this client and user", async () => {
  const earlierDownloads = provider.count("/jwks");
  const valid = { iss: provider.issuer, sub: "alice", azp: "portal", exp: 4e9, realm_access: { roles: ["staff"] } };
  const { privateKey } = generateKeyPairSync("rsa", { modulusLength: 2_048 });
  for (const [changes, outcome, ...signer] of [
    [{}, "web"],
    [{ azp: undefined, client_id: "portal" }, "web"],
    [{ azp: "other", aud: "portal" }, 403],
    [{ azp: undefined }, 403],
    [{ sub: "bob" }, 403],
    [{ iss: entra.issuer }, 403],
    [{ exp: 1 }, 403],
    [{}, 403, privateKey],
    [{}, 403, privateKey, "unknown"],
    [{}, 403, privateKey, "also-unknown"],
  ]) {
    const token = await signToken({ ...valid, ...changes }, ...signer);
    provider.editResponse = ({ path, body }) => path === "/token" && (body.access_token = token);
    assert.is((await visit("roles", "staff")).outcome, outcome, JSON.stringify(changes));
  }
  assert.is(provider.count("/jwks") - earlierDownloads, 2);
  assert.match(pods.log, "the claim realm_access.roles is absent");
});

test("an address without email_verified counts only if the operator trusts the provider", async () => {
  assert.is((await visit("plain", "mail")).outcome, 403);
  assert.is((await visit("tuned", "mail")).outcome, "web");
  assert.is((await visit("tuned", "mail", "bob")).outcome, "web");
});

test("the operator's parameters and sign-out URL reach the browser", async () => {
  const visitor = pods.newVisitor();
  const { next } = await visitor.request("http://tuned.test/");
  assert.match(next, "access_type=offline&audience=a%26b");
  await visitor.visit(next, "alice");
  assert.is(
    (await visitor.request("http://tuned.test/.haptic/sign-out?rd=/bye")).next,
    "https://id.test/logout?client_id=portal&logout_uri=http%3A%2F%2Ftuned.test%2Fbye",
  );
});

test("a provider that lists no authentication methods and does not decode Basic credentials signs users in", async () => {
  gitea.editResponse = (context) => {
    if (context.path === WELL_KNOWN) delete context.body.token_endpoint_auth_methods_supported;
    if (context.path === "/token" && context.headers.authorization !== `Basic ${btoa("a-b_c.d~e:gto_x-y")}`) {
      Object.assign(context, { status: 400, body: { error: "invalid_client" } });
    }
  };
  assert.is((await visit("gitea")).outcome, "web");
});

test("sign-out revokes the refresh token, unless revokeTokens is off, as it is by default for Google", async () => {
  for (const [name, calls] of Object.entries({ plain: 1, tuned: 0 })) {
    const visitor = pods.newVisitor();
    await visitor.visit(`http://${name}.test/`, "alice");
    const before = provider.count("/token/revocation");
    await visitor.request(`http://${name}.test/.haptic/sign-out`);
    assert.equal([provider.count("/token/revocation") - before, visitor.jar(`${name}.test`).size], [calls, 0]);
  }
  const issuer = "https://accounts.google.com";
  assert.equal([{ issuer }, { issuer, provider: { revokeTokens: true } }].map(revokesTokens), [false, true]);
});

test("the guide has the steps that default clients of Cognito and Entra ID need", () => {
  const guide = readFileSync(new URL("../../../docs/guides/provider-setup.md", import.meta.url), "utf8");
  assert.match(guide, /## Amazon Cognito[^#]*`scopes` to `openid email`/);
  assert.match(guide, /## Microsoft Entra ID[^#]*requestedAccessTokenVersion` to `2`/);
});

test("client-auth-method overrides the provider's list", async () => {
  const schemes = [];
  provider.editResponse = ({ path, headers }) => path === "/token" && schemes.push(headers.authorization?.slice(0, 5));
  for (const name of ["plain", "basic"]) assert.is((await visit(name)).outcome, "web");
  assert.equal(schemes, [undefined, "Basic"]);
});

test("the application gets the tokens in the headers that the Secret names, in place of the client's", async () => {
  const visitor = pods.newVisitor();
  await visitor.visit("http://tokens.test/", "alice");
  const { headers } = (await visitor.request("http://tokens.test/", { authorization: "a", "x-id-token": "b" })).echo;
  const [accessToken, , idToken] = provider.secrets.slice(-3);
  assert.equal([headers.authorization, headers["x-id-token"]], [`Bearer ${accessToken}`, idToken]);
});

test("a Secret with a provider or setting that it may not use closes its route", async () => {
  for (const [name, [, advice]] of Object.entries(BROKEN)) {
    assert.is((await visit(name)).status, 503);
    assert.match(
      rendered.events.find((event) => event.includes(`Ingress default/${name}: `)),
      advice,
    );
  }
});

test("a provider cannot replace a parameter of the flow", async () => {
  const corp = { issuer: "https://id.test", namespaces: ["*"], signIn: { parameters: { redirect_uri: "x" } } };
  const failure = await withEdge({ extraContext: { identityProviders: { corp } } })
    .render()
    .catch(String);
  assert.match(failure, "corp.signIn.parameters.redirect_uri belongs to the login flow");
});

test.run();
