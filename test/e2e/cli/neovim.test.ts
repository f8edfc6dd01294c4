// runner: tier full
// runner: needs nvim
// A real editor, set up as docs/guides/editor.md says.
import { execFile } from "node:child_process";
import { readFileSync, symlinkSync } from "node:fs";
import { delimiter, join } from "node:path";
import { promisify } from "node:util";
import { test as base } from "uvu";
import * as assert from "uvu/assert";
import { missingPrograms, programPath } from "../../parts/index.ts";
import { needing } from "../../support/skip.ts";
import { scaled } from "../../support/time-factor.ts";
import { Folder, root } from "./harness.ts";

const test = needing(base, missingPrograms("nvim"));

const LINE = `add("body", "# é😀 " + toUper(QuoteFormat(ingress.metadata.name)))`;
const CONFIG = `apiVersion: haproxy-haptic.org/v1alpha1
kind: HAProxyTemplateConfig
metadata: {name: haptic}
spec:
  templateSnippets:
    annotation-backend-700-team:
      template: |
        {% import "util-escape" for QuoteFormat %}
        {%%
          ${LINE}
        %%}
`;

test("Neovim gets an error at its line and column, colors, a completion, a signature and a definition", async () => {
  const [, setup] = /```lua\n(.*?)```/s.exec(readFileSync(join(root, "docs/guides/editor.md"), "utf8"));
  const folder = new Folder().write({ "nvim/init.lua": setup, "config.yaml": CONFIG.replaceAll("\n", "\r\n") });
  try {
    symlinkSync(join(root, "bin/haptic.mjs"), join(folder.path, "haptic"));
    const homes = ["CONFIG", "DATA", "STATE"].map((name) => [`XDG_${name}_HOME`, folder.path]);
    const env = { ...process.env, ...Object.fromEntries(homes), PATH: folder.path + delimiter + process.env["PATH"] };
    const args = ["--headless", "config.yaml", "-S", join(import.meta.dirname, "neovim.lua")];
    const running = promisify(execFile)(programPath("nvim"), args, { cwd: folder.path, env, timeout: scaled(150_000) });
    running.child.stdin.end();
    const { stdout, stderr } = await running;
    const { failure, error, marked, color, completed, hover, definition } = JSON.parse(stdout);
    assert.is(failure, undefined, `${failure}\n${stderr}`);
    // Neovim counts bytes.
    const column = 11 + Buffer.byteLength(LINE.slice(0, LINE.indexOf("toUper")));
    assert.equal([error.line, error.column, marked, color], [10, column, "toUper", "function"]);
    assert.match(error.message, 'did you mean "toUpper"?');
    assert.is(completed, LINE.replace("toUper", "toUpper"));
    assert.match(hover, "QuoteFormat(text string) string");
    assert.match(definition.file, "/charts/libraries/base/");
    assert.equal([definition.word, definition.line.includes("var QuoteFormat = func")], ["QuoteFormat", true]);
  } finally {
    folder.remove();
  }
});

base.run();
