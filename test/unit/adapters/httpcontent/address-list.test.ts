import { rejects } from "node:assert/strict";
import { hash } from "node:crypto";
import { zstdCompressSync } from "node:zlib";
import { test } from "uvu";
import * as assert from "uvu/assert";
import { fingerprintOf, toAddressList } from "../../../../src/adapters/httpcontent/address-list.ts";
import { MAX_SECRET_BYTES } from "../../../../src/adapters/publish/content.ts";
import { generator, whole } from "../../../support/random.ts";

const read = async (text, isCrowdSec = false) => (await toAddressList(text, isCrowdSec)).data;
const CLEAN = "192.0.2.0/24\n198.51.100.7/32\n2001:db8::/48\n";

test("lists as people publish them give the same networks", async () => {
  const forms = [
    CLEAN,
    "\uFEFF192.0.2.0/24\r\n198.51.100.7\r\n2001:DB8:0::/48",
    "192.0.2.0/24\r198.51.100.7\r2001:db8::/48\r",
    "; DROP list\n192.0.2.0/24 ; SBL1\n\n  198.51.100.7\t# 192.0.2.1 too\n// IPv6\n2001:db8::/48,DE",
    "2001:db8::1/48 | bots\n198.51.100.7\t5\n::ffff:198.51.100.7\n192.0.2.9/24#office\n192.0.2.0/24 - 2026-05-01 old\n",
  ];
  for (const form of forms) assert.is(await read(form), CLEAN, JSON.stringify(form));
  assert.is(await read("# none\n"), "");
});

test("an answer with any other line is an error that names the line, but not its content", async () => {
  const lines = ["<html>", "192.0.2.1 - 192.0.2.9", "192.0.2.0,192.0.2.255,DE", "10.0.0.0 255.0.0.0", "192.0.2.1:80"];
  const ranges = ["192.0.2.1 – 192.0.2.9", "192.0.2.1 - 9", "192.0.2.1 to 192.0.2.9", "192.0.2.0 /24", "::1;::2"];
  await rejects(read(Buffer.from("192.0.2.1", "utf16le").toString()), /not UTF-8 text/);
  for (const line of [...lines, ...ranges, "192.0.2.0/33", "192.0.2"]) {
    await rejects(read(`192.0.2.1\n${line}\n`), { message: "line 2 is not one address or CIDR range" });
  }
});

test("CrowdSec's bans and captchas of addresses and ranges count, whatever their remaining time", async () => {
  const answer = (duration) =>
    JSON.stringify([
      { duration, scope: "Range", type: "ban", value: "192.0.2.0/24" },
      { duration, scope: "Ip", type: "captcha", value: "198.51.100.7" },
      { duration, scope: "range", type: "ban", value: "2001:db8::/48" },
      { duration, scope: "Ip", type: "throttle", value: "203.0.113.1" },
      { duration, scope: "Ip", type: "ban", value: "203.0.113.2", simulated: true },
      { duration, scope: "Country", type: "ban", value: "DE" },
      { duration, scope: "Ip", type: "ban", value: "nonsense" },
    ]);
  assert.is(await read(answer("3h59m"), true), CLEAN);
  assert.is(fingerprintOf(answer("3h59m")), fingerprintOf(answer("3h58m")));
  assert.is(await read("null", true), "");
  for (const text of ["", "<html>", '{"message":"forbidden"}', "[1]", answer("1h").slice(0, -9)]) {
    await rejects(read(text, true), /not a list of CrowdSec's decisions/);
  }
});

test("an answer that is cut inside its last prefix is an error, unless the shorter range is a proper one", async () => {
  for (const line of ["198.51.100.64/2", "198.51.100.0/1", "2001:db8:bad::/4", "2001:db8::1/12", " 192.0.2.9/24"]) {
    await rejects(read(`192.0.2.1\n${line}`), /line 2 looks cut off/);
    for (const end of ["\n", "\r", " # office"]) assert.is((await read(line + end)).split("\n").length, 2, line);
  }
  assert.is(await read("10.0.0.0/8"), "10.0.0.0/8\n");
});

test("the manual's 160,000 scattered addresses fit, also as a published map", async () => {
  const random = generator(1);
  const list = await read(
    Array.from({ length: 160_000 }, () => [0, 1, 2, 3].map(() => whole(random, 256)).join(".")).join("\n"),
  );
  assert.ok(zstdCompressSync(list.replaceAll("\n", " 1\n")).length < MAX_SECRET_BYTES);
});

test("a list that no Secret could hold is an error", async () => {
  const lines = (count, line) => Array.from({ length: count }, (_, index) => line(index)).join("\n");
  const consecutive = (index) => `10.${index >> 16}.${(index >> 8) & 255}.${index & 255}`;
  await rejects(read(lines(200_001, consecutive)), /more than 200000 entries/);
  const scattered = (index) => hash("md5", String(index)).match(/.{4}/g).join(":");
  await rejects(read(lines(50_000, scattered)), /compressed list exceeds 900000 bytes/);
});

test.run();
