/**
 * `haptic preflight`: checks a Helm release before it is applied, as the controller checks a configuration when it
 * loads it.
 */
import { existsSync } from "node:fs";
import { type LoadedFiles, loadFiles } from "../engine/config/index.ts";
import { KubeConfigError, UsageError } from "../common/errors.ts";
import { withCluster } from "../toolkit/input/cluster.ts";
import { type Loaded, loadObjects, type LoadOptions } from "../toolkit/input/loading.ts";
import { listing } from "../common/input-error.ts";
import { say } from "./output/print.ts";
import { findRuleBreakers } from "./preflight/broken-rules.ts";
import { resolveBundledReferences } from "./preflight/bundled-references.ts";
import { describeInstallation, type Installed, readInstalled } from "./preflight/installed.ts";
import { findConfig, readClusterInputs, renderRelease } from "./preflight/release.ts";
import { checkResources } from "./preflight/resources.ts";
import { readStoredRelease } from "./preflight/stored-release.ts";
import { findUnreadGuards } from "./preflight/unread-guards.ts";
import type { Installation } from "./preflight/upgrade-conditions.ts";
import { RELEASES } from "./preflight/upgrade-steps.generated.ts";
import { formatUpgradeSteps, hasStep, VERSION } from "./preflight/upgrade-steps.ts";
import { defineCommand, type FlagValues } from "./program/command.ts";
import { clusterFlags, haproxyFlag, schemaDirFlag, strictFlag } from "./program/flags.ts";
import { checkStrict, runTests } from "./validate/run-tests.ts";
import { formatSummary } from "./validate/summary.ts";

const connectionFlags = clusterFlags("Namespace of the release");

const flagSpecs = {
  values: { short: "f", value: "file", multiple: true, help: "Helm values file; requires helm on PATH" },
  set: { value: "key=value", multiple: true, help: "Helm value, as in helm --set" },
  rendered: {
    value: "path",
    multiple: true,
    help: "Check these rendered manifests instead of running helm; - is standard input",
  },
  "stored-release": { value: "file", help: "Check the release in this file of a mounted Helm release Secret" },
  "skip-if-missing": { help: "Succeed without checking if the file of --stored-release does not exist" },
  resources: {
    value: "path",
    multiple: true,
    help: "Also render with the objects in this file or directory, and fail if one would be quarantined",
  },
  "resources-from-cluster": { help: "Not supported; save the objects with kubectl and pass --resources" },
  ...connectionFlags,
  namespace: { ...connectionFlags.namespace, default: "haptic" },
  release: { value: "name", default: "haptic", help: "Name of the release" },
  chart: { value: "path", env: "HAPTIC_CHART_DIR", help: "Chart directory or archive; defaults to the bundled chart" },
  "api-versions": { value: "version", multiple: true, help: "API version that the chart sees as served" },
  "expect-chart-version": {
    value: "version",
    env: "HAPTIC_EXPECT_CHART_VERSION",
    help: "Fail unless the chart has this version",
  },
  from: { value: "version", help: "Print the required steps since this version; defaults to the installed one" },
  offline: { help: "Read nothing from the cluster; implied by --schema-dir" },
  "schema-dir": schemaDirFlag,
  haproxy: haproxyFlag,
  strict: strictFlag,
} as const;

/**
 * A fixed number of test workers, because the Helm hook's Job has a small memory limit but sees all CPUs of its node.
 */
const WORKERS = 4;

const REHEARSAL = "haptic diff --requests --cluster --values FILE";

/** Undefined if there is nothing to check. */
function readRelease(flags: FlagValues<typeof flagSpecs>): LoadedFiles | undefined {
  const hasValues = flags.values.length + flags.set.length > 0;
  const stored = flags["stored-release"];
  if ([hasValues, flags.rendered.length > 0, stored !== undefined].filter(Boolean).length !== 1) {
    throw new UsageError("pass either Helm values (-f, --set) or --rendered or --stored-release");
  }
  if (stored === undefined) {
    return hasValues ? renderRelease(flags) : resolveBundledReferences(loadFiles(flags.rendered));
  }
  if (existsSync(stored)) return readStoredRelease(stored);
  if (!flags["skip-if-missing"]) throw new UsageError(`--stored-release: ${stored} does not exist`);
  return undefined;
}

function suggestOffline(error: unknown): never {
  if (!(error instanceof KubeConfigError)) throw error;
  const hint = [error.hint, "to check without a cluster, pass --offline"].filter(Boolean).join("; ");
  throw new KubeConfigError(error.message, { cause: error, hint });
}

async function printUpgradeSteps(loaded: Loaded, installation: Installation, from: string | undefined): Promise<void> {
  const objects = [...(installation.related ?? []), ...installation.objects];
  const isNeeded = (condition: string): boolean => from !== undefined && hasStep(RELEASES, from, condition);
  const unreadGuards = isNeeded("unread-guard") ? await findUnreadGuards(loaded, objects) : undefined;
  const ruleBreakers = isNeeded("library governance + broken-rule")
    ? await findRuleBreakers(loaded, objects)
    : undefined;
  process.stdout.write(formatUpgradeSteps(RELEASES, from, { ...installation, unreadGuards, ruleBreakers }));
}

export const command = defineCommand({
  description:
    "Render the Helm chart, compile its templates against the cluster's schemas and run their validation tests. Print the upgrade steps that apply.",
  flags: flagSpecs,
  epilog: `It changes nothing in the cluster. The tests use fixtures; \`${REHEARSAL}\` shows the effect on the cluster's routes. Exit codes: 0 passed; 1 the values, a template, a test or a resource failed; 2 usage error.`,
  async run(flags) {
    if (flags["resources-from-cluster"]) {
      throw new UsageError(
        "--resources-from-cluster is not supported",
        `Run \`${REHEARSAL}\`. Or save the watched objects with \`kubectl get KINDS -A -o yaml\`, and pass that file with --resources.`,
      );
    }
    if (flags.from !== undefined && !VERSION.test(flags.from)) {
      throw new UsageError(`--from: "${flags.from}" is not a version`, "Use a form such as 0.3.0.");
    }
    const { namespace, "schema-dir": schemaDirs, "expect-chart-version": expected } = flags;
    const release = readRelease(flags);
    if (release === undefined) {
      say("Skipped: Helm stores this release elsewhere. The controllers run the same tests when they start.");
      return 0;
    }
    const config = findConfig(release, expected);
    const [inputs, installed]: [LoadOptions, Installed] =
      flags.offline || schemaDirs.length > 0
        ? [{ schemaDirs }, { version: undefined, isNew: false, objects: [], hasAllObjects: flags.resources.length > 0 }]
        : await withCluster({ ...flags, namespace: config.metadata.namespace ?? namespace }, (cluster) =>
            Promise.all([readClusterInputs(cluster, config, release), readInstalled(cluster, config)]),
          ).catch(suggestOffline);
    const own = loadFiles(flags.resources);
    const files = {
      objects: [...release.objects, ...own.objects],
      problems: own.problems,
      notes: [...release.notes, ...own.notes],
    };
    const loaded = loadObjects(files, "the release", { namespace, ...inputs });
    process.stderr.write(listing(loaded.warnings));
    // Only a warning: the CRD may be installed together with the release.
    for (const alias of loaded.resolution.missing) {
      say(`watchedResources.${alias} is not served. Install its CRD, or set optional: true.`);
    }
    if (flags.from !== undefined || !installed.isNew) {
      const installation = describeInstallation(loaded, installed, inputs.clusterLibraries);
      await printUpgradeSteps(loaded, installation, flags.from ?? installed.version);
    }
    const warnings = [...loaded.warnings];
    const result = await runTests(loaded, {
      haproxy: flags.haproxy,
      workers: WORKERS,
      onWarnings: (more) => warnings.push(...more),
    });
    process.stdout.write(
      result.totalTests === 0
        ? "The templates compile. They have no validation tests.\n"
        : formatSummary(result, false),
    );
    if (!installed.isNew) {
      process.stdout.write(
        `The tests use fixtures. To rehearse the change on the cluster's routes, run: ${REHEARSAL}\n`,
      );
    }
    const areResourcesValid = flags.resources.length === 0 || (await checkResources(loaded, flags));
    return checkStrict(flags.strict, warnings, result) && areResourcesValid && result.failedTests === 0 ? 0 : 1;
  },
});
