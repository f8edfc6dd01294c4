/** `haptic trial`: the chart's Job that tries an upgrade on one additional HAProxy pod. */
import { readFileSync } from "node:fs";
import { pino } from "pino";
import manifest from "../../package.json" with { type: "json" };
import { locateHaproxy } from "../adapters/haproxy/index.ts";
import { createKubeClient, findConnection } from "../adapters/kube/index.ts";
import { UsageError } from "../common/errors.ts";
import { loadFiles } from "../engine/config/index.ts";
import { runTrial, type TrialPlan } from "../toolkit/trial/index.ts";
import { resolveBundledReferences } from "./preflight/bundled-references.ts";
import { findConfig } from "./preflight/release.ts";
import { readStoredRelease } from "./preflight/stored-release.ts";
import { defineCommand } from "./program/command.ts";
import { clusterFlags, haproxyFlag } from "./program/flags.ts";
import { runInterruptibly } from "./program/signals.ts";
import { flagSpecs as runFlags, readAgentTls } from "./run.ts";

function required(value: string | undefined, name: string): string {
  if (value === undefined) {
    throw new UsageError(`${name} is missing`, "The chart runs this command if trial.enabled is true.");
  }
  return value;
}

export const command = defineCommand({
  description:
    "Serve a new release on one additional HAProxy pod, and compare its answers with those of the installed pods. The chart runs it before an upgrade.",
  flags: {
    plan: { value: "file", help: "The trial's settings and the pod's template, as the chart writes them" },
    rendered: { value: "path", multiple: true, help: "The configuration and the libraries of the new release" },
    "stored-release": { value: "file", help: "Read them from this file of a mounted Helm release Secret instead" },
    job: { value: "name", help: "This Job, so that an uninstall removes it" },
    ...clusterFlags("Namespace of the release"),
    haproxy: haproxyFlag,
    "agent-tls-dir": runFlags["agent-tls-dir"],
    "agent-tls-name": runFlags["agent-tls-name"],
    "http-fetch-allow": runFlags["http-fetch-allow"],
    "relative-base-dir": runFlags["relative-base-dir"],
  },
  epilog: `Environment:
  POD_NAME, POD_UID  The pod that runs this command. It owns the trial pod

Exit codes: 0 the upgrade may go on; 1 it may not; 2 usage error.`,
  async run(flags) {
    const { env } = process;
    const plan = JSON.parse(readFileSync(required(flags.plan, "--plan"), "utf8")) as TrialPlan;
    const jobPod = { name: required(env["POD_NAME"], "POD_NAME"), uid: required(env["POD_UID"], "POD_UID") };
    const stored = flags["stored-release"];
    const files =
      stored === undefined ? resolveBundledReferences(loadFiles(flags.rendered)) : readStoredRelease(stored);
    const say = (line: string): void => void process.stdout.write(`${line}\n`);
    const connection = await findConnection({ kubeconfig: flags.kubeconfig, context: flags.context });
    const releaseNamespace = flags.namespace ?? connection.namespace;
    const controller = {
      namespace: releaseNamespace,
      agents: { tls: readAgentTls(flags, releaseNamespace) },
      haproxyBinary: (await locateHaproxy({ wanted: flags.haproxy, environment: env, say })).path,
      httpAllowList: flags["http-fetch-allow"],
      relativeBaseDir: flags["relative-base-dir"],
      version: manifest.version,
      // The tenants' warnings are in the installed controller's log, and would bury the result here.
      log: pino({ level: "error" }),
      kube: createKubeClient(connection, { env, compactOpenApi: true }),
    };
    const config = findConfig(files, undefined);
    const release = files.objects.map(({ object }) => object);
    return runInterruptibly(async (stop) => {
      const mayUpgrade = await runTrial({ plan, config, release, controller, jobPod, job: flags.job, say, stop });
      return mayUpgrade ? 0 : 1;
    }).finally(() => controller.kube.close());
  },
});
