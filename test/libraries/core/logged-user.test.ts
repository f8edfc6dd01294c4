// runner: tier ci
/** The access log names the user that a guard has verified, and never one that the client claims to be. */
import * as assert from "uvu/assert";
import { client } from "../annotations/fixtures.ts";
import { startBackend, trafficSuite, workload } from "../harness/index.ts";
import { bearer, immutable, issuer } from "../policies/fixtures.ts";
import { clientEntries, sessionCookie, signInContext } from "../routes/sessions.ts";
import { basic, BCRYPT, onBothApis, site, withEdge } from "../routes/site.ts";

const jwt = { "jwt-secret": "issuer", "jwt-algorithm": "ES256" };
const objects = [
  workload(await startBackend("web")),
  workload(await startBackend("auth", { handle: (_, response) => response.setHeader("x-user", "ann") })),
  [issuer, immutable("users", { auth: `ann:${BCRYPT}\njürgen:${BCRYPT}` }), immutable("client", clientEntries())],
  immutable("keys", { keys: "secret:ann\nnameless" }),
  site("open"),
  site("basic", { "auth-secret": "users" }),
  site("key", { "api-key-secret": "keys" }),
  site("token", jwt),
  site("claim", { ...jwt, "jwt-forward-claims": "sub:X-User" }),
  site("session", { "sso-auth": "client" }),
  site("asks", { "auth-url": "http://auth.default.svc/", "auth-headers-succeed": "X-User" }),
];
const fields = { email: "req.hdr(x-auth-request-email)", claim: "req.fhdr(X-User),upper", tenant: "req.hdr(x-tenant)" };
const PROXY = "127.0.9.9";
const extraContext = { ...signInContext, accessLog: { user: true, fields }, trustedProxies: [PROXY] };
const tokenOf = (sub: string) => ({ authorization: bearer({ exp: 4e9, sub }) });
const token = tokenOf("ann");
const cookie = sessionCookie("Secret default/client", "session.test", {
  headers: { "x-auth-request-email": "ann@shop.test" },
});
let serial = 0;

async function logged(get, proxy, name: string, headers = {}, from?: string) {
  const path = `/request-${serial++}-`;
  await get(name + path, {
    from,
    headers: { "x-auth-request-email": "bob@shop.test", "x-user": "bob", "x-tenant": "blue", ...headers },
  });
  return JSON.parse(await proxy.logLine(path));
}

trafficSuite(
  "the user in the access log",
  (version) => withEdge({ version, extraContext }).put(...objects),
  (test) => {
    onBothApis(test)("the field user has the verified name, also when a verdict is reused", async (get, { proxy }) => {
      for (const [name, headers, ...expected] of [
        ["basic", basic("ann").headers, 200, "ann"],
        ["basic", basic("ann", "wrong").headers, 401, ""],
        ["key", { "x-api-key": "secret" }, 200, "ann"],
        ["key", { "x-api-key": "nameless" }, 200, ""],
        ["token", token, 200, "ann"],
        ["basic", basic(Buffer.from("jürgen").toString("latin1")).headers, 200, "jürgen"],
        ["token", tokenOf("Zoë 李 🙂"), 200, "Zoë 李 🙂"],
        ["token", tokenOf('","status":"\n\u0085\\'), 200, '","status":"??\\'],
        ["token", tokenOf('"'.repeat(300)), 200, '"'.repeat(256)],
        ["token", tokenOf("李".repeat(100)), 200, `${"李".repeat(85)}?`],
        ["session", { cookie }, 200, "ann"],
        ["open", basic("ann").headers, 200, ""],
      ]) {
        for (const turn of ["first", "second"]) {
          const { status, user } = await logged(get, proxy, name, headers);
          assert.equal([status, user], expected, `${name}, ${turn} request`);
        }
      }
    });

    test("a request that HAProxy cannot read has no user", async ({ proxy }) => {
      await client(proxy, false)("open", { headers: { "content-length": "x" } });
      assert.is(JSON.parse(await proxy.logLine("BADREQ")).user, "");
    });

    onBothApis(test)("a field that reads an identity header has the guard's value or none", async (get, { proxy }) => {
      for (const [name, headers, field, expected] of [
        ["session", { cookie }, "email", "ann@shop.test"],
        ["session", {}, "email", ""],
        ["open", {}, "email", ""],
        ["claim", token, "claim", "ANN"],
        ["claim", token, "claim", "ANN"],
        ["claim", {}, "claim", ""],
        ["asks", {}, "claim", "ANN"],
        ["claim", {}, "tenant", "blue"],
        ["unrouted", {}, "tenant", "blue"],
      ]) {
        assert.is((await logged(get, proxy, name, headers))[field], expected, `${field} on ${name}`);
      }
    });

    onBothApis(test)("a trusted proxy's identity header is logged unless a guard sets it", async (get, { proxy }) => {
      for (const [name, headers, expected] of [
        ["open", {}, "bob@shop.test"],
        ["basic", basic("ann").headers, "bob@shop.test"],
        ["session", { cookie }, "ann@shop.test"],
        ["session", {}, ""],
      ]) {
        assert.is((await logged(get, proxy, name, headers, PROXY)).email, expected, name);
      }
      assert.is((await logged(get, proxy, "open", { "x-forwarded-for": PROXY })).email, "");
    });
  },
);
