// runner: tier full
// runner: limit 900 s
/** Users' copies of the TLS snippets of 0.5.0 still give each host its certificate and settings. */
import * as assert from "uvu/assert";
import { snippetsOf } from "../../support/released-snippets.ts";
import { isAwsLc } from "../../support/tls-library.ts";
import { native } from "../annotations/fixtures.ts";
import { ingress, Libraries, trafficSuite } from "../harness/index.ts";
import { caSecret, CLIENT, STRONG, WEAK_CLIENT } from "./certificates.ts";
import { basics, openIngress, SHOP, WILDCARD } from "./objects.ts";

const copyOf = await snippetsOf("0.5.0");
const COPIES = [
  ["ingress-certificates", "ingress-conflicts"],
  ["ingress-publish-wildcards", "status-patches-500-ingress"],
  ["route-inputs-520-ingress-wildcards", "util-ingress-certificate-cell", "util-tls-wildcards"],
];
const settings = native({ "auth-tls-secret": "ca", "ssl-ciphers": STRONG, "host-alias": "alias.corp.test" });
const objects = [
  caSecret("ann"),
  openIngress("bob/wiki", "wiki.corp.test", WILDCARD),
  ingress("ann/shop", { [`${SHOP}/`]: "old" }, { tls: [{ hosts: [WILDCARD], secretName: "tls" }] }, settings),
  ingress("ann/bare", { "bare.test/": "old" }, {}, native({ "auth-tls-secret": "ca" })),
];

for (const names of COPIES) {
  const snippets = Object.assign({}, ...names.map((name) => copyOf(name)));
  trafficSuite(
    `copies of ${names.join(", ")}`,
    (version) => new Libraries({ version, snippets }).put(basics, objects),
    (test) =>
      test("client certificates and ciphers apply to their own hosts", async ({ proxy }) => {
        const ask = async (host, tls) => (await proxy.request({ host, tls }).catch(() => undefined))?.outcome;
        for (const host of [SHOP, "alias.corp.test", "bare.test"]) {
          assert.equal([await ask(host, CLIENT), await ask(host, {})], ["ann/old", 403], host);
        }
        const weak = { ...CLIENT, ...WEAK_CLIENT };
        assert.equal(
          [await ask(SHOP, weak), await ask("wiki.corp.test", weak)],
          [isAwsLc ? 503 : undefined, "bob/old"],
        );
        assert.is((await proxy.request({ host: SHOP, tls: CLIENT })).certificate, "bob-tls");
      }),
  );
}
