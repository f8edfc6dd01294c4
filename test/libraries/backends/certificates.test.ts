/** Which certificate a client gets when a host has several, or none of its own. */
import { execFileSync } from "node:child_process";
import { generateKeyPairSync } from "node:crypto";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { test as plain } from "uvu";
import * as assert from "uvu/assert";
import { certificates, gateway, listener, podPort, route, rule, withGatewayClass } from "../gateway/objects.ts";
import { ingress, Libraries, reasons, secret, startBackend, trafficSuite, workload } from "../harness/index.ts";
import { assertNoReload } from "./changes.ts";

const pem = ({ privateKey }) => privateKey.export({ type: "pkcs8", format: "pem" });

/** Makes self-signed Secrets. The Secret's name is the certificate's common name. */
const withKey =
  (key) =>
  (id, ...names) => {
    const folder = mkdtempSync(join(tmpdir(), "haptic-certificates-"));
    writeFileSync(join(folder, "key"), key);
    const extension = `subjectAltName=${names.map((name) => `DNS:${name}`).join(",")}`;
    const args = ["req", "-x509", "-key", "key", "-subj", `/CN=${id.split("/").at(-1)}`, "-addext", extension];
    const certificate = String(execFileSync("openssl", args, { cwd: folder }));
    rmSync(folder, { recursive: true });
    return secret(id, { certificate, key });
  };
const rsa = withKey(pem(generateKeyPairSync("rsa", { modulusLength: 2048 })));
const ecdsa = withKey(pem(generateKeyPairSync("ec", { namedCurve: "P-256" })));

const site = (id, hosts, entries, annotations = {}) =>
  ingress(
    id,
    Object.fromEntries(hosts.map((host) => [`${host}/${id}`, "web"])),
    {
      tls: Object.entries(entries).map(([secretName, listed]) => ({ secretName, hosts: listed })),
    },
    annotations,
  );
const https = (name, port, hostname, ...secrets) =>
  listener(name, "HTTPS", port, { ...(hostname && { hostname }), tls: certificates(...secrets) });

const secrets = [
  ecdsa("default-certificate", "default.test"),
  ecdsa("shop", "shop.test", "*.shop.test"),
  ecdsa("listed", "listed.shop.test"),
  ecdsa("dual-ecdsa", "dual.test", "*.dual.test"),
  rsa("dual-rsa", "dual.test", "*.dual.test"),
  rsa("only-rsa", "rsa.test"),
  ecdsa("tenant/intruder", "rsa.test"),
  ecdsa("shop-a", "shop.a.test"),
  ecdsa("wild-a", "*.a.test"),
  rsa("news-a", "news.a.test"),
];
const objects = [
  workload(await startBackend("web")),
  secrets,
  site("shop", ["shop.test", "app.shop.test", "listed.shop.test", "a.b.shop.test", "else.test"], {
    shop: ["shop.test"],
  }),
  site("newer", ["listed.shop.test"], { listed: ["listed.shop.test"] }),
  site(
    "dual",
    ["dual.test", "app.dual.test"],
    { "dual-rsa": ["dual.test"], "dual-ecdsa": ["dual.test"] },
    { "haproxy-haptic.org/host-alias": "alias.dual.test" },
  ),
  site("rsa", ["rsa.test"], { shop: ["rsa.test"], "only-rsa": ["rsa.test"] }),
  site("tenant/rsa", [], { intruder: ["rsa.test"] }),
  gateway("edge", [
    https("wildcard", 443, "*.a.test", "shop-a", "wild-a", "news-a"),
    https("exact", 444, "blog.a.test", "shop-a", "wild-a"),
    https("dual", 445, "dual.test", "dual-rsa", "dual-ecdsa"),
    https("any", 446, "", "dual-rsa", "shop-a", "dual-ecdsa"),
    https("uncovered", 447, "*.a.test", "shop-a", "news-a"),
  ]),
  route("all", [rule("/", "web")]),
];

const ONLY_RSA = { maxVersion: "TLSv1.2", ciphers: "ECDHE-RSA-AES128-GCM-SHA256" };
const ONLY_ECDSA = { maxVersion: "TLSv1.2", ciphers: "ECDHE-ECDSA-AES128-GCM-SHA256" };

async function assertServed(proxy, expected, options = {}) {
  const actual = {};
  for (const host of Object.keys(expected)) {
    actual[host] = (await proxy.request({ host, tls: true, ...options })).certificate;
  }
  assert.equal(actual, expected);
}

trafficSuite(
  "certificate selection",
  (version) => withGatewayClass({ version }).put(...objects),
  (test) => {
    test("an Ingress host missing from spec.tls is served with the Ingress's certificate if the certificate is valid for that host", async ({
      proxy,
      rendered,
    }) => {
      await assertServed(proxy, {
        "app.shop.test": "shop",
        "listed.shop.test": "listed",
        "no-rule.shop.test": "default-certificate",
        "a.b.shop.test": "default-certificate",
        "else.test": "default-certificate",
      });
      assert.equal([reasons(rendered, "Ingress default/shop"), reasons(rendered, "Ingress default/newer")], [[], []]);
    });

    test("a host with RSA and ECDSA certificates serves each client the one that it supports", async ({
      proxy,
      rendered,
    }) => {
      for (const [tls, name] of [
        [ONLY_RSA, "dual-rsa"],
        [ONLY_ECDSA, "dual-ecdsa"],
      ]) {
        await assertServed(proxy, { "dual.test": name, "app.dual.test": name, "alias.dual.test": name }, { tls });
        await assertServed(proxy, { "dual.test": name }, { tls, port: podPort(rendered, 445) });
        await assertServed(proxy, { "dual.test": name, "other.test": name }, { tls, port: podPort(rendered, 446) });
      }
      assert.equal(reasons(rendered, "Ingress default/dual"), []);
    });

    test("an Ingress gets a CertificateConflict Event if its host is already served with a different certificate", async ({
      proxy,
      rendered,
    }) => {
      await assertServed(proxy, { "rsa.test": "only-rsa" });
      for (const id of ["default/rsa", "tenant/rsa"]) {
        assert.equal(reasons(rendered, `Ingress ${id}`), ["CertificateConflict"]);
      }
    });

    test("a Gateway listener serves the certificate that matches the client's SNI name", async ({
      proxy,
      rendered,
    }) => {
      await assertServed(proxy, { "blog.a.test": "wild-a", "shop.a.test": "shop-a" }, { port: podPort(rendered, 443) });
      await assertServed(proxy, { "blog.a.test": "wild-a" }, { port: podPort(rendered, 444) });
    });

    test("a Gateway listener whose certificates have different key types serves the one that matches the client's SNI name", async ({
      proxy,
      rendered,
    }) => {
      await assertServed(
        proxy,
        { "news.a.test": "news-a", "other.a.test": "shop-a" },
        { port: podPort(rendered, 447) },
      );
    });
  },
);

for (const version of ["3.0", "3.4"]) {
  plain(`hosts gain and lose certificates without a reload on HAProxy ${version}`, () => {
    const hosts = ["dual.test", "app.dual.test"];
    const live = new Libraries({ version }).put(objects[0], secrets, site("a", [hosts[0]], { "dual-rsa": [hosts[0]] }));
    return assertNoReload(live, [
      site("a", hosts, { "dual-rsa": [hosts[0]] }),
      site("a", hosts, { "dual-rsa": hosts }),
      site("a", hosts, { "dual-rsa": hosts, "dual-ecdsa": hosts }),
      site("a", hosts, { "dual-ecdsa": hosts }),
      site("a", hosts, { "dual-ecdsa": [hosts[0]] }),
    ]);
  });
}
plain.run();
