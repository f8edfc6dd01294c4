/** `haptic doctor`: checks an installed release and suggests a fix for each finding. */
import { diagnose, formatReport, Release, writeBundle } from "../toolkit/doctor/index.ts";
import { withCluster } from "../toolkit/input/cluster.ts";
import { printJson, say } from "./output/print.ts";
import { defineCommand } from "./program/command.ts";
import { clusterFlags, milliseconds, outputFlag } from "./program/flags.ts";

export const command = defineCommand({
  description: "Check an installed release, and print a fix for each problem.",
  flags: {
    ...clusterFlags("Namespace of the release (default: the current namespace)"),
    release: { value: "name", help: "Name of the Helm release, if the namespace has several" },
    "crd-name": { value: "name", help: "Name of the HAProxyTemplateConfig, if the namespace has several" },
    output: outputFlag,
    bundle: { value: "file", help: "Also write a ZIP file for a bug report, without Secrets, templates or logs" },
    strict: { help: "Fail on warnings too" },
    timeout: { value: "duration", default: "2m", parse: milliseconds, help: "Time limit for all checks" },
  },
  epilog:
    "It changes nothing in the cluster. Exit codes: 0 healthy; 1 an error was found or a check could not run; 2 usage or connection error.",
  errorExitCode: 2,
  run: (flags) =>
    withCluster(flags, async (cluster) => {
      const signal = AbortSignal.timeout(flags.timeout);
      // Test the connection first, so that an unreachable cluster gives one error instead of one per check.
      await cluster.kube.resources("v1", signal);
      const release = new Release(cluster, { configName: flags["crd-name"], releaseName: flags.release }, signal);
      const report = await diagnose(release);
      // Write the bundle before printing the report, so that a command that fails here has not printed a healthy
      // result.
      if (flags.bundle !== undefined) await writeBundle(flags.bundle, release, report);
      if (flags.output === "json") printJson(report);
      else process.stdout.write(formatReport(report));
      if (flags.bundle !== undefined) say(`Support bundle written to ${flags.bundle}`);
      return report.healthy && !(flags.strict && report.findings.length > 0) ? 0 : 1;
    }),
});
