import { execFileSync } from "node:child_process";
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { delimiter, join } from "node:path";
import { test } from "uvu";
import * as assert from "uvu/assert";

test(".ci/run appends the state machines' changes to the job summary, and logs them", () => {
  const folder = mkdtempSync(join(tmpdir(), "haptic-ci-"));
  try {
    // With these stand-ins the script installs and tests nothing.
    writeFileSync(join(folder, "npm"), '#!/bin/sh\necho "output of $*"\n', { mode: 0o755 });
    writeFileSync(join(folder, "id"), "#!/bin/sh\necho 1000\n", { mode: 0o755 });
    const summary = join(folder, "summary.md");
    writeFileSync(summary, "earlier\n");
    const log = execFileSync(join(import.meta.dirname, "../../../.ci/run"), {
      encoding: "utf8",
      env: { PATH: folder + delimiter + process.env["PATH"], GITHUB_STEP_SUMMARY: summary, DIAGRAMS_BASE: "main" },
    });
    const changes = "output of run -s diagrams -- --diff main";
    assert.is(readFileSync(summary, "utf8"), `earlier\n## State machines\n\n~~~text\n${changes}\n~~~\n`);
    assert.match(log, changes);
  } finally {
    rmSync(folder, { recursive: true });
  }
});

test.run();
