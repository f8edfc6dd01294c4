// runner: tier full
/** An overloaded HAProxy answers its own internal checks late. That delays valid requests, and must not fail them. */
import { generateKeyPairSync, sign } from "node:crypto";
import { setTimeout as sleep } from "node:timers/promises";
import { Pool } from "undici";
import * as assert from "uvu/assert";
import { opaque } from "../annotations/fixtures.ts";
import { startBackend, trafficSuite, workload } from "../harness/index.ts";
import { immutable } from "../policies/fixtures.ts";
import { basic, BCRYPT, site, withEdge } from "./site.ts";

/** Longer than the timeout for an auth service. */
const STALL_MS = 12_000;
const [issuer, stranger] = [0, 1].map(() => generateKeyPairSync("ec", { namedCurve: "P-256" }));

function bearer({ privateKey }) {
  const text = [{ alg: "ES256" }, { sub: "ann", exp: Math.floor(Date.now() / 1000) + 3600 }]
    .map((part) => Buffer.from(JSON.stringify(part)).toString("base64url"))
    .join(".");
  const signature = sign("sha256", Buffer.from(text), { key: privateKey, dsaEncoding: "ieee-p1363" });
  return { headers: { authorization: `Bearer ${text}.${signature.toString("base64url")}` } };
}

const objects = [
  workload(await startBackend("web")),
  immutable("key", { "pubkey.pem": issuer.publicKey.export({ type: "spki", format: "pem" }) }),
  site("token", { "jwt-secret": "key", "jwt-algorithm": "ES256" }),
  opaque("users", { auth: `ann:${BCRYPT}` }),
  site("password", { "auth-secret": "users" }),
];
const build = (version) => withEdge({ version }).put(...objects);

trafficSuite("slow internal checks", build, (test) => {
  test("credentials get their verdict after a stall", async ({ proxy }) => {
    const pool = new Pool(`http://${proxy.address}:8080`);
    const statusOf = async (host, { headers }) => {
      const { statusCode, body } = await pool.request({ method: "GET", path: "/", headers: { host, ...headers } });
      await body.dump();
      return statusCode;
    };
    await proxy.runtime("disable frontend route-checks");
    const statuses = [
      statusOf("password.test", basic("ann")),
      statusOf("token.test", bearer(issuer)),
      statusOf("token.test", bearer(stranger)),
    ];
    const duringStall = await Promise.race([statuses[0], sleep(STALL_MS, "pending")]);
    await proxy.runtime("enable frontend route-checks");
    assert.equal([duringStall, ...(await Promise.all(statuses))], ["pending", 200, 200, 401]);
    assert.is(await statusOf("password.test", basic("ann", "wrong")), 401);
    await pool.close();
  });
});
