import { test } from "uvu";
import * as assert from "uvu/assert";
import { formatChecksum, checksumTerm, type ChecksumFile } from "../../../../src/engine/plan/index.ts";

const file = (more: Partial<ChecksumFile & { reloads: boolean }> = {}) => ({
  path: "maps/a.map",
  kind: "map" as const,
  digest: "1".repeat(64),
  size: 5,
  reloads: false,
  ...more,
});
const proof = (...files: ReturnType<typeof file>[]): string =>
  formatChecksum(files.reduce((sum, each) => sum + checksumTerm(each, each.reloads), 0n));

test("the combined checksum of several files does not depend on their order", () => {
  const a = file();
  const b = file({ path: "maps/b.map" });
  assert.match(proof(a, b), /^[0-9a-f]{64}$/);
  assert.is(proof(a, b), proof(b, a));
  assert.is.not(proof(a, b), proof(a));
  assert.is(proof(), "0".repeat(64));
});

for (const more of [
  { path: "maps/b.map" },
  { kind: "general" as const },
  { digest: "2".repeat(64) },
  { size: 6 },
  { reloads: true },
]) {
  test(`changing the ${Object.keys(more)[0]} field of a file changes the combined checksum of all files`, () => {
    assert.is.not(proof(file(more)), proof(file()));
    assert.is(proof(file(more)), proof(file(more)), "of equal files it is the same");
  });
}

test.run();
