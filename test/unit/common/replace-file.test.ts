import { spawnSync } from "node:child_process";
import * as fs from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { test } from "uvu";
import * as assert from "uvu/assert";
import { replaceFile } from "../../../src/common/replace-file.ts";
import { needing } from "../../support/skip.ts";

const MODULE = join(import.meta.dirname, "../../../src/common/replace-file.ts");
const SMALL_DISK = [
  "unshare",
  "-Urm",
  "sh",
  "-c",
  'mount -t tmpfs -o size=128k tmpfs . && cd "$PWD" && exec "$@"',
  "sh",
];
let folder;
const at = (name) => join(folder, name);

test.before.each(() => void (folder = fs.mkdtempSync(join(tmpdir(), "haptic-replace-"))));
test.after.each(() => fs.rmSync(folder, { recursive: true }));

/** Runs a script in the folder, and returns the JSON that it prints. */
function run([program, ...args], script) {
  const source = `import * as fs from "node:fs"; import { replaceFile } from ${JSON.stringify(MODULE)}; ${script}`;
  const node = [process.execPath, "--input-type=module", "-e", source];
  const { stdout, stderr } = spawnSync(program, [...args, ...node], { cwd: folder, encoding: "utf8" });
  assert.ok(stdout, stderr);
  return JSON.parse(stdout);
}

const WRITE_TOO_MUCH = `
  const old = "old\\n".repeat(3000);
  for (const name of ["plain", "hard"]) fs.writeFileSync(name, old);
  fs.linkSync("hard", "twin");
  fs.symlinkSync("plain", "soft");
  const results = ["plain", "soft", "hard", "absent"].map((name) => {
    try {
      replaceFile(name, "new\\n".repeat(50_000));
    } catch (error) {
      const isKept = name === "absent" ? !fs.existsSync(name) : fs.readFileSync(name, "utf8") === old;
      if (name !== "absent") replaceFile(name, old);
      return [error.code, isKept];
    }
  });
  console.log(JSON.stringify([results, fs.readdirSync(".")]));`;
const keptAfter = (code) => [Array.from({ length: 4 }, () => [code, true]), ["hard", "plain", "soft", "twin"]];

test("a write beyond the file size limit leaves the file and its folder as they were", () => {
  assert.equal(run(["sh", "-c", 'ulimit -f 64 && exec "$@"', "sh"], WRITE_TOO_MUCH), keptAfter("EFBIG"));
});

const canMount = spawnSync("unshare", ["-Urm", "true"]).status === 0;
const mounting = needing(test, canMount ? undefined : "needs a mount namespace");

mounting("a write that fills the disk leaves the file and its folder as they were", () => {
  assert.equal(run(SMALL_DISK, WRITE_TOO_MUCH), keptAfter("ENOSPC"));
});

mounting("a file that is mounted on its own, as in a container, is written", () => {
  for (const name of ["host", "mounted"]) fs.writeFileSync(at(name), "a longer text");
  const command = ["unshare", "-Urm", "sh", "-c", 'mount --bind host mounted && exec "$@"', "sh"];
  const names = run(command, 'replaceFile("mounted", "new"); console.log(JSON.stringify(fs.readdirSync(".")));');
  assert.equal([names, fs.readFileSync(at("host"), "utf8")], [["host", "mounted"], "new"]);
});

test("links, the owner and the mode stay", () => {
  const identify = () => ["uid", "gid", "mode"].map((field) => fs.statSync(at("file"))[field]);
  fs.writeFileSync(at("file"), "a longer text");
  fs.chmodSync(at("file"), 0o664);
  if (process.getuid() === 0) fs.chownSync(at("file"), 1234, 5678);
  const before = identify();
  fs.symlinkSync("file", at("soft"));
  replaceFile(at("soft"), "through the link", 0o600);
  assert.equal([fs.readFileSync(at("file"), "utf8"), identify()], ["through the link", before]);
  fs.linkSync(at("file"), at("hard"));
  replaceFile(at("soft"), "short");
  assert.equal([fs.readFileSync(at("hard"), "utf8"), identify()], ["short", before]);
});

test("a new file gets the given mode, also behind a link, and an error names the file", () => {
  fs.symlinkSync("new", at("dangling"));
  replaceFile(at("dangling"), "key", 0o600);
  assert.equal([fs.readFileSync(at("new"), "utf8"), fs.statSync(at("new")).mode & 0o777], ["key", 0o600]);
  assert.throws(() => replaceFile(at("absent/file"), ""), /ENOENT.*absent\/file'$/);
});

test.run();
