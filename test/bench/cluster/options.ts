/** The flags, which docs/development/benchmarking.md describes. */
import { existsSync } from "node:fs";
import { basename, isAbsolute, join, resolve } from "node:path";
import { parseArgs } from "node:util";
import { catalog } from "../../cluster/chart/render.ts";

/** These need no cluster. */
export const PROXY_ROWS = ["instructions", "requests"];

const STANDBY_ROWS = ["restart", "failover", "failover-kill", "failover-crash", "limits", "listener-sets"];

const ROWS = [
  ...PROXY_ROWS,
  "cold-start",
  "memory",
  "endpoints",
  "changes",
  "admission",
  "data-plane",
  "new-pod",
  "ingress-burst",
  "endpoint-burst",
  ...STANDBY_ROWS,
  "httproutes",
  "churn",
  "fleet",
  "small",
];

const FLAGS = {
  only: { type: "string" },
  skip: { type: "string" },
  sizes: { type: "string", default: "30,1000,10000" },
  burst: { type: "string", default: "1000" },
  httproutes: { type: "string", default: "5000" },
  sets: { type: "string", default: "2500" },
  pods: { type: "string", default: "30" },
  checkout: { type: "string", default: resolve(import.meta.dirname, "../../..") },
  kind: { type: "string", default: "ingress" },
  library: { type: "string", multiple: true, default: [] },
  rounds: { type: "string", default: "15" },
  replicas: { type: "string", default: "2" },
  expiring: { type: "boolean", default: false },
  tls: { type: "boolean", default: true },
  traefik: { type: "boolean", default: true },
  "aws-lc": { type: "string" },
  docs: { type: "boolean", default: false },
  json: { type: "string" },
  from: { type: "string", multiple: true },
  logs: { type: "string" },
  profile: { type: "boolean", default: false },
  help: { type: "boolean", default: false },
} as const;

const USAGE = `Flags: ${Object.keys(FLAGS)
  .map((flag) => (["tls", "traefik"].includes(flag) ? `--no-${flag}` : `--${flag}`))
  .join(", ")}
Rows: ${ROWS.join(", ")}
docs/development/benchmarking.md describes them.`;

export function exitWith(message: string): never {
  console.error(message);
  process.exit(1);
}

function parseFlags() {
  try {
    return parseArgs({ options: FLAGS, allowNegative: true }).values;
  } catch (error) {
    return exitWith(`${error.message}\n${USAGE}`);
  }
}

const values = parseFlags();
if (values.help) {
  console.log(USAGE);
  process.exit(0);
}

function parseCount(flag: string, text = values[flag], minimum = 1): number {
  if (!/^\d+$/.test(text) || Number(text) < minimum || Number(text) > 100_000) {
    exitWith(`--${flag}: "${text}" must be an integer from ${minimum} to 100000`);
  }
  return Number(text);
}

const requested =
  values.only?.split(",") ?? ROWS.filter((row) => values.replicas !== "1" || !STANDBY_ROWS.includes(row));
const skipped = values.skip?.split(",") ?? [];

export const options = {
  ...values,
  only: requested.filter((row) => !skipped.includes(row)),
  sizes: values.sizes
    .split(",")
    .map((size) => parseCount("sizes", size, 2))
    .sort((a, b) => a - b),
  burst: parseCount("burst", values.burst, 10),
  httproutes: parseCount("httproutes", values.httproutes, 20),
  sets: parseCount("sets", values.sets, 2),
  pods: parseCount("pods"),
  rounds: parseCount("rounds"),
  replicas: parseCount("replicas"),
  gateway: values.kind !== "ingress",
  hasSets: values.kind === "listenerset",
};

export const isSelected = (...rows: string[]): boolean => rows.some((row) => options.only.includes(row));

export const comparesWithTraefik =
  options.traefik && !options.gateway && isSelected("cold-start", "memory", "changes", "data-plane", "requests");

for (const row of [...requested, ...skipped]) {
  if (!ROWS.includes(row)) exitWith(`The row "${row}" is not one of ${ROWS.join(", ")}`);
}
if (!["ingress", "httproute", "listenerset"].includes(options.kind)) {
  exitWith("--kind must be ingress, httproute or listenerset");
}
if (options.pods > 100) exitWith("--pods must be at most 100");
if (!isAbsolute(options.checkout) || !existsSync(join(options.checkout, "node_modules"))) {
  exitWith(`--checkout: "${options.checkout}" must be the absolute path of a checkout in which npm ci has run`);
}
if (options.replicas < 2 && isSelected(...STANDBY_ROWS)) {
  exitWith(`The rows ${STANDBY_ROWS.join(", ")} need --replicas 2 or more`);
}
const hasWholeTables = [ROWS, PROXY_ROWS].some((rows) => rows.join() === options.only.join());
if (options.docs && (!hasWholeTables || !options.traefik || process.env.HAPTIC_ROUTES)) {
  exitWith(`--docs needs Traefik, all routes, and either all rows or --only ${PROXY_ROWS.join(",")}`);
}
if (isSelected("data-plane") && (options.gateway || !options.tls) && values.only !== undefined) {
  exitWith("The data-plane row needs Ingresses with TLS");
}
const awsLc = options["aws-lc"];
if (awsLc && !(isAbsolute(awsLc) && basename(awsLc) === "haproxy" && existsSync(awsLc))) {
  exitWith(`--aws-lc: "${awsLc}" must be the absolute path of a program named haproxy`);
}
if (options.profile && !options.logs) exitWith("--profile needs --logs DIR");
const libraries = [...catalog.map(({ name }) => name), "all"];
for (const name of options.library) {
  if (!libraries.includes(name)) exitWith(`--library: "${name}" is not one of ${libraries.join(", ")}`);
}
