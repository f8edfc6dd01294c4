/** Tests partial writes on a full file system, and the state that they leave. */
import fs, { mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync } from "node:fs";
import { open } from "node:fs/promises";
import { syncBuiltinESMExports } from "node:module";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { test } from "uvu";
import * as assert from "uvu/assert";
import { bootstrapModel, ensureSet } from "../../../src/agent/lifecycle/bootstrap.ts";
import { StateStore } from "../../../src/agent/state/state-store.ts";
import { Journal, type JournalRecord } from "../../../src/agent/state/journal.ts";
import { checkpointForStart } from "../../../src/agent/lifecycle/prepare-files.ts";
import { Tree } from "../../../src/agent/state/file-tree.ts";

const dir = mkdtempSync(join(tmpdir(), "haptic-full-"));
test.after(() => rmSync(dir, { recursive: true, force: true }));

const treeAt = (baseDir: string): Tree => new Tree({ baseDir, now: () => 0, rollbackSet: () => null });
const noSpace = (): Error => Object.assign(new Error("ENOSPC: no space left on device, write"), { code: "ENOSPC" });
const token = (seq: number): JournalRecord => ({ type: "token", seq, token: { leader_epoch: 1, render_seq: seq } });

/** Lets the next synchronous write store `written` bytes, then fails as a full disk does. */
function cutNextWrite(written: number): void {
  const { writeSync } = fs;
  let calls = 0;
  fs.writeSync = ((fd: number, bytes: Buffer, at: number) => {
    calls += 1;
    if (calls === 1) return writeSync(fd, bytes, at, written);
    fs.writeSync = writeSync;
    syncBuiltinESMExports();
    throw noSpace();
  }) as typeof fs.writeSync;
  syncBuiltinESMExports();
}

/** While `body` runs, every write stores only as many bytes as `allow` returns for its length, unless that throws. */
async function withShortWrites<T>(allow: (length: number) => number, body: () => Promise<T>): Promise<T> {
  const probe = await open(join(dir, "probe"), "w");
  const prototype = Object.getPrototypeOf(probe);
  await probe.close();
  const { write, writev } = prototype;
  const { writeSync } = fs;
  prototype.write = async function (bytes, at = 0, length = bytes.length - at) {
    return write.call(this, bytes, at, allow(length));
  };
  prototype.writev = function (pieces) {
    return this.write(Buffer.concat(pieces));
  };
  fs.writeSync = (fd, bytes, at = 0) => writeSync(fd, bytes, at, allow(bytes.length - at));
  syncBuiltinESMExports();
  try {
    return await body();
  } finally {
    Object.assign(prototype, { write, writev });
    fs.writeSync = writeSync;
    syncBuiltinESMExports();
  }
}

const bootstrap = (base: string) => ({
  config: "haproxy.cfg",
  workerSocket: join(base, "worker.sock"),
  listenSocket: join(base, "listen.sock"),
});

test("after a journal write fails on a full disk, records appended later can still be read", () => {
  const path = join(dir, "journal");
  const { journal } = Journal.open(path);
  journal.append(token(1));
  cutNextWrite(7);
  assert.throws(() => journal.append(token(2)), /ENOSPC/);
  journal.append(token(3));
  journal.close();
  assert.equal(
    Journal.open(path).records.map(({ record }) => record.seq),
    [1, 3],
  );
});

test("the agent can open its journal even if the disk is too full to rewrite it", () => {
  const path = join(dir, "opened");
  const first = Journal.open(path).journal;
  first.append(token(1));
  first.close();
  const { writeSync } = fs;
  fs.writeSync = () => {
    throw noSpace();
  };
  syncBuiltinESMExports();
  const { records } = Journal.open(path);
  fs.writeSync = writeSync;
  syncBuiltinESMExports();
  assert.equal(
    records.map(({ record }) => record.seq),
    [1],
  );
});

test("after a partial write() the agent writes the remaining bytes, so that no file is truncated", async () => {
  const base = join(dir, "short");
  const tree = treeAt(base);
  await withShortWrites(
    (length) => Math.max(1, length >> 1),
    () => ensureSet(tree, bootstrap(base)),
  );
  assert.ok(await tree.verify(), "the folded set is what its digests say");
  assert.equal((await treeAt(base).load())?.damaged, []);
});

test("saving the agent's state on a full disk leaves no partial files and keeps the configuration", async () => {
  const base = join(dir, "left");
  const tree = treeAt(base);
  const model = await ensureSet(tree, bootstrap(base));
  const changed = bootstrapModel({ ...bootstrap(base), listenSocket: join(base, "other.sock") });
  for (let attempt = 0; attempt < 3; attempt++) {
    await withShortWrites(
      () => {
        throw noSpace();
      },
      async () => {
        await tree.checkpoint({ ...changed, seq: 1 }).then(
          () => assert.unreachable("the fold cannot succeed"),
          (error: Error) => assert.match(error.message, /ENOSPC/),
        );
      },
    );
  }
  assert.is(readdirSync(join(base, ".haptic", "sets")).length, 1);
  assert.match(readFileSync(join(base, "current", "haproxy.cfg"), "utf8"), /listen\.sock/);
  assert.is(model.files.size, tree.lastCheckpoint?.files.size);
});

test("a full disk does not block HAProxy's start if a configuration is already on disk", async () => {
  const base = join(dir, "start");
  const options = {
    baseDir: base,
    config: "haproxy.cfg",
    masterSocket: join(base, "master.sock"),
    workerSocket: join(base, "worker.sock"),
    now: () => 0,
  };
  mkdirSync(base);
  const store = new StateStore(options);
  store.checkpoint = () => Promise.reject(noSpace());
  await checkpointForStart(store).then(
    () => assert.unreachable("without any set there is nothing to start from"),
    (error: Error) => assert.match(error.message, /ENOSPC/),
  );
  await store.recover();
  await checkpointForStart(store);
  store.close();
});

test.run();
