// runner: tier full
/** An overloaded HAProxy answers its own internal checks late. That delays valid requests, and must not fail them. */
import { setTimeout as sleep } from "node:timers/promises";
import { Pool } from "undici";
import * as assert from "uvu/assert";
import { opaque } from "../annotations/fixtures.ts";
import { startBackend, trafficSuite, workload } from "../harness/index.ts";
import { bearer, issuer } from "../policies/fixtures.ts";
import { basic, BCRYPT, site, withEdge } from "./site.ts";

/** Longer than the timeout for an auth service. */
const STALL_MS = 12_000;
const exp = Math.floor(Date.now() / 1000) + 3600;
const token = bearer({ exp });
/** Another user's claims with the signature of `token`. */
const forged = bearer({ exp, sub: "bob" }).replace(/[^.]+$/, token.split(".").at(-1));

const objects = [
  workload(await startBackend("web")),
  issuer,
  site("token", { "jwt-secret": "issuer", "jwt-algorithm": "ES256" }),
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
      statusOf("token.test", { headers: { authorization: token } }),
      statusOf("token.test", { headers: { authorization: forged } }),
    ];
    const duringStall = await Promise.race([statuses[0], sleep(STALL_MS, "pending")]);
    await proxy.runtime("enable frontend route-checks");
    assert.equal([duringStall, ...(await Promise.all(statuses))], ["pending", 200, 200, 401]);
    assert.is(await statusOf("password.test", basic("ann", "wrong")), 401);
    await pool.close();
  });
});
