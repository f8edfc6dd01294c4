import { X509Certificate } from "node:crypto";
import { rootCertificates } from "node:tls";
import { test } from "uvu";
import * as assert from "uvu/assert";
import { findPemBlocks, hasPrivateKey, parseCertificates, replacePemBlocks } from "../../../src/common/pem.ts";

const [first, second] = rootCertificates;
const block = (label, body) => `-----BEGIN ${label}-----\n${body}\n-----END ${label}-----\n`;
const withoutEnd = (pem) => pem.replace(/-----END.*\n?/, "");
const key = block("RSA PRIVATE KEY", "Proc-Type: 4,ENCRYPTED\n\nsecret");
const subjects = (pem) => parseCertificates(pem).map(({ subject }) => subject);
const subjectOf = (pem) => new X509Certificate(pem).subject;

test("certificates are found among comments, keys and unreadable blocks", () => {
  const pem = ["# CA", first, key, block("CERTIFICATE", "AAAA"), second.replaceAll("\n", "\r\n")].join("\n");
  assert.equal(subjects(pem), [first, second].map(subjectOf));
});

test("a certificate without its END line is read as OpenSSL reads it", () => {
  const pem = withoutEnd(first) + second;
  assert.equal(subjects(pem), [subjectOf(pem)]);
  assert.equal(subjects(withoutEnd(first)), []);
});

test("the body of a truncated certificate does not include the key after it", () => {
  for (const following of [key, withoutEnd(key)]) {
    const pem = withoutEnd(first) + following + second;
    assert.ok(hasPrivateKey(pem));
    assert.equal(
      findPemBlocks(pem).map(({ body }) => body.includes("secret")),
      [false],
    );
  }
});

test("replacing blocks keeps the text around them", () => {
  assert.is(
    replacePemBlocks(`a\n${key}b\n${key}c`, ({ label }) => label),
    "a\nRSA PRIVATE KEY\nb\nRSA PRIVATE KEY\nc",
  );
});

test.run();
