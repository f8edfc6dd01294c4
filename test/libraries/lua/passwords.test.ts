/** Checks the password hashes that route-passwords.lua computes itself. */
import { hash } from "node:crypto";
import * as assert from "uvu/assert";
import { readerSuite } from "./harness.ts";

const sha1 = (password, salt) =>
  Buffer.concat([hash("sha1", password + salt, "buffer"), Buffer.from(salt)]).toString("base64");

const HASHES = [
  // From `openssl passwd`.
  ["x", "$apr1$a$CwOs8ZUV1Vmp.iAwImfTn1"],
  ["correct horse battery", "$apr1$saltsalt$ZdO9ajrUOSz9es9I0fQZB."],
  ["0123456789abcdef", "$apr1$./09AZaz$sQgQfNGAEq2wPr7rLhP1e/"],
  ["pässwörd:€", "$1$salt$jsBJ6QuvOJD4YL5WVKeN71"],
  ["0123456789abcdef0123456789abcdef0", "$1$saltsalt$HxmpSpZT6bwNt3IPtz6lb1"],
  ["", "$apr1$empty$2xqo3.Kvhs0trRzrejcx41"],
  ["secret", `{SHA}${sha1("secret", "")}`],
  ["secret", `{SSHA}${sha1("secret", "s\0lt")}`],
  ["100% plain", "{PLAIN}100% plain"],
];
const credentials = HASHES.map(
  ([, stored], user) => `users/${hash("sha256", String(user))} 0,${encodeURIComponent(stored)}\n`,
).join("");

readerSuite(
  "password hashes",
  (test) => {
    for (const [user, [password, stored]] of HASHES.entries()) {
      test(`${stored} matches its password, and neither a longer one nor itself`, async ({ read }) => {
        const matches = (text) =>
          read("password", "", { authorization: `Basic ${Buffer.from(`${user}:${text}`).toString("base64")}` });
        assert.equal(
          [await matches(password), await matches(`${password}x`), await matches(stored)],
          [true, false, false],
        );
      });
    }
  },
  { credentials },
);
