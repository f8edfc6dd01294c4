/** A copy of the chart that Helm renders quickly. Its libraries keep only their watched resources and their settings. */
import { cpSync, globSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join, resolve } from "node:path";

const chart = resolve(import.meta.dirname, "../../../charts/haptic");
const HAS_SETTINGS = /^(watchedResources|templatingSettings)/m;
const TEMPLATES_AND_TESTS = /^(templateSnippets|validationTests):\n( .*\n|\n)*/gm;
let folder: string | undefined;

function copyChart(): string {
  const copy = mkdtempSync(join(tmpdir(), "haptic-slim-chart-"));
  process.on("exit", () => rmSync(copy, { recursive: true, force: true }));
  cpSync(chart, copy, { recursive: true });
  for (const file of globSync(`${copy}/charts/libraries/*/**/*.{lua,yaml}`)) {
    const text = readFileSync(file, "utf8");
    if (HAS_SETTINGS.test(text)) writeFileSync(file, text.replaceAll(TEMPLATES_AND_TESTS, ""));
    else rmSync(file);
  }
  return copy;
}

export const slimChart = (): string => (folder ??= copyChart());
