import {
  existsSync,
  lstatSync,
  mkdirSync,
  mkdtempSync,
  readFileSync,
  readlinkSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { test } from "uvu";
import * as assert from "uvu/assert";
import { StateStore } from "../../../../src/agent/state/state-store.ts";
import { agentPaths } from "../../../../src/agent/options.ts";
import { UsageError } from "../../../../src/common/errors.ts";
import { linkState } from "../../../../src/agent/state/state-link.ts";

const root = mkdtempSync(join(tmpdir(), "haptic-state-link-"));
test.after(() => rmSync(root, { recursive: true, force: true }));
let folders = 0;
const folder = (): string => {
  folders += 1;
  const made = join(root, String(folders));
  mkdirSync(made);
  return made;
};
const open = (baseDir: string): StateStore => {
  const { config, masterSocket, workerSocket } = agentPaths({ baseDir });
  return new StateStore({ baseDir, config, masterSocket, workerSocket, now: () => 1_700_000_000_000 });
};

test("the state file defaults to .haptic-agent.json in the base directory", () => {
  assert.is(agentPaths({ baseDir: "/etc/haproxy" }).stateFile, "/etc/haproxy/.haptic-agent.json");
  assert.is(agentPaths({ baseDir: "/etc/haproxy", stateFile: "state/s.json" }).stateFile, "/etc/haproxy/state/s.json");
  assert.is(agentPaths({ baseDir: "/etc/haproxy", stateFile: "/run/s.json" }).stateFile, "/run/s.json");
  assert.is(agentPaths({ baseDir: "/etc/haproxy", stateFile: "" }).stateFile, undefined);
});

test("--state-file is rejected if it collides with a path that the agent or HAProxy uses", () => {
  const baseDir = "/etc/haproxy";
  for (const stateFile of [
    ".",
    "current",
    "current/state.json",
    ".haptic/journal",
    "./.haptic/../.haptic/state.json",
    "haproxy.cfg",
    "haproxy-worker.sock",
    "haproxy-master.sock",
    "haptic-drain.sock",
    "/etc/haproxy/haproxy.cfg/state.json",
  ]) {
    assert.throws(
      () => agentPaths({ baseDir, stateFile }),
      (error: unknown) =>
        error instanceof UsageError &&
        error.message.startsWith("--state-file: /etc/haproxy") &&
        error.hint !== undefined,
      stateFile,
    );
  }
  assert.throws(
    () => agentPaths({ baseDir, config: "conf/haproxy.cfg", stateFile: "conf/state.json" }),
    /--state-file.*conf/,
  );
  assert.throws(
    () => agentPaths({ baseDir, drainSocket: "/run/d.sock", stateFile: "/run/d.sock" }),
    /--state-file.*\/run\/d\.sock/,
  );
  for (const stateFile of ["haproxy.cfg.json", "../state.json", "currents/s.json"]) agentPaths({ baseDir, stateFile });
});

test("the --state-file symlink always resolves to the state that the agent last saved", async () => {
  const baseDir = folder();
  const first = open(baseDir);
  await first.recover();
  // Simulate an agent that has saved its state without creating the symlink to it.
  first.append({ type: "token", seq: first.nextSeq(), token: { leader_epoch: 7, render_seq: 1 } });
  await first.checkpoint();
  first.close();
  const stateFile = join(baseDir, ".haptic-agent.json");
  assert.not.ok(existsSync(stateFile));
  assert.is(linkState(baseDir, stateFile), undefined);
  const epoch = (): number => (JSON.parse(readFileSync(stateFile, "utf8")) as { max_epoch: number }).max_epoch;
  assert.is(epoch(), 7);
  const second = open(baseDir);
  assert.equal(await second.recover(), { intact: true });
  assert.is(second.model.maxEpoch, 7);
  second.append({ type: "token", seq: second.nextSeq(), token: { leader_epoch: 8, render_seq: 1 } });
  await second.checkpoint();
  assert.is(epoch(), 8, "the link is as it was, the set is another one");
  second.close();
});

test("the agent creates the --state-file symlink even outside its directory, and repairs it if it dangles", () => {
  const baseDir = folder();
  mkdirSync(join(baseDir, "current"));
  writeFileSync(join(baseDir, "current/.haptic-agent.json"), "{}");
  const elsewhere = join(folder(), "deep/state.json");
  assert.is(linkState(baseDir, elsewhere), undefined);
  assert.is(readFileSync(elsewhere, "utf8"), "{}");
  const inside = join(baseDir, "own/state.json");
  assert.is(linkState(baseDir, inside), undefined);
  assert.is(readlinkSync(inside), "../current/.haptic-agent.json", "a copied tree leads into itself");
  rmSync(inside);
  symlinkSync("/gone/current/.haptic-agent.json", inside);
  assert.is(linkState(baseDir, inside), undefined);
  assert.is(readlinkSync(inside), "../current/.haptic-agent.json");
});

test("another program's file at the --state-file path is reported and not overwritten", () => {
  const baseDir = folder();
  const file = join(baseDir, ".haptic-agent.json");
  writeFileSync(file, "of another program");
  assert.match(linkState(baseDir, file) ?? "", "already exists");
  assert.is(readFileSync(file, "utf8"), "of another program");
  const link = join(baseDir, "state.json");
  symlinkSync("/etc/passwd", link);
  assert.match(linkState(baseDir, link) ?? "", "already exists");
  assert.is(readlinkSync(link), "/etc/passwd");
  mkdirSync(join(baseDir, "folder"));
  assert.ok(linkState(baseDir, join(baseDir, "folder")) !== undefined);
  assert.ok(lstatSync(join(baseDir, "folder")).isDirectory());
  assert.ok(linkState(baseDir, join(file, "below")) !== undefined, "below a file there can be none");
});

test.run();
