/** The flags, which docs/development/benchmarking.md describes. */
import { existsSync } from "node:fs";
import { basename, isAbsolute } from "node:path";
import { parseArgs } from "node:util";
import { catalog } from "../../cluster/chart/render.ts";

/** These need no cluster. */
export const PROXY_ROWS = ["instructions", "requests"];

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
  "failover",
  "failover-kill",
  "httproutes",
  "small",
];

const FLAGS = {
  only: { type: "string" },
  sizes: { type: "string", default: "1000,10000" },
  burst: { type: "string", default: "1000" },
  httproutes: { type: "string", default: "5000" },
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

export const options = {
  ...values,
  only: values.only?.split(",") ?? ROWS.filter((row) => values.replicas !== "1" || !row.startsWith("failover")),
  sizes: values.sizes
    .split(",")
    .map((size) => parseCount("sizes", size, 2))
    .sort((a, b) => a - b),
  burst: parseCount("burst", values.burst, 10),
  httproutes: parseCount("httproutes", values.httproutes, 20),
  rounds: parseCount("rounds"),
  replicas: parseCount("replicas"),
  gateway: values.kind === "httproute",
};

export const isSelected = (...rows: string[]): boolean => rows.some((row) => options.only.includes(row));

export const comparesWithTraefik =
  options.traefik && !options.gateway && isSelected("cold-start", "memory", "changes", "data-plane", "requests");

for (const row of options.only) if (!ROWS.includes(row)) exitWith(`--only: "${row}" is not one of ${ROWS.join(", ")}`);
if (!["ingress", "httproute"].includes(options.kind)) exitWith("--kind must be ingress or httproute");
if (options.replicas < 2 && isSelected("failover", "failover-kill")) exitWith("A failover needs --replicas 2 or more");
const hasWholeTables = values.only === undefined ? options.sizes.length === 2 : values.only === PROXY_ROWS.join(",");
if (options.docs && (!hasWholeTables || !options.traefik || process.env.HAPTIC_ROUTES)) {
  exitWith(`--docs needs Traefik, all routes, and either all rows at two sizes or --only ${PROXY_ROWS.join(",")}`);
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
