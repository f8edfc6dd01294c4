import * as fc from "fast-check";
import { test } from "uvu";
import * as assert from "uvu/assert";
import { changeFiles, checksumOfFiles, diffFiles } from "../../../../src/agent/state/file-index.ts";
import { emptyModel, snapshotOf } from "../../../../src/agent/state/model.ts";
import { decodeState, StateEncoder } from "../../../../src/agent/state/state-file.ts";

const fileOf = (path, size) => {
  const digest = size.toString(16).padStart(64, "0");
  return { path, kind: "cert", reload_on_change: false, digest, size, blocks: [{ digest, size }] };
};
const path = fc.integer({ min: 0, max: 300 }).map((number) => `certs/"${number}".pem`);
/** A null size removes the file. */
const changes = fc.array(fc.tuple(path, fc.option(fc.nat(9), { freq: 3 })), { maxLength: 40 });
const sorted = (files) => [...files].sort((a, b) => (a.path < b.path ? -1 : 1));

test("the agent's state file lists exactly the current files after any sequence of changes", async () => {
  await fc.assert(
    fc.property(fc.array(changes, { maxLength: 8 }), (steps) => {
      const model = emptyModel();
      const encoder = new StateEncoder();
      for (const step of steps) {
        changeFiles(
          model.files,
          step.map(([name, size]) => [name, size === null ? null : fileOf(name, size)]),
        );
        const snapshot = snapshotOf(model);
        const decoded = decodeState(JSON.parse(Buffer.concat(encoder.encode(snapshot, 1, 2)).toString()));
        assert.equal(sorted(decoded.files.values()), sorted(model.files.values()));
        assert.is(checksumOfFiles(snapshot.files), checksumOfFiles(decoded.files));
      }
    }),
  );
});

test("diffFiles finds the added and removed files, whatever the order of its inputs", async () => {
  const pool = ["a", "b", "c", "d", "e", "f"].flatMap((name) => [fileOf(name, 1), fileOf(name, 2)]);
  const set = fc.shuffledSubarray(pool).map((files) => new Map(files.map((file) => [file.path, file])));
  const missing = (from, other) => sorted(from.values().filter((file) => other.get(file.path) !== file));
  await fc.assert(
    fc.property(set, set, (before, after) => {
      const { removed, added } = diffFiles(before, after);
      assert.equal([sorted(removed), sorted(added)], [missing(before, after), missing(after, before)]);
    }),
  );
});

test.run();
