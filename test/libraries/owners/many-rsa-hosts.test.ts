/** An ECDSA wildcard's crt-list entry names the RSA hosts below it, and can outgrow HAProxy's runtime API. */
import { test } from "uvu";
import * as assert from "uvu/assert";
import { diffPlans } from "../../../src/engine/plan/index.ts";
import { OPTIONS } from "../../unit/engine/plan/worlds.ts";
import { ingress, Libraries, service } from "../harness/index.ts";
import { ecdsaSecret, rsaSecret } from "./certificates.ts";

const DOMAIN = "applications.example.test";
const WILDCARD = `*.${DOMAIN}`;
const listing = (host) => ({ tls: [{ hosts: [host], secretName: "tls" }] });
function site(number: number) {
  const host = `site-${number}.${DOMAIN}`;
  return ingress(`team/site-${number}`, { [`${host}/`]: "web" }, listing(host));
}

const live = new Libraries().put(service("team/web"), ingress("infra/all", {}, listing(WILDCARD)));
live.put(Array.from({ length: 400 }, (_, number) => site(number)));

/** The advice for each reason why one more host reloads HAProxy. */
async function adviceWith(wildcardSecret, hostSecret): Promise<string[]> {
  live.remove(site(400)).put(await wildcardSecret("infra/tls", WILDCARD), await hostSecret("team/tls", WILDCARD));
  const before = await live.render();
  const after = await live.put(site(400)).render();
  return diffPlans(after.result.plan, before.result.plan, OPTIONS).reloads.map(({ hint }) => hint);
}

test("one more of 400 RSA hosts below an ECDSA wildcard reloads, and following the advice ends that", async () => {
  assert.match((await adviceWith(ecdsaSecret, rsaSecret)).join(), /ECDSA wildcard .* give both the same type of key/);
  assert.equal(await adviceWith(rsaSecret, rsaSecret), []);
  assert.equal(await adviceWith(ecdsaSecret, ecdsaSecret), []);
});

test.run();
