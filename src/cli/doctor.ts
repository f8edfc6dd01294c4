/** `haptic doctor`: checks an installed release, or a tenant's routes, and suggests a fix for each finding. */
import { UsageError } from "../common/errors.ts";
import { NoAccessError } from "../toolkit/deployment/index.ts";
import {
  diagnose,
  diagnoseNamespace,
  formatReport,
  Release,
  type Report,
  writeBundle,
} from "../toolkit/doctor/index.ts";
import { type Cluster, withCluster } from "../toolkit/input/cluster.ts";
import { settingsOf } from "../toolkit/input/settings.ts";
import { fromTenant, releaseFlags, type ReleaseFlags, selectAccess } from "./input/cluster-content.ts";
import { httpSources } from "./input/http.ts";
import { renderSubject } from "./input/subject.ts";
import { printJson, say } from "./output/print.ts";
import { defineCommand } from "./program/command.ts";
import { clusterFlags, milliseconds, outputFlag } from "./program/flags.ts";

/** Undefined if the user is no tenant of the namespace. The checks of a release then say what is missing. */
async function diagnoseTenant(cluster: Cluster, flags: ReleaseFlags, signal: AbortSignal): Promise<Report | undefined> {
  const access = await selectAccess(cluster, flags, signal);
  if (access.role !== "tenant") return undefined;
  try {
    const content = await fromTenant(cluster, access.config, flags.values, signal);
    const notes = [...(content.notes ?? [])];
    const external = httpSources(false, (note) => notes.push(note));
    const subject = await renderSubject(content, undefined, external);
    return await diagnoseNamespace(subject, settingsOf(content.loaded.spec), { ...content.prediction, notes });
  } catch (error) {
    if (error instanceof NoAccessError) return undefined;
    throw error;
  }
}

export const command = defineCommand({
  description:
    "Check an installed release, and print a fix for each problem. " +
    "If you may read only your own namespace, it checks a prediction of the routes there.",
  flags: {
    ...clusterFlags("Namespace of the release, or of your routes (default: the current namespace)"),
    release: { value: "name", help: "Name of the Helm release, if the namespace has several" },
    ...releaseFlags,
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
      const needsRelease = (flags.release ?? flags.bundle) !== undefined;
      if (needsRelease && (flags.values.length > 0 || flags["release-namespace"] !== undefined)) {
        throw new UsageError("--release and --bundle cannot be combined with --values or --release-namespace");
      }
      const signal = AbortSignal.timeout(flags.timeout);
      // Test the connection first, so that an unreachable cluster gives one error instead of one per check.
      await cluster.kube.resources("v1", signal);
      const release = new Release(cluster, { configName: flags["crd-name"], releaseName: flags.release }, signal);
      const ofTenant = needsRelease ? undefined : await diagnoseTenant(cluster, flags, signal);
      const report = ofTenant ?? (await diagnose(release));
      // Write the bundle before printing the report, so that a command that fails here has not printed a healthy
      // result.
      if (flags.bundle !== undefined) await writeBundle(flags.bundle, release, report);
      if (flags.output === "json") {
        printJson(report);
      } else {
        for (const note of report.prediction?.notes ?? []) say(note);
        process.stdout.write(formatReport(report));
      }
      if (flags.bundle !== undefined) say(`Support bundle written to ${flags.bundle}`);
      return report.healthy && !(flags.strict && report.findings.length > 0) ? 0 : 1;
    }),
});
