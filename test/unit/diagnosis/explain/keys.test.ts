import { generateKeyPairSync, X509Certificate } from "node:crypto";
import { test } from "uvu";
import * as assert from "uvu/assert";
import { createAuthority, createStandInIssuer } from "../../../../src/adapters/pki/index.ts";
import { STAND_IN_ISSUER } from "../../../../src/common/stand-in-issuer.ts";
import { replaceKeys } from "../../../../src/diagnosis/explain/keys.ts";

const now = new Date();
const toPem = ({ certificate, key }) => `${certificate}\n${key}\n`;
const standIn = toPem(await (await createStandInIssuer(STAND_IN_ISSUER, now))(["a.test"]));
const real = await (await createAuthority(STAND_IN_ISSUER, now)).issue(["a.test"], "server");

const replace = (files) =>
  replaceKeys(new Map(Object.entries(files).map(([path, text]) => [path, Buffer.from(text)])), now);

test("a stand-in of this process is not issued a second time", async () => {
  assert.is((await replace({ "a.pem": standIn })).files.get("a.pem"), standIn);
});

test("a real key is replaced, also with the stand-ins' issuer, beside a stand-in and truncated", async () => {
  for (const text of [toPem(real), standIn + real.key, standIn + real.key.slice(0, -30)]) {
    const { files } = await replace({ "a.pem": text });
    assert.not.ok(files.get("a.pem").includes(real.key.split("\n")[2]));
  }
});

test("the fingerprint tells two files with the same stand-in apart, in every render", async () => {
  for (const paths of [
    ["a.pem", "b.pem"],
    ["b.pem", "a.pem"],
  ]) {
    const { files, certificates } = await replace(Object.fromEntries(paths.map((path) => [path, standIn])));
    const served = paths.map((path) => certificates.get(new X509Certificate(files.get(path)).fingerprint256).file);
    assert.equal(served, paths);
  }
});

const rsa = generateKeyPairSync("rsa", { modulusLength: 2048 });
const curve = generateKeyPairSync("ec", { namedCurve: "P-384" });
const KEYS = [
  real.key,
  ...["pkcs1", "pkcs8"].map((type) => rsa.privateKey.export({ type, format: "pem" })),
  curve.privateKey.export({ type: "sec1", format: "pem" }),
  generateKeyPairSync("ed25519").privateKey.export({ type: "pkcs8", format: "pem" }),
];
const linesOf = (pem) => pem.split("\n").filter((line) => /^[\w+/=]+$/.test(line));
/** The forms in which a template may write a PEM text. */
const FORMS = {
  lines: (pem) => pem,
  crlf: (pem) => pem.replaceAll("\n", "\r\n"),
  comment: (pem) => pem.replaceAll("\n", "\n# "),
  spaces: (pem) => pem.replaceAll("\n", " "),
  joined: (pem) => pem.replaceAll("\n", ""),
  json: JSON.stringify,
  url: encodeURIComponent,
  base64: btoa,
  body: (pem) => linesOf(pem).join(""),
  entries: (pem) =>
    linesOf(pem)
      .map((line, index) => `line${index} ${line}`)
      .join("\n"),
  truncated: (pem) => pem.slice(0, pem.indexOf("\n-----END")),
};
const BEFORE = "größe ";
const AFTER = `\nnext ${"0123456789abcdef".repeat(4)}\n`;

test("no file keeps a key in any form, and the text around it stays", async () => {
  for (const [name, write] of Object.entries(FORMS)) {
    for (const key of KEYS) {
      const text = BEFORE + write(key) + AFTER;
      const { files } = await replace({ "haproxy.cfg": text, "maps/a.map": text, "general/a.lua": text });
      const [written, ...others] = [...files.values()].map(String);
      assert.equal(others, [written, written], name);
      assert.ok(written.startsWith(BEFORE) && written.endsWith(AFTER), name);
      assert.is(written.split("\n").length, text.split("\n").length, name);
      const inner = written.slice(BEFORE.length, -AFTER.length);
      const decoded = name === "base64" ? atob(inner) : decodeURIComponent(inner);
      const parts = linesOf(key).flatMap((line) => line.match(/.{8}/g) ?? []);
      assert.equal(
        parts.filter((part) => decoded.includes(part)),
        [],
        name,
      );
    }
  }
});

test("a key of an unknown format is found by its marker", async () => {
  const key = rsa.privateKey.export({ type: "pkcs1", format: "pem", cipher: "aes-128-cbc", passphrase: "secret" });
  const written = String((await replace({ "a.txt": BEFORE + key + AFTER })).files.get("a.txt"));
  assert.equal(
    linesOf(key).filter((line) => line.length === 64 && written.includes(line)),
    [],
  );
  assert.ok(written.endsWith(AFTER));
});

test("certificates, public keys and a rule that looks for keys stay", async () => {
  const publicKeys = ["spki", "pkcs1"].map((type) => rsa.publicKey.export({ type, format: "pem" }));
  const texts = [real.certificate, ...publicKeys].flatMap((pem) => Object.values(FORMS).map((write) => write(pem)));
  for (const text of [...texts, 'http-request deny if { req.body -m sub "-----BEGIN PRIVATE KEY-----" }\nbackend a']) {
    assert.is(String((await replace({ "haproxy.cfg": text })).files.get("haproxy.cfg")), text);
  }
});

test.run();
