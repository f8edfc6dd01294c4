import { spawnSync } from "node:child_process";
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { delimiter, join } from "node:path";
import { test } from "uvu";
import * as assert from "uvu/assert";

const folder = mkdtempSync(join(tmpdir(), "haptic-ci-"));
test.after(() => rmSync(folder, { recursive: true }));

/** With these stand-ins the script installs and tests nothing. */
function runCi(npm: string, environment = {}, args = []) {
  writeFileSync(join(folder, "npm"), `#!/bin/sh\n${npm}\n`, { mode: 0o755 });
  writeFileSync(join(folder, "id"), "#!/bin/sh\necho 1000\n", { mode: 0o755 });
  const env = { PATH: folder + delimiter + process.env["PATH"], ...environment };
  return spawnSync(join(import.meta.dirname, "../../../.ci/run"), args, { encoding: "utf8", env });
}

test(".ci/run appends the state machines' changes to the job summary, and logs them", () => {
  const summary = join(folder, "summary.md");
  writeFileSync(summary, "earlier\n");
  const { status, stdout } = runCi('echo "output of $*"', { GITHUB_STEP_SUMMARY: summary, DIAGRAMS_BASE: "main" });
  const changes = "output of run -s diagrams -- --diff main";
  assert.is(status, 0);
  assert.is(readFileSync(summary, "utf8"), `earlier\n## State machines\n\n~~~text\n${changes}\n~~~\n`);
  assert.match(stdout, changes);
});

test("a failed check is printed before the tests' results, and counts as a failure", () => {
  const { status, stdout } = runCi(`case "$*" in
    *check) echo "check failed: lint"; exit 1 ;;
    test*) echo "a test's result"; echo "5 passed, 0 failed, 0 skipped" ;;
  esac`);
  assert.is(status, 1);
  assert.match(stdout, /check failed: lint.*a test's result.*\n5 passed, 1 failed, 0 skipped\n$/s);
});

test("a failed test fails the run although the checks pass", () => {
  const { status, stdout } = runCi('case "$*" in test*) echo "4 passed, 1 failed, 0 skipped"; exit 1 ;; esac');
  assert.is(status, 1);
  assert.match(stdout, /\n4 passed, 1 failed, 0 skipped\n$/);
});

test("only the first shard runs the checks", () => {
  const npm = 'case "$*" in *check) exit 1 ;; test*) echo "5 passed, 0 failed, 0 skipped" ;; esac';
  const statuses = [["--shard", "1/3"], ["--shard", "2/3"], ["--shard=10/12"]].map(
    (args) => runCi(npm, {}, args).status,
  );
  assert.equal(statuses, [1, 0, 0]);
});

test.run();
