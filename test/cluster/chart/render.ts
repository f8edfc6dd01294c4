/** Runs real helm on charts/haptic. */
import { execFile } from "node:child_process";
import { readFileSync } from "node:fs";
import { resolve } from "node:path";
import { promisify } from "node:util";
import { parse } from "yaml";
import { programPath } from "../../parts/index.ts";

export const chart = resolve(import.meta.dirname, "../../../charts/haptic");
export const { libraries: catalog } = parse(readFileSync(`${chart}/charts/libraries/libraries.yaml`, "utf8"));
export const allLibraries = Object.fromEntries(catalog.map(({ valuesKey }) => [valuesKey, { enabled: true }]));

export const everything = parse(
  readFileSync(resolve(import.meta.dirname, "../../conformance/everything.yaml"), "utf8"),
);

export async function helm(args, values) {
  const running = promisify(execFile)(programPath("helm"), [...args, "--values=-"], { maxBuffer: 1 << 26 });
  running.child.stdin.end(JSON.stringify({ image: { repository: "example.com/haptic" }, ...values }));
  return (await running).stdout;
}

/** Renders the release `haptic`. Documents are parsed on demand: the libraries are large. */
export async function renderChart(values, ...args) {
  const documents = (await helm(["template", "haptic", chart, "--namespace=edge", ...args], values)).split(/^---$/m);
  const all = (kind) => documents.filter((text) => text.includes(`\nkind: ${kind}\n`)).map((text) => parse(text));
  const get = (kind, name) => all(kind).find(({ metadata }) => name === undefined || metadata.name === name);
  return { all, get, pod: (name) => get("Deployment", `haptic-${name}`).spec.template.spec };
}

/** What Helm prints after an installation. */
export async function notesOf(values) {
  return (await helm(["install", "haptic", chart, "--dry-run=client"], values)).split(/^NOTES:$/m).at(-1);
}

/** The Valkey StatefulSet in a configuration. Its template is one string literal. */
export function storeOf({ spec }) {
  const template = spec.k8sResources?.["rate-limit-store"]?.template;
  return template && parse(JSON.parse(template.slice(2, -2)));
}
