/** Runs the unmodified Gateway API conformance suite against the Helm chart. */
import { once } from "node:events";
import { createWriteStream, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { createInterface } from "node:readline";
import manifest from "../../package.json" with { type: "json" };
import type { RealNode } from "../parts/real-node.ts";
import { scaled } from "../support/time-factor.ts";
import { install, provideSuite, startNode } from "./cluster.ts";

/** Who submits the report. The defaults are placeholders: replace them before submitting one. */
export const DEFAULT_IDENTITY = {
  organization: "REPLACE-WITH-ORGANIZATION",
  project: "haptic",
  url: "https://replace-with-project-url.invalid",
  contact: "REPLACE-WITH-CONTACT",
};

interface Options {
  readonly identity?: typeof DEFAULT_IDENTITY;
  /** Receives report.yaml and the logs. */
  readonly output: string;
  /** How often the suite runs against the same installation. The first failure ends the series. */
  readonly runs?: number;
  /** Names or patterns of tests; all by default. */
  readonly tests?: readonly string[];
  /** Helm values, as for --set. */
  readonly values?: readonly string[];
  /**
   * Absolute paths of Helm values files. Such a file may enable shared rate limits or the cache, so passing one also
   * gives the test cluster DNS and a container image with Valkey and Varnish.
   */
  readonly valueFiles?: readonly string[];
  /** Further flags of the suite. */
  readonly flags?: readonly string[];
}

/**
 * The suite's default waits in seconds, for the time factor. Conformance requires the 30 seconds of
 * MaxTimeToConsistency, and RequestTimeout must leave room for a retry within them, so neither is scaled.
 */
const WAITS = {
  10: ["GetTimeout"],
  30: ["DeleteTimeout"],
  60: [
    "CreateTimeout",
    "DefaultTestTimeout",
    "GatewayListenersMustHaveConditions",
    "GatewayStatusMustHaveListeners",
    "HTTPRouteMustHaveCondition",
    "HTTPRouteMustNotHaveParents",
    "LatestObservedGenerationSet",
    "ListenerSetListenersMustHaveConditions",
    "RouteMustHaveParents",
    "TCPRouteMustHaveCondition",
    "TLSRouteMustHaveCondition",
  ],
  180: ["GatewayMustHaveAddress", "GatewayMustHaveCondition", "GWCMustBeAccepted", "ListenerSetMustHaveCondition"],
  300: ["NamespacesMustBeReady"],
};
const scaledWaits = Object.entries(WAITS).flatMap(([seconds, names]) =>
  names.map((name) => `${name}:${scaled(Number(seconds))}`),
);

/** No flag lists the supported features, so the suite reads them from the GatewayClass's status. */
const FLAGS = [
  "-test.v",
  // The tests that the suite marks as parallel mostly wait. With 16 at once, admission timed out on two busy cores.
  "-test.parallel=4",
  `-timeout-config-overrides=${scaledWaits.join(";")}`,
  "-gateway-class=haptic",
  "-conformance-profiles=GATEWAY-HTTP,GATEWAY-GRPC,GATEWAY-TLS,GATEWAY-TCP",
  "-cleanup-base-resources=false",
  // The test load balancer (test/parts/node/lb.sh) grants only addresses in 10.251.0.0/24.
  "-usable-address=10.251.0.5",
  "-unusable-address=192.0.2.1",
  `-version=${manifest.version}`,
];

async function saveLogs(node: RealNode, output: string): Promise<void> {
  const pods = "--selector=app.kubernetes.io/instance=haptic";
  const logs = await node
    .kubectl("logs", pods, "--all-containers", "--prefix", "--tail=-1", "--ignore-errors")
    .catch(String);
  writeFileSync(join(output, "haptic.log"), logs);
}

async function runOnce(node: RealNode, command: readonly string[], log: string): Promise<boolean> {
  const child = node.spawn(command);
  child.stdout!.pipe(createWriteStream(log));
  child.stderr!.pipe(process.stderr);
  let finished = 0;
  createInterface(child.stdout!).on("line", (line) => {
    const [, state, name] = /(RUN|PASS|FAIL):? +TestConformance\/(\w+)(?: |$)/.exec(line) ?? [];
    if (state === undefined) return;
    if (state !== "RUN") finished++;
    process.stdout.write(`${state} ${name}\n`);
  });
  const [code] = await once(child, "close");
  return code === 0 && finished > 0;
}

/** Resolves with whether tests ran and all of them passed, in every run. */
export async function runSuite(options: Options): Promise<boolean> {
  const { output, runs = 1, tests = [], values = [], valueFiles = [], flags = [] } = options;
  const identity = Object.entries(options.identity ?? DEFAULT_IDENTITY).map(([key, value]) => `-${key}=${value}`);
  const seconds = (): number => Math.round(process.uptime());
  const suite = await provideSuite();
  const images = mkdtempSync(join(tmpdir(), "haptic-images-"));
  const node = await startNode(images, valueFiles.length > 0).finally(() => rmSync(images, { recursive: true }));
  let stopping: Promise<void> | undefined;
  const stop = () => (stopping ??= saveLogs(node, output).then(() => node.stop()));
  const interrupt = () => void stop();
  process.on("SIGINT", interrupt).on("SIGTERM", interrupt);
  try {
    await install(node, values, valueFiles);
    process.stdout.write(`Installed after ${seconds()} s\n`);
    const selection =
      tests.length > 0
        ? [`-test.run=TestConformance/^(${tests.join("|")})$`]
        : ["-test.run=TestConformance", `-report-output=${join(output, "report.yaml")}`];
    for (let run = 1; run <= runs; run++) {
      const started = seconds();
      const log = join(output, run === 1 ? "suite.log" : `suite-${run}.log`);
      const passed = await runOnce(node, [suite, ...FLAGS, ...identity, ...selection, ...flags], log);
      process.stdout.write(`Run ${run} of ${runs} ${passed ? "passed" : "failed"} in ${seconds() - started} s\n`);
      if (!passed) return false;
    }
    return true;
  } finally {
    await stop();
    process.off("SIGINT", interrupt).off("SIGTERM", interrupt);
  }
}
