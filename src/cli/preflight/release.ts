/** The inputs of `haptic preflight`: the release's objects, and what they need from the cluster. */
import { spawnSync } from "node:child_process";
import {
  candidateVersions,
  CONFIG_KIND,
  type HAProxyTemplateConfig,
  LIBRARY_KIND,
  type LoadedFiles,
  parseObjects,
} from "../../engine/config/index.ts";
import { readText } from "../../engine/manifest/index.ts";
import { ConfigError, UsageError } from "../../common/errors.ts";
import { packagePath } from "../../common/package-path.ts";
import { type Cluster, listLibraries } from "../../toolkit/input/cluster.ts";
import { decodeConfigObject } from "../../toolkit/input/config-schema.ts";
import type { LoadOptions } from "../../toolkit/input/loading.ts";
import { assertValid } from "../../toolkit/input/problems.ts";

interface HelmOptions {
  readonly release: string;
  readonly namespace: string;
  readonly chart: string | undefined;
  readonly values: readonly string[];
  readonly set: readonly string[];
  readonly "api-versions": readonly string[];
}

/** `withoutHelm` is the advice if Helm cannot run. */
export function renderRelease(
  options: HelmOptions,
  withoutHelm = "Install Helm, or pass the output of `helm template` with --rendered.",
): LoadedFiles {
  const { release, namespace, chart = packagePath("charts/haptic") } = options;
  const flags = (["values", "set", "api-versions"] as const).flatMap((name) =>
    options[name].map((value) => `--${name}=${value}`),
  );
  // The command has already read standard input if an option names it.
  const input = options.values.includes("-") ? readText("-") : undefined;
  const { error, status, stdout, stderr } = spawnSync(
    "helm",
    ["template", "--no-hooks", `--namespace=${namespace}`, ...flags, "--", release, chart],
    { encoding: "utf8", maxBuffer: 1 << 28, input, stdio: [input === undefined ? "inherit" : "pipe", "pipe", "pipe"] },
  );
  if (error !== undefined) throw new UsageError(`cannot run helm: ${error.message}`, withoutHelm);
  if (status !== 0) throw new ConfigError(`helm template failed: ${stderr.trim()}`, []);
  return parseObjects(stdout, "helm template");
}

/**
 * Returns the release's configuration. Throws if there is none, it is malformed, or another chart version rendered it.
 */
export function findConfig(
  { objects, problems }: LoadedFiles,
  chartVersion: string | undefined,
): HAProxyTemplateConfig {
  assertValid(problems);
  const found = objects.find(({ object }) => object.kind === CONFIG_KIND);
  if (found === undefined) {
    throw new ConfigError(
      `the release has no ${CONFIG_KIND}`,
      [],
      "With config.create=false, check your own with `haptic validate`.",
    );
  }
  const { object, problems: invalid } = decodeConfigObject(found);
  assertValid(invalid);
  const chart = object.metadata.labels?.["helm.sh/chart"] ?? "unknown";
  if (chartVersion !== undefined && !chart.endsWith(`-${chartVersion.replaceAll("+", "_")}`)) {
    throw new ConfigError(`the chart is ${chart}, not version ${chartVersion}`, [], "Select it with --chart.");
  }
  return object as HAProxyTemplateConfig;
}

export async function readClusterInputs(
  cluster: Cluster,
  { spec }: HAProxyTemplateConfig,
  release: LoadedFiles,
): Promise<LoadOptions> {
  const versions = new Set(["v1", ...Object.values(spec.watchedResources ?? {}).flatMap(candidateVersions)]);
  const schemas = await cluster.kube.openApi([...versions]);
  // Every cluster serves v1. Going on without it would silently skip the tests of all optional resources.
  const core = schemas.get("v1");
  if (core !== undefined && "missing" in core) {
    throw new ConfigError(
      `cannot read the cluster's schemas: ${core.missing}`,
      [],
      "Check the connection, or pass --offline.",
    );
  }
  const included = new Set(
    release.objects.flatMap(({ object }) => (object.kind === LIBRARY_KIND ? [object.metadata.name] : [])),
  );
  const isComplete = (spec.libraryRefs ?? []).every(({ name }) => included.has(name));
  return {
    clusterSchemas: [...schemas.values()].flatMap((each) => ("missing" in each ? [] : [each.document])),
    clusterLibraries: isComplete ? [] : await listLibraries(cluster),
  };
}
