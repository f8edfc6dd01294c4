/** `npm run bench`: measures the proxies alone. Then, for each size, it starts a kube-apiserver in a network namespace and runs the measurements inside it. */
import { execFileSync, spawnSync } from "node:child_process";
import { once } from "node:events";
import { appendFileSync, existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join, resolve } from "node:path";
import { locateHaproxy } from "../../../src/adapters/haproxy/index.ts";
import { crdFiles } from "../../conformance/cluster.ts";
import { missingIsolatedPlane, startIsolatedPlane } from "../../cluster/kube/real-plane.ts";
import { CONTROL_PLANE, programPath, providePrograms } from "../../parts/index.ts";
import { provideNginx } from "../../parts/nginx.ts";
import { measureCpu } from "../requests/cpu.ts";
import { countInstructions, missingValgrind } from "../requests/instructions.ts";
import { comparesWithTraefik, exitWith, isSelected, options, PROXY_ROWS } from "./options.ts";
import { updateDocs } from "./docs.ts";
import { provideVegeta } from "./vegeta.ts";
import { printFigures, printRequests, printTargets } from "./report.ts";
import { readRuns } from "./saved-runs.ts";

const hasFailures = (clusters): boolean => clusters.some(({ failed }) => failed.length > 0);

if (options.from) {
  const saved = readRuns(options.from);
  printRequests(saved.requests);
  saved.results.forEach(printFigures);
  printTargets(saved.results);
  if (options.docs) updateDocs(saved.requests, saved.results);
  process.exit(hasFailures(saved.results) ? 1 : 0);
}

try {
  if (options.logs) mkdirSync(options.logs, { recursive: true });
  if (options.json) appendFileSync(options.json, "");
} catch (error) {
  exitWith(`--logs and --json need writable paths: ${error.message}`);
}

const haproxy = await locateHaproxy({ wanted: "3.4", environment: process.env, say: console.error });
const missingHelm = await providePrograms(["helm"]);
if (missingHelm) exitWith(`The benchmark ${missingHelm.reason}.`);
const missingTraefik = comparesWithTraefik && (await providePrograms(["traefik"]));
if (missingTraefik) exitWith(`The benchmark ${missingTraefik.reason}. --no-traefik runs without it.`);
if (isSelected("instructions") && missingValgrind()) exitWith(`The instructions row ${missingValgrind()}.`);
if (isSelected("requests", "data-plane")) await provideNginx(console.error);
if (isSelected("churn") && spawnSync("nft", ["--version"]).error) exitWith("The churn row needs nftables.");
if (isSelected("data-plane")) provideVegeta();

const requests = {
  instructions: isSelected("instructions") && (await countInstructions()),
  cpu:
    isSelected("requests") && (await measureCpu({ rounds: Math.min(5, options.rounds), withTraefik: options.traefik })),
};
printRequests(requests);

const results = [];
function save(): void {
  if (options.json) writeFileSync(options.json, `${JSON.stringify({ options, requests, results }, null, 2)}\n`);
}
save();

/** Each of these rows has a cluster to itself, whose result is named after it. */
const SEPARATE_ROWS = ["small", "listener-sets", "limits", "fleet"];

const interruption = new AbortController();
for (const signal of ["SIGINT", "SIGTERM"]) process.on(signal, () => interruption.abort());

/** Runs the benchmarks in `rows` in a new cluster, so that no size inherits statuses, Leases or routes from another. */
async function measureCluster(kind: string, size: number, rows: string[]) {
  await providePrograms(CONTROL_PLANE);
  const missing = missingIsolatedPlane();
  if (missing) exitWith(`The benchmark ${missing}. \`npm run test:full -- test/bench\` runs without a cluster.`);
  const plane = await startIsolatedPlane("127.98.51.1");
  const folder = mkdtempSync(join(tmpdir(), "haptic-bench-"));
  const label = SEPARATE_ROWS.find((row) => rows.includes(row)) ?? kind;
  const logs = resolve(options.logs ?? folder, `${label}-${size}`);
  mkdirSync(logs, { recursive: true });
  const env = { ...process.env, KUBECONFIG: plane.kubeconfig, HAPTIC_HAPROXY: haproxy.path, BENCH_FOLDER: folder };
  const runInside = async (program: string, ...args: string[]) => {
    interruption.signal.throwIfAborted();
    const child = plane.spawn(program, args, { env, stdio: ["ignore", "ignore", "inherit"] });
    interruption.signal.addEventListener("abort", () => child.kill());
    const [code] = await once(child, "exit");
    if (code !== 0) throw new Error(`${program} exited with ${code}`);
  };
  try {
    if (kind !== "ingress") {
      await runInside(programPath("kubectl"), "create", ...crdFiles().map((path) => `--filename=${path}`));
      await runInside(programPath("kubectl"), "wait", "crd", "--all", "--for=condition=Established");
    }
    const output = join(folder, "figures.json");
    const flags = [
      `--kind=${kind}`,
      `--sizes=${size}`,
      `--only=${rows.join(",")}`,
      // This replaces a --skip of the user, which may name a row that `small` or `httproutes` consists of.
      `--skip=${PROXY_ROWS.join(",")}`,
      `--logs=${logs}`,
      `--json=${output}`,
      ...(SEPARATE_ROWS.includes(label) ? ["--no-traefik"] : []),
    ];
    await runInside(
      process.execPath,
      join(import.meta.dirname, "measure-process.ts"),
      ...process.argv.slice(2).filter((flag) => flag !== "--docs"),
      ...flags,
    ).catch((error) => {
      if (interruption.signal.aborted || !existsSync(output)) throw error;
    });
    return { kind: label, size, rows, ...JSON.parse(readFileSync(output, "utf8")) };
  } finally {
    await plane.close();
    rmSync(folder, { recursive: true, force: true, maxRetries: 5 });
  }
}

const rows = options.only.filter((row) => ![...PROXY_ROWS, ...SEPARATE_ROWS, "httproutes", "churn"].includes(row));
// With more routes, Traefik would spend all its time on the changes that run beside the load.
const dataPlaneSize = options.sizes.findLast((size) => size <= 1000) ?? options.sizes[0];
const hasDataPlane = (size) => size === dataPlaneSize && options.tls && !options.gateway;
const rowsOf = (size) => rows.filter((row) => row !== "data-plane" || hasDataPlane(size));
const clusters = options.sizes
  .map((size) => [options.kind, size, rowsOf(size)])
  .filter(([, , each]) => each.length > 0);
if (isSelected("httproutes")) clusters.push(["httproute", Math.round(options.httproutes / 10), ["cold-start"]]);
if (isSelected("httproutes", "churn")) {
  clusters.push(["httproute", options.httproutes, ["cold-start", ...(isSelected("churn") ? ["churn"] : [])]]);
}
if (isSelected("listener-sets")) {
  clusters.push(["listenerset", options.sets, ["listener-sets", "cold-start", "limits"]]);
}
if (isSelected("fleet")) clusters.push(["ingress", 30, ["fleet"]]);
if (isSelected("small")) clusters.push(["ingress", 30, ["small", "memory"]]);
if (isSelected("limits")) clusters.push([options.kind, options.sizes.at(-1), ["limits"]]);

if (clusters.length > 0) execFileSync(process.execPath, [join(options.checkout, "tools/bundle.ts")]);
try {
  for (const cluster of clusters) {
    results.push(await measureCluster(...cluster));
    save();
    printFigures(results.at(-1));
  }
} catch (error) {
  if (!interruption.signal.aborted) throw error;
  console.error("The benchmark was interrupted.");
  process.exitCode = 130;
} finally {
  if (results.length > 0) printTargets(results);
}
if (hasFailures(results)) process.exitCode = 1;
else if (options.docs && results.length === clusters.length) updateDocs(requests, results);
