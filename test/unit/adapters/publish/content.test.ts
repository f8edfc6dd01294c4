import { createHash, randomBytes } from "node:crypto";
import { zstdDecompressSync } from "node:zlib";
import { test } from "uvu";
import * as assert from "uvu/assert";
import { PublishError } from "../../../../src/common/errors.ts";
import { blockOf, cutBlocks, planFile } from "../../../../src/engine/plan/index.ts";
import type { PlanFile } from "../../../../src/engine/plan/index.ts";
import {
  checksumOf,
  MAX_FILE_BYTES,
  MAX_SECRET_BYTES,
  MAX_STORED_BYTES,
  storedBytes,
  storedContent,
} from "../../../../src/adapters/publish/content.ts";

const text = (content: string): PlanFile => planFile("haproxy.cfg", "config", cutBlocks(content));
const bytes = (content: Buffer): PlanFile => planFile("general/b", "general", [blockOf(content)]);
const lines = (count: number): string =>
  Array.from(
    { length: count },
    (_, index) => `  server s${index} 10.0.${index % 250}.${index % 199}:80 weight 1\n`,
  ).join("");
const readBack = ({ content, compressed }: { content: string; compressed: boolean }): string =>
  compressed ? zstdDecompressSync(Buffer.from(content, "base64")).toString() : content;
const refused = async (work: Promise<unknown>): Promise<PublishError> => {
  try {
    await work;
  } catch (error) {
    if (error instanceof PublishError) return error;
    throw error;
  }
  throw new Error("nothing was refused");
};

test("computing the SHA-256 checksum of a 40,000-line file yields to the event loop", async () => {
  const content = lines(40_000);
  let pauses = 0;
  const sum = await checksumOf(text(content), async () => void (pauses += 1));
  assert.is(sum, `sha256:${createHash("sha256").update(content).digest("hex")}`);
  assert.ok(pauses >= 2, `${pauses} pauses over ${content.length} bytes`);
});

test("computing the checksum of a file whose content is no longer in memory fails with reason Outdated", async () => {
  const file = text("global\n");
  const hollow = { ...file, blocks: file.blocks.map((block) => ({ ...block, bytes: new Uint8Array(0) })) };
  assert.is((await refused(checksumOf(hollow, () => Promise.resolve()))).reason, "Outdated");
});

test("a file is stored in Kubernetes as plain text up to a size threshold, and compressed above it", async () => {
  const content = lines(1_000);
  assert.equal(await storedContent(text(content), content.length), { content, compressed: false });
  const packed = await storedContent(text(content), content.length - 1);
  assert.is(packed.compressed, true);
  assert.ok(packed.content.length < content.length / 4);
  assert.is(readBack(packed), content);
});

test("text that does not shrink stays uncompressed, and binary content is always compressed", async () => {
  assert.equal(await storedContent(text("a"), 0), { content: "a", compressed: false });
  const broken = Buffer.from([0x61, 0xff, 0xfe]);
  const stored = await storedContent(bytes(broken), 1_000);
  assert.is(stored.compressed, true);
  assert.equal(zstdDecompressSync(Buffer.from(stored.content, "base64")), broken);
});

test("a file too large for a Kubernetes object is compressed even below the compression threshold", async () => {
  const content = lines(40_000);
  assert.ok(content.length > MAX_STORED_BYTES);
  const stored = await storedContent(text(content), 100 * MAX_STORED_BYTES);
  assert.is(stored.compressed, true);
  assert.is(readBack(stored), content);
});

test("text is compressed if JSON escaping would make it too large for a Kubernetes object", async () => {
  const content = '"\n'.repeat(MAX_STORED_BYTES / 2 - 10);
  const stored = await storedContent(text(content), 100 * MAX_STORED_BYTES);
  assert.is(stored.compressed, true);
});

test("a file too large for Kubernetes even when compressed is refused with its name, sizes and a hint", async () => {
  const error = await refused(storedContent(bytes(randomBytes(MAX_STORED_BYTES + 10)), 1_000));
  assert.is(error.reason, "TooLarge");
  assert.match(error.message, /^general\/b has 1\.3 MB, compressed 1\.7 MB; one object holds 1\.3 MB$/);
  assert.match(error.hint ?? "", /split it/);
});

test("a file over 64 MiB is refused as too large for Kubernetes without an attempt to compress it", async () => {
  const file = { ...text("a"), size: MAX_FILE_BYTES + 1, blocks: [] };
  assert.match((await refused(storedContent(file, 1))).message, /at most 64 MiB/);
  assert.match((await refused(storedBytes(file, 1))).message, /at most 64 MiB/);
});

test("Secret data is stored unchanged up to the compression threshold, and zstd-compressed above it", async () => {
  const pem = Buffer.from(lines(100));
  assert.equal(await storedBytes(bytes(pem), pem.length), { bytes: pem, compressed: false });
  const packed = await storedBytes(bytes(pem), 10);
  assert.is(packed.compressed, true);
  assert.equal(zstdDecompressSync(packed.bytes), pem);
  assert.is((await refused(storedBytes(bytes(randomBytes(MAX_SECRET_BYTES + 1)), 10))).reason, "TooLarge");
  const noise = randomBytes(100);
  assert.equal(await storedBytes(bytes(noise), 10), { bytes: noise, compressed: false });
});

test.run();
