import { X509Certificate } from "node:crypto";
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

test.run();
