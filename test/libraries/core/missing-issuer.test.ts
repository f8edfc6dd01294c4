/** A certificate without its issuer gets a note in the Certificates view and in `haptic explain`, and stays healthy. */
import assert from "node:assert/strict";
import { X509Certificate } from "node:crypto";
import { join } from "node:path";
import { rootCertificates } from "node:tls";
import { test } from "uvu";
import { findMissingIssuer } from "../../../src/diagnosis/certificates/issuer.ts";
import { Folder } from "../../e2e/cli/harness.ts";
import { testHaproxy } from "../../support/parts.ts";
import { pods, startRoutesServer } from "../../support/routes-server.ts";
import { ingress, issue, Libraries, secret } from "../harness/index.ts";

const identity = await issue(["*.test.example"]);
const withCa = (object, ca) => ({ ...object, data: { ...object.data, "ca.crt": btoa(ca) } });
const secrets = {
  leaf: secret("leaf", identity),
  chain: secret("chain", { ...identity, certificate: `${identity.certificate}\n${identity.ca}\n` }),
  private: withCa(secret("private", identity), identity.ca),
  opaque: withCa(secret("opaque", identity, "Opaque"), identity.ca),
  unrelated: withCa(secret("unrelated", identity), rootCertificates[0]),
  damaged: withCa(secret("damaged", identity), "-----BEGIN CERTIFICATE-----\nAAAA\n-----END CERTIFICATE-----"),
};
const site = (name) =>
  ingress(name, { [`${name}.test.example/`]: "web" }, { tls: [{ hosts: [`${name}.test.example`], secretName: name }] });
const objects = [...pods("web", 1), ...Object.values(secrets), ...Object.keys(secrets).map(site)];

test("the Certificates view notes an issuer that is neither in tls.crt nor in ca.crt", async () => {
  const server = await startRoutesServer();
  try {
    await server.show(new Libraries().put(...objects));
    const { rows } = await server.get("certificates?sort=object");
    assert.deepEqual(
      rows.map(({ object, health, note }) => [object.split("/")[1], health, note?.code]),
      [
        ["chain", "healthy", undefined],
        ["damaged", "healthy", "CertificateIssuerMissing"],
        ["leaf", "healthy", "CertificateIssuerMissing"],
        ["opaque", "healthy", undefined],
        ["private", "healthy", undefined],
        ["unrelated", "healthy", "CertificateIssuerMissing"],
      ],
    );
  } finally {
    await server.close();
  }
});

test("haptic explain prints the note, and still succeeds", async () => {
  const folder = new Folder().write({
    "site.json": JSON.stringify({ apiVersion: "v1", kind: "List", items: objects }),
  });
  const explain = (name) =>
    folder.haptic([
      "explain",
      `https://${name}.test.example/`,
      "--library=default",
      "-f",
      join(folder.path, "site.json"),
      "--haproxy",
      testHaproxy("3.4"),
    ]);
  const leaf = await explain("leaf");
  const direct = await explain("private");
  folder.remove();
  assert.deepEqual([leaf.code, direct.code], [0, 0], leaf.err + leaf.out);
  assert.match(leaf.out, /^Note: +Secret default\/leaf: Its issuer \(CN=test-ca\).*\n +Fix: Append the intermediate/m);
  assert.doesNotMatch(direct.out, /Note:/);
});

test("a public root or the certificate itself is no missing issuer", () => {
  const { subject } = new X509Certificate(rootCertificates[0]);
  assert.equal(findMissingIssuer({ subject: "CN=shop", issuer: subject }, ""), undefined);
  assert.equal(findMissingIssuer(new X509Certificate(identity.ca), identity.ca), undefined);
});

test.run();
