/** Reads the blocks of a page in docs/recipes. */
import { resolve } from "node:path";
import * as assert from "uvu/assert";

export const folder = resolve(import.meta.dirname, "../../../docs/recipes");
/** These install the chart, so test/e2e/install/documented-values.test.ts runs them on a real node. */
export const INSTALLING_RECIPES = ["bare-metal.md", "internal-and-external.md"];

/** `files` and `valuesFiles` are the YAML blocks by the name in their first line. */
export function parsePage(name: string, text: string) {
  const files = new Map<string, string>();
  const valuesFiles = new Map<string, string>();
  const setup: string[] = [];
  const checks: { command: string; expected: string[] }[] = [];
  for (const [, language, body] of text.matchAll(/^```(\w*)\n(.*?)\n```$/gms)) {
    if (language === "yaml") {
      const file = /^# (\S+)/.exec(body)![1];
      (file.endsWith("-values.yaml") ? valuesFiles : files).set(file, body);
    } else if (language === "sh") {
      setup.push(...body.split(/(?<!\\)\n/));
    } else {
      assert.is(language, "console", `${name} has a block that the test cannot run`);
      for (const step of body.split(/^\$ /m).slice(1)) {
        const [command, ...expected] = step.trim().split("\n");
        if (command.startsWith("kubectl ") && expected.length === 0) setup.push(command);
        else checks.push({ command, expected });
      }
    }
  }
  return { name, text, files, valuesFiles, setup, checks };
}

/** The output must have the expected lines in that order, where `…` matches any text. */
export function assertOutput({ command, expected }, output: string): void {
  assert.ok(expected.length > 0, `${command} shows no response`);
  const lines = expected.map((line) => `^ *${line.split("…").map(RegExp.escape).join(".*")} *$`);
  assert.ok(new RegExp(lines.join("[^]*"), "m").test(output), `${command} printed:\n${output}`);
}
