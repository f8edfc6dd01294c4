// runner: tier full
// runner: needs oauth2-proxy
/** The sign-in flow that oauth2-proxy documents for ingress-nginx, with the real program and a minimal OIDC provider. */
import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import { generateKeyPairSync, randomBytes, sign } from "node:crypto";
import { once } from "node:events";
import { setTimeout as sleep } from "node:timers/promises";
import { test as plainTest } from "uvu";
import { missingPrograms, programPath } from "../../parts/index.ts";
import { needing } from "../../support/skip.ts";
import { allDialects, nginx, withTls } from "../annotations/fixtures.ts";
import { ingress, send, startBackend, trafficSuite, workload } from "../harness/index.ts";

const { publicKey, privateKey } = generateKeyPairSync("rsa", { modulusLength: 2048 });

function idToken(email) {
  // The groups make the session too large for one cookie.
  const groups = Array.from({ length: 100 }, () => randomBytes(16).toString("hex"));
  const claims = { iss: issuer, aud: "shop", sub: "u1", exp: Math.floor(Date.now() / 1000) + 600, email, groups };
  const parts = [
    { alg: "RS256", kid: "1" },
    { ...claims, email_verified: true },
  ];
  const text = parts.map((part) => Buffer.from(JSON.stringify(part)).toString("base64url")).join(".");
  return `${text}.${sign("sha256", Buffer.from(text), privateKey).toString("base64url")}`;
}

// The authorization code is the user's address.
const provider = await startBackend("provider", {
  handle({ url, body }, response) {
    const documents = {
      "/.well-known/openid-configuration": () => ({
        issuer,
        authorization_endpoint: `${issuer}/authorize`,
        token_endpoint: `${issuer}/token`,
        jwks_uri: `${issuer}/keys`,
        id_token_signing_alg_values_supported: ["RS256"],
      }),
      "/keys": () => ({ keys: [{ ...publicKey.export({ format: "jwk" }), kid: "1", alg: "RS256", use: "sig" }] }),
      "/token": () => ({
        access_token: "access",
        token_type: "Bearer",
        expires_in: 600,
        id_token: idToken(new URLSearchParams(body).get("code")),
      }),
    };
    response.end(JSON.stringify(documents[url]?.() ?? {}));
  },
});
const issuer = `http://127.0.0.1:${provider.port}`;

async function startOauth2Proxy() {
  const pod = await startBackend("oauth2-proxy");
  await once(pod.server.close(), "close");
  const flags = {
    "http-address": `${pod.address}:${pod.port}`,
    provider: "oidc",
    "oidc-issuer-url": issuer,
    "client-id": "shop",
    "client-secret": "secret",
    "cookie-secret": randomBytes(16).toString("hex"),
    "email-domain": "staff.test",
    "whitelist-domain": ".test",
    "reverse-proxy": true,
    "set-xauthrequest": true,
    upstream: "static://200",
  };
  const args = Object.entries(flags).map(([name, value]) => `--${name}=${value}`);
  const child = spawn(programPath("oauth2-proxy"), args, { stdio: "ignore" });
  child.unref();
  process.on("exit", () => child.kill("SIGKILL"));
  for (let attempt = 0; attempt < 600 && child.exitCode === null; attempt++) {
    if (await send(pod.address, { port: pod.port, path: "/ping" }).catch(() => false)) return pod;
    await sleep(50);
  }
  throw new Error("oauth2-proxy did not start");
}

/** Requests a URL with the cookies of earlier responses. */
function browser(proxy) {
  const cookies = new Map();
  const visit = async (url, headers = {}) => {
    const { host, pathname, search } = new URL(url);
    const cookie = [...cookies].map((pair) => pair.join("=")).join("; ");
    const response = await proxy.request({ host, path: pathname + search, tls: true, headers: { cookie, ...headers } });
    for (const line of response.headers["set-cookie"] ?? []) {
      const [, name, value] = /^([^=]+)=([^;]*)/.exec(line);
      if (value === "") cookies.delete(name);
      else cookies.set(name, value);
    }
    return response;
  };
  const signIn = async (url, email) => {
    const start = await visit((await visit(url)).headers.location);
    const { origin, searchParams } = new URL(start.headers.location);
    assert.equal(origin, issuer);
    const query = new URLSearchParams({ code: email, state: searchParams.get("state") });
    return visit(`${searchParams.get("redirect_uri")}?${query.toString()}`);
  };
  return { cookies, visit, signIn };
}

const missing = missingPrograms("oauth2-proxy");
if (missing === undefined) {
  const pods = [await startBackend("web"), await startOauth2Proxy()];
  const authUrls = {
    "same-host": "https://$host/oauth2/auth",
    service: "http://oauth2-proxy.default.svc.cluster.local/oauth2/auth",
  };
  const ingresses = Object.entries(authUrls).flatMap(([name, url]) => [
    ingress(`${name}-oauth2`, { [`${name}.test/oauth2`]: "oauth2-proxy" }, withTls),
    ingress(
      name,
      { [`${name}.test/`]: "web" },
      withTls,
      nginx({
        "auth-url": url,
        "auth-signin": "https://$host/oauth2/start?rd=$escaped_request_uri",
        "auth-response-headers": "X-Auth-Request-Email",
      }),
    ),
  ]);

  trafficSuite(
    "oauth2-proxy",
    (version) =>
      allDialects({ version }).put(
        pods.map((pod) => workload(pod)),
        ingresses,
      ),
    (test) => {
      for (const name of Object.keys(authUrls)) {
        const page = `https://${name}.test/orders?page=2&q=a%20b`;

        test(`${name}: a user signs in through oauth2-proxy, returns to the requested page and signs out`, async ({
          proxy,
        }) => {
          const { cookies, visit, signIn } = browser(proxy);
          const { headers } = await signIn(page, "ann@staff.test");
          assert.equal(new URL(headers.location, page).href, page);
          assert.ok(cookies.has("_oauth2_proxy_1"), [...cookies.keys()].join());
          const { echo } = await visit(page, { "x-auth-request-email": "forged" });
          assert.equal(echo.headers["x-auth-request-email"], "ann@staff.test");
          await visit(new URL("/oauth2/sign_out", page));
          assert.equal((await visit(page)).outcome, 302);
        });

        test(`${name}: a user whom oauth2-proxy rejects gets 403, and an invalid session cookie gets a redirect`, async ({
          proxy,
        }) => {
          const { visit, signIn } = browser(proxy);
          assert.equal((await signIn(page, "eve@other.test")).status, 403);
          assert.equal((await visit(page)).outcome, 302);
          assert.equal((await visit(page, { cookie: "_oauth2_proxy=invalid" })).outcome, 302);
        });
      }
    },
  );
} else {
  needing(plainTest, missing)("the sign-in flow works with oauth2-proxy", () => assert.fail(missing));
  plainTest.run();
}
