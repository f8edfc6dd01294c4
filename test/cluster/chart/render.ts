/** Runs real helm on charts/haptic. */
import { execFile } from "node:child_process";
import { readFileSync } from "node:fs";
import { resolve } from "node:path";
import { promisify } from "node:util";
import { parse } from "yaml";
import { programPath } from "../../parts/index.ts";
import { slimChart } from "../../support/shared/slim-chart.ts";

export const chart = resolve(import.meta.dirname, "../../../charts/haptic");
export const { libraries: catalog } = parse(readFileSync(`${chart}/charts/libraries/libraries.yaml`, "utf8"));
export const allLibraries = Object.fromEntries(catalog.map(({ valuesKey }) => [valuesKey, { enabled: true }]));

export const everything = parse(
  readFileSync(resolve(import.meta.dirname, "../../conformance/everything.yaml"), "utf8"),
);

export async function helm(args, values) {
  // Helm needs a fifth less time if it collects garbage less often.
  const options = { maxBuffer: 1 << 26, env: { ...process.env, GOGC: "400" } };
  const running = promisify(execFile)(programPath("helm"), [...args, "--values=-"], options);
  running.child.stdin.end(JSON.stringify({ image: { repository: "example.com/haptic" }, ...values }));
  return (await running).stdout;
}

/** Renders the release `haptic`. Documents are parsed on demand: the libraries are large. */
async function render(folder, values, args) {
  const documents = (await helm(["template", "haptic", folder, "--namespace=edge", ...args], values)).split(/^---$/m);
  const all = (kind) => documents.filter((text) => text.includes(`\nkind: ${kind}\n`)).map((text) => parse(text));
  const get = (kind, name) => all(kind).find(({ metadata }) => name === undefined || metadata.name === name);
  return { documents, all, get, pod: (name) => get("Deployment", `haptic-${name}`).spec.template.spec };
}

export const renderChart = (values, ...args) => render(chart, values, args);

/**
 * Like `renderChart` in a fraction of the time, for a test that depends on neither the libraries' templates nor their
 * size. templates.test.ts shows that all other objects are the same.
 */
export const renderSlimChart = (values, ...args) => render(slimChart(), values, args);

/** What Helm prints after an installation. */
export async function notesOf(values) {
  return (await helm(["install", "haptic", slimChart(), "--dry-run=client"], values)).split(/^NOTES:$/m).at(-1);
}

/** The Valkey StatefulSet in a configuration. Its template is one string literal. */
export function storeOf({ spec }) {
  const template = spec.k8sResources?.["rate-limit-store"]?.template;
  return template && parse(JSON.parse(template.slice(2, -2)));
}
