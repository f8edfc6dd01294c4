import { mkdtempSync, readdirSync, readFileSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import type { IncomingMessage } from "node:http";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { Readable } from "node:stream";
import * as fc from "fast-check";
import { test } from "uvu";
import * as assert from "uvu/assert";
import type { Manifest } from "../../../../src/agent/api.ts";
import { encodeApply } from "../../../../src/agent/client.ts";
import { AgentRequestError } from "../../../../src/common/errors.ts";
import { readApplyBody, type ApplyBody } from "../../../../src/agent/http/multipart.ts";
import type { Part } from "../../../../src/agent/apply/staging.ts";

const dir = mkdtempSync(join(tmpdir(), "haptic-multipart-"));
test.after(() => rmSync(dir, { recursive: true, force: true }));

const manifest = { plan_id: "p" } as Manifest;
const naming = (paths: Iterable<string>): Manifest =>
  ({ ...manifest, changed: [...paths].map((path) => ({ path })) }) as Manifest;
let staged = 0;

/**
 * Reads a request body that is split into chunks at `cuts`. A small body with a declared length is read in one piece.
 */
function read(
  body: Buffer,
  contentType: string,
  cuts: readonly number[] = [],
  onManifest: (given: Manifest) => void = () => {},
  declared = true,
): Promise<ApplyBody> {
  const chunks: Buffer[] = [];
  let from = 0;
  for (const cut of [...cuts.map((cut) => cut % (body.length + 1)).toSorted((a, b) => a - b), body.length]) {
    if (cut > from) chunks.push(body.subarray(from, cut));
    from = cut;
  }
  const stream = Readable.from(chunks, { objectMode: false });
  const length = declared ? { "content-length": String(body.length) } : {};
  const headers = { "content-type": contentType, ...length };
  const request = Object.assign(stream, { headers }) as unknown as IncomingMessage;
  return readApplyBody(request, { onManifest, stagingPath: () => join(dir, String((staged += 1))) });
}

const bytesOf = (part: Part | undefined): Buffer | undefined => {
  if (part === undefined) return undefined;
  return "bytes" in part ? part.bytes : readFileSync(part.path);
};

test("the agent reads the client's multipart body however it is split into chunks", async () => {
  await fc.assert(
    fc.asyncProperty(
      fc.array(fc.array(fc.uint8Array({ maxLength: 40 }), { maxLength: 3 }), { maxLength: 4 }),
      fc.option(fc.uint8Array({ maxLength: 30 })),
      fc.array(fc.nat(3000), { maxLength: 12 }),
      fc.boolean(),
      async (contents, plan, cuts, declared) => {
        const parts = new Map(contents.map((blocks, i) => [`maps/${i}.map`, blocks]));
        const { body, contentType } = encodeApply(naming(parts.keys()), parts, plan ?? undefined);
        const got = await read(body, contentType, cuts, undefined, declared);
        assert.equal(got.manifest, naming(parts.keys()));
        assert.equal([...got.parts.keys()], [...parts.keys()]);
        for (const [path, blocks] of parts) {
          assert.ok(bytesOf(got.parts.get(path))!.equals(Buffer.concat(blocks)), path);
        }
        assert.is(bytesOf(got.plan)?.toString("hex"), plan === null ? undefined : Buffer.from(plan).toString("hex"));
      },
    ),
  );
});

test("line breaks and dashes inside a multipart upload are not mistaken for a boundary", async () => {
  const tricky = Buffer.from("\r\n--\r\n\r\n----\r\n--x--\r\n");
  const { body, contentType } = encodeApply(naming(["a"]), new Map([["a", [tricky]]]));
  for (let cut = 0; cut < body.length; cut++) {
    for (const declared of [true, false]) {
      assert.ok(bytesOf((await read(body, contentType, [cut], undefined, declared)).parts.get("a"))!.equals(tricky));
    }
  }
});

test("a large part of a multipart upload is written to disk, and a small one stays in memory", async () => {
  const large = Buffer.alloc(3 * 1024 * 1024, 0x61);
  const { body, contentType } = encodeApply(
    naming(["large", "small"]),
    new Map([
      ["large", [large]],
      ["small", [Buffer.from("x")]],
    ]),
  );
  const got = await read(
    body,
    contentType,
    Array.from({ length: 40 }, (_, i) => i * 80_000),
  );
  const part = got.parts.get("large")!;
  assert.ok("path" in part && readFileSync(part.path).equals(large));
  assert.ok("bytes" in got.parts.get("small")!);
});

test("a multipart upload is rejected if a part is not in its manifest or has an oversized header", async () => {
  const { body, contentType } = encodeApply(naming(["a"]), new Map([["b", [Buffer.alloc(3 * 1024 * 1024)]]]));
  const long = encodeApply(naming(["a"]), new Map([["x".repeat(5_000), [Buffer.from("x")]]]));
  const before = readdirSync(dir).length;
  for (const [sent, type, words] of [
    [body, contentType, 'part "b" is not listed'],
    [long.body, long.contentType, "header is too long"],
  ] as const) {
    await read(sent, type).then(
      () => assert.unreachable("taken"),
      (error: Error) => assert.match(error.message, words),
    );
  }
  assert.is(readdirSync(dir).length, before);
});

test("an uploaded file is not written through a symlink that exists at its temporary path", async () => {
  const target = join(dir, "not-the-agents");
  writeFileSync(target, "as it was");
  symlinkSync(target, join(dir, String(staged + 1)));
  const { body, contentType } = encodeApply(naming(["a"]), new Map([["a", [Buffer.alloc(3 * 1024 * 1024)]]]));
  const part = (await read(body, contentType)).parts.get("a")!;
  assert.ok("path" in part && part.path === join(dir, String(staged)));
  assert.is(readFileSync(target, "utf8"), "as it was");
});

test("the agent validates an upload's manifest before it stores any of the uploaded files", async () => {
  const { body, contentType } = encodeApply(manifest, new Map([["a", [Buffer.alloc(100)]]]));
  await read(body, contentType, [], () => {
    throw new Error("refused at once");
  }).then(
    () => assert.unreachable(),
    (error: Error) => assert.is(error.message, "refused at once"),
  );
});

test("an upload is rejected if it is truncated, has no manifest or is not multipart", async () => {
  const { body, contentType } = encodeApply(manifest, new Map([["a", [Buffer.from("xyz")]]]));
  for (const [bad, type] of [
    [body.subarray(0, -6), contentType],
    [body.subarray(0, 50), contentType],
    [Buffer.from("{}"), "application/json"],
    [Buffer.alloc(0), contentType],
  ] as const) {
    await read(bad, type).then(
      () => assert.unreachable("taken"),
      (error: Error) => assert.match(error.name, "AgentRequestError"),
    );
  }
  const boundary = contentType.split("=")[1]!;
  const withoutManifest = Buffer.from(
    `--${boundary}\r\ncontent-disposition: form-data; name="file"; filename="a"\r\n\r\nx\r\n--${boundary}--\r\n`,
  );
  await read(withoutManifest, contentType).then(
    () => assert.unreachable("taken"),
    (error: Error) => assert.match(error.message, "not the manifest"),
  );
});

test("a rejected or truncated upload leaves no temporary files on disk", async () => {
  const before = readdirSync(dir).length;
  const head = (name: string, filename = ""): string =>
    `--b\r\nContent-Disposition: form-data; name="${name}"${filename}\r\n\r\n`;
  const large = Buffer.alloc(2 * 1024 * 1024, 0x61);
  const begin = Buffer.from(`${head("manifest")}${JSON.stringify(manifest)}\r\n${head("file", '; filename="a"')}`);
  const second = Buffer.from(`\r\n${head("file", '; filename="b"')}`);
  const early = Buffer.concat([begin, large, second, large]);
  const twice = Buffer.concat([begin, large, Buffer.from(`\r\n${head("file", '; filename="a"')}x\r\n--b--\r\n`)]);
  const oversize = Buffer.concat([begin, large, second, Buffer.alloc(257 * 1024 * 1024)]);
  for (const body of [early, twice, oversize]) {
    const cuts = [70_000, 1_000_000, 3_000_000];
    await read(body, "multipart/form-data; boundary=b", cuts, () => {}, false).then(
      () => assert.unreachable("the body is bad"),
      (error: Error) => assert.instance(error, AgentRequestError),
    );
    assert.is(readdirSync(dir).length, before);
  }
});

test.run();
