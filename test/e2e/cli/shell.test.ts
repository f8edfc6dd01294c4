// runner: tier ci
/** The command in a shell: pipes, redirection and completion. */
import { spawnSync } from "node:child_process";
import { test } from "uvu";
import * as assert from "uvu/assert";
import { config, library, toYaml } from "../../unit/adapters/validation/suite.ts";
import { Folder, root } from "./harness.ts";

const folder = new Folder().write({
  "c.yaml": toYaml(
    config({ libraryRefs: [{ name: "l", revision: "1" }] }),
    library("l", { files: { big: { template: "{% for i := 0; i < 100000; i++ %}line\n{% end %}" } } }),
  ),
  "out/certs/old.pem": "",
  "blocked/haproxy.cfg/file": "",
});
test.after(() => folder.remove());

const bash = (script) =>
  spawnSync("bash", ["-o", "pipefail", "-c", `haptic() { "$NODE" "$ROOT/bin/haptic.mjs" "$@"; }\n${script}`], {
    cwd: folder.path,
    encoding: "utf8",
    env: { ...process.env, NODE: process.execPath, ROOT: root },
  });

test("`haptic render` reads a configuration from stdin, and prints no error when piped into `head`", () => {
  const { status, stdout, stderr } = bash("haptic validate -f c.yaml --dump-merged | haptic render -f - | head -1");
  assert.equal([status, stdout, stderr], [0, "==> haproxy.cfg <==\n", ""]);
});

test("the CLI exits with 1 and a one-line error if it writes its output to a full disk", () => {
  const { status, stderr } = bash("haptic render -f c.yaml > /dev/full");
  assert.is(status, 1);
  assert.match(stderr, /^haptic: cannot write to standard output: ENOSPC.*\n$/);
});

test("haptic render -o json reports an unwritable output file or a missing HAProxy binary as JSON", async () => {
  for (const [flags, message] of [
    ["--output-dir blocked", "haproxy.cfg"],
    ["--check --haproxy ./absent", "absent"],
  ]) {
    const { code, out, err } = await folder.call(`render -f c.yaml -o json ${flags}`.split(" "));
    assert.is(code, 1);
    assert.match(JSON.parse(out).problems[0].message, message);
    assert.not.match(err, "    at ");
  }
});

test("haptic render --output-dir lists leftover files in the directory that it did not write", async () => {
  const { err } = await folder.call(["render", "-f", "c.yaml", "--output-dir", "out"]);
  assert.match(err, "did not write: certs/old.pem\n");
});

test("bash completes commands, flags and choices, and leaves file names to the shell", () => {
  const { stdout } = bash(`source <(haptic completion bash)
    try() { COMP_WORDS=(haptic "$@"); COMP_CWORD=$#; _haptic; echo "\${COMPREPLY[*]}"; }
    try val; try config ""; try config view --in; try validate -o j; try validate -f ""`);
  assert.is(stdout, "validate\nview\n--input\njson junit\n\n");
});

test.run();
