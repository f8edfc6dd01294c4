/** Runs inside the API server's network namespace. Fills the cluster, measures Traefik and then HAPTIC, and writes the figures. */
import { writeFileSync } from "node:fs";
import { installChart } from "./chart.ts";
import { fillCluster } from "./etcd.ts";
import { Installation } from "./installation.ts";
import { PORTS } from "./objects.ts";
import { comparesWithTraefik, isSelected, options } from "./options.ts";
import { startStaticHaproxy, stopAll } from "./processes.ts";
import { measureAdmission } from "./rows/admission.ts";
import { measureChanges } from "./rows/changes.ts";
import { measureChurn } from "./rows/churn.ts";
import { measureColdStart } from "./rows/cold-start.ts";
import { measureDataPlane } from "./rows/data-plane.ts";
import { measureEndpointBurst } from "./rows/endpoint-burst.ts";
import { measureEndpoints, measureWriteToWatch } from "./rows/endpoints.ts";
import { measureCrash, measureFailover } from "./rows/failover.ts";
import { measureFleet } from "./rows/fleet.ts";
import { measureIngressBurst } from "./rows/ingress-burst.ts";
import { checkLimits, runWithinLimits } from "./rows/limits.ts";
import { measureSets } from "./rows/listener-sets.ts";
import { measurePeakMemory, measureSteadyMemory } from "./rows/memory.ts";
import { measureNewPod } from "./rows/new-pod.ts";
import { measureRestart } from "./rows/restart.ts";
import { measureTraefik } from "./rows/traefik.ts";

/** The benchmarks, by the row name that `--only` selects. Those that add many routes or replace the leader come last. */
const STEPS = [
  ["memory", measureSteadyMemory],
  ["endpoints", measureEndpoints],
  // measureChanges times new routes with and without the webhook, so the "admission" row needs it too.
  [isSelected("changes") ? "changes" : "admission", measureChanges],
  ["admission", measureAdmission],
  ["data-plane", recordDataPlane],
  ["new-pod", measureNewPod],
  ["memory", measurePeakMemory],
  ["endpoint-burst", measureEndpointBurst],
  ["restart", measureRestart],
  ["ingress-burst", measureIngressBurst],
  ["failover", (haptic) => measureFailover(haptic, "SIGTERM")],
  ["failover-kill", (haptic) => measureFailover(haptic, "SIGKILL")],
  ["failover-crash", measureCrash],
  ["churn", measureChurn],
  ["listener-sets", measureSets],
  ["limits", checkLimits],
  ["fleet", measureFleet],
];

let currentStep;

async function step(name: string, run) {
  currentStep = name;
  const start = performance.now();
  const result = await run();
  console.error(
    `${options.kind} ${options.sizes[0]}: ${name} took ${((performance.now() - start) / 1000).toFixed(1)} s`,
  );
  return result;
}

const results = { haptic: {}, awsLc: {}, traefik: {}, equal: {}, haproxy: {}, nginx: {}, failed: [] };

// A container that dies ends this process, which must not discard the figures so far.
process.on("exit", (code) => {
  if (code !== 0) results.failed.push(currentStep);
  writeFileSync(options.json, JSON.stringify(results));
});

async function recordDataPlane(installation) {
  const { haptic: own, ...peers } = await measureDataPlane(installation);
  for (const [name, figures] of Object.entries(peers)) Object.assign(results[name], figures);
  return own;
}

/** A row that fails does not discard the figures of the others. */
async function record(name: string, figures, measure): Promise<void> {
  try {
    Object.assign(figures, await step(name, measure));
  } catch (error) {
    console.error(`${name} failed:`, error);
    results.failed.push(name);
  }
}

// This HAProxy responds for all endpoints.
startStaticHaproxy(
  "endpoints",
  `frontend all\n bind :${PORTS.backend}\n http-request return status 200 hdr x-served-by %[dst]`,
);
const haptic = new Installation(await step("helm install", installChart));
await step("filling the cluster", fillCluster);
if (isSelected("endpoints")) await record("write to watch", results.haptic, measureWriteToWatch);
if (comparesWithTraefik && isSelected("cold-start", "memory", "changes")) {
  await record("Traefik", results.traefik, measureTraefik);
}

let coldStart;
const start = async () => (coldStart = await step("starting HAPTIC", () => measureColdStart(haptic)));
if (isSelected("limits")) Object.assign(results.haptic, await runWithinLimits("start", haptic, start));
else await start();
// The first changes after the start belong to the rows of such changes.
if (isSelected("cold-start", "endpoints", "changes")) Object.assign(results.haptic, coldStart);
for (const [row, measure] of STEPS.filter(([row]) => isSelected(row))) {
  await record(row, results.haptic, async () => {
    await haptic.untilReady();
    return measure(haptic);
  });
}
// Node.js writes a CPU profile only on a normal exit.
if (options.profile) await stopAll();
process.exit(0);
