// runner: tier full
// runner: limit 3600 s
// runner: shares 3
/** Valid traffic from many users must not get HAProxy killed for memory, however many threads it has. */
import { generateKeyPairSync, randomUUID, sign } from "node:crypto";
import { readFileSync } from "node:fs";
import { Pool } from "undici";
import * as assert from "uvu/assert";
import { haproxyVersions, isOwnShare, testSeed } from "../../support/tier.ts";
import { native, opaque } from "../annotations/fixtures.ts";
import { forEachVersion, ingress, startBackend, trafficSuite, workload } from "../harness/index.ts";
import { immutable } from "../policies/fixtures.ts";
import { clientEntries, sessionCookie, signInContext } from "./sessions.ts";
import { withEdge } from "./site.ts";

const USERS = 20_000;
const CONNECTIONS = 128;
const MAX_GROWTH_MIB = 100;
const groups = Array.from({ length: 20 }, (_, i) => `cn=department-${i},ou=groups,dc=example`);
const { publicKey, privateKey } = generateKeyPairSync("ec", { namedCurve: "P-256" });

function bearer(user) {
  const claims = { iss: "https://idp.test", sub: user, jti: randomUUID(), email: `${user}@shop.test`, groups };
  const text = [{ alg: "ES256" }, { ...claims, exp: Math.floor(Date.now() / 1000) + 3600 }]
    .map((part) => Buffer.from(JSON.stringify(part)).toString("base64url"))
    .join(".");
  const signature = sign("sha256", Buffer.from(text), { key: privateKey, dsaEncoding: "ieee-p1363" });
  return { host: "tokens.test", authorization: `Bearer ${text}.${signature.toString("base64url")}` };
}

function session(user) {
  const headers = { "x-auth-request-email": `${user}@shop.test`, "x-auth-request-groups": groups.join(",") };
  const cookie = sessionCookie("Secret default/client", "sessions.test", { user, groups, headers });
  return { host: "sessions.test", cookie };
}

const jwt = { "jwt-secret": "key", "jwt-algorithm": "ES256", "jwt-forward-claims": "groups:X-Groups, email:X-Email" };
const web = await startBackend("web", { handle: (_, response) => response.end() });
// After a stall, the timeout would close all idle connections at once, and a request could use up its retries on them.
web.server.keepAliveTimeout = 0;
const objects = [
  workload(web),
  immutable("key", { "pubkey.pem": publicKey.export({ type: "spki", format: "pem" }) }),
  ingress("tokens", { "tokens.test/": "web" }, {}, native(jwt)),
  opaque("client", clientEntries()),
  ingress("sessions", { "sessions.test/": "web" }, {}, native({ "sso-auth": "client" })),
];

async function measure(proxy) {
  const info = await proxy.runtime("show info");
  const status = readFileSync(`/proc/${/^Pid: (\d+)/m.exec(info)[1]}/status`, "utf8");
  const mibOf = (field) => Number(new RegExp(`^${field}:\\s+(\\d+)`, "m").exec(status)[1]) / 1024;
  return { threads: Number(/^Nbthread: (\d+)/m.exec(info)[1]), mib: mibOf("VmRSS"), peakMib: mibOf("VmHWM") };
}

const HEADERS = { tokens: bearer, sessions: session };
const cases = haproxyVersions.flatMap((version) =>
  [64, 16].flatMap((threads) => Object.keys(HEADERS).map((kind) => ({ version, threads, kind }))),
);
/** 64 threads on the newest HAProxy always run. The daily seed chooses one of the other cases. */
const [manyTokens, manySessions, ...others] = cases;
const ownCases = [manyTokens, manySessions, others[testSeed(1) % others.length]].filter((_, index) =>
  isOwnShare(index),
);

forEachVersion((version) => {
  for (const { threads, kind } of ownCases.filter((each) => each.version === version)) {
    const build = () => withEdge({ version, extraContext: { ...signInContext, threads } }).put(...objects);
    trafficSuite(`${kind} on ${threads} threads`, build, (test) => {
      test(`${USERS} users are all served, and HAProxy grows by at most ${MAX_GROWTH_MIB} MiB`, async ({ proxy }) => {
        const before = await measure(proxy);
        const pool = new Pool(`http://${proxy.address}:8080`, { connections: CONNECTIONS });
        const statuses = {};
        let sent = 0;
        const client = async () => {
          while (sent < USERS) {
            const headers = HEADERS[kind](`user-${sent++}`);
            const { statusCode, body } = await pool.request({ method: "GET", path: "/", headers });
            await body.dump();
            statuses[statusCode] = (statuses[statusCode] ?? 0) + 1;
          }
        };
        await Promise.all(Array.from({ length: CONNECTIONS }, client));
        const growth = (await measure(proxy)).peakMib - before.mib;
        await pool.close();
        console.log(`${kind} on ${threads} threads: ${Math.round(before.mib)} MiB, grown by ${Math.round(growth)} MiB`);
        assert.equal([before.threads, statuses], [threads, { 200: USERS }]);
        assert.ok(growth <= MAX_GROWTH_MIB, `HAProxy grew by ${Math.round(growth)} MiB`);
      });
    });
  }
});
