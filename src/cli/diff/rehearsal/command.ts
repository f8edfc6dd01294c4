/** `haptic diff --requests --cluster`: shows what a change would do to the cluster's own routes. It only reads. */
import { UsageError } from "../../../common/errors.ts";
import { CONFIG_KIND, type HAProxyTemplateConfig, type SourcePosition } from "../../../engine/config/index.ts";
import type { KubeObject } from "../../../engine/stores/index.ts";
import { forwardedEnvironment } from "../../../adapters/haproxy/index.ts";
import { storedSources } from "../../../adapters/httpcontent/index.ts";
import { compareVersions, type Unverified, type Version } from "../../../toolkit/comparison/index.ts";
import {
  type ClusterVersion,
  ClusterVersions,
  completeManifests,
  findAccess,
  type History,
  keepRejections,
  readHistory,
  renderForRequests,
} from "../../../toolkit/deployment/index.ts";
import { type Cluster, getConfig, withCluster } from "../../../toolkit/input/cluster.ts";
import { findUnserved } from "../../../toolkit/input/model/classes.ts";
import { describeModel } from "../../../toolkit/input/model/cluster-model.ts";
import { describeUnserved } from "../../../toolkit/input/model/notes.ts";
import { describeObject } from "../../../toolkit/input/model/references.ts";
import { decodeResources } from "../../../toolkit/input/resources.ts";
import type { ApplicationFlags } from "../../input/application.ts";
import { listConfigNotes, mergeConfig } from "../../input/cluster-content.ts";
import { findHaproxy } from "../../input/haproxy.ts";
import { showProgress } from "../../output/progress.ts";
import { type LocatedComparison, locateEntries } from "../positions.ts";
import { compileOnce, reportProgress, type RequestOptions, runComparison } from "../requests.ts";
import { toUnverified } from "../versions.ts";
import { admitApplication, listUnread, loadPlatform, readApplication, withoutKeptSecrets } from "./proposal.ts";

export interface RehearsalFlags extends ApplicationFlags, RequestOptions {
  readonly file: readonly string[];
  readonly kubeconfig: string | undefined;
  readonly context: string | undefined;
  readonly "release-namespace": string | undefined;
  readonly "crd-name": string | undefined;
}

interface Rehearsal {
  readonly versions: readonly [ClusterVersion, ClusterVersion];
  readonly history: History;
  /** Of the objects in the user's files, by `Kind namespace/name`. */
  readonly positions: ReadonlyMap<string, SourcePosition>;
  readonly gaps: readonly Unverified[];
}

function checkUsage(flags: RehearsalFlags, args: readonly string[]): void {
  if (args.length > 1) {
    throw new UsageError(`${args.join(" ")}: with --cluster, the cluster is OLD`, "Pass only NEW, or --values.");
  }
  if (args.length + flags.values.length + flags.file.length === 0) {
    throw new UsageError(
      "--requests --cluster requires the change: --values FILE, an application's manifests with -f, or a configuration as NEW",
      "To rehearse only the upgrade to this version, pass the values that you have installed.",
    );
  }
  if (flags.fetch) {
    throw new UsageError(
      "--fetch cannot be combined with --requests --cluster",
      "Remove --fetch. Client lists and key sets come from their copies in the cluster.",
    );
  }
  if (flags.library.length > 0 && (flags.values.length > 0 || args.length === 0)) {
    throw new UsageError("with --cluster, --library needs a configuration as NEW", "Enable the library in the values.");
  }
  if (flags.untrusted && args.length > 0) {
    throw new UsageError("with --cluster, NEW is trusted", "Pass an application's manifests with -f.");
  }
  if ([...args, ...flags.values, ...flags.file].filter((path) => path === "-").length > 1) {
    throw new UsageError("only one input can come from standard input");
  }
}

async function findInstalled(
  cluster: Cluster,
  flags: RehearsalFlags,
  signal: AbortSignal,
): Promise<HAProxyTemplateConfig> {
  const selection = { configName: flags["crd-name"], releaseNamespace: flags["release-namespace"] };
  const access = await findAccess(cluster, selection, signal);
  if (access.role === "release") {
    const hint =
      "No installed release was found. Select another cluster with --context, or compare files: haptic diff --requests OLD NEW.";
    return getConfig(cluster, selection.configName, hint);
  }
  if (access.config !== undefined) return access.config;
  throw new UsageError(
    `you may not read the cluster's ${CONFIG_KIND}`,
    "Pass --release-namespace, or compare files: haptic diff --requests OLD NEW.",
  );
}

async function prepare(
  selected: Cluster,
  flags: RehearsalFlags,
  path: string | undefined,
  now: Date,
  notes: Set<string>,
): Promise<Rehearsal> {
  const { signal } = new AbortController();
  const files = readApplication(flags.file, flags.recursive);
  const config = await findInstalled(selected, flags, signal);
  const cluster = { ...selected, namespace: config.metadata.namespace! };
  const platform = await loadPlatform(cluster, config, flags, path);
  const versions = new ClusterVersions(cluster, now);
  const installed = await versions.read(await mergeConfig(cluster, config), [], signal);
  const proposed = await versions.read(platform.loaded.merged, platform.loaded.members, signal);
  const history = await readHistory({ ...cluster, configName: config.metadata.name }, signal);

  const stored = new Set(proposed.objects.map(describeObject));
  const mayExist = (secret: KubeObject): boolean =>
    versions.assumedSecrets !== undefined || stored.has(describeObject(secret));
  const application = admitApplication(files, platform.loaded, selected.namespace, proposed.objects);
  const inputs = [withoutKeptSecrets(platform.loaded, mayExist), application.loaded];
  const parts = await Promise.all(inputs.map((loaded) => completeManifests(loaded, proposed.objects, now)));
  const resources = decodeResources(
    parts.flatMap((part) => part.resources),
    platform.loaded.api,
  );
  const manifests = [...parts.flatMap(({ assumed }) => assumed), ...resources.map(({ object }) => object)];
  const before = await versions.apply(installed);
  const after = await versions.apply(proposed, { manifests, isPruned: platform.isPruned });

  const assumed = parts.flatMap(({ assumptions }) => assumptions);
  if (versions.assumedSecrets !== undefined) {
    assumed.push(
      `valid content in the ${versions.assumedSecrets.length} Secrets that routes name: you may not list Secrets`,
    );
  }
  const lines = [
    ...listConfigNotes(config),
    ...platform.loaded.warnings.map(({ text }) => text),
    ...describeModel({ assumed, unused: inputs.flatMap((input) => input.notes) }),
    ...history.notChecked.map((line) => `not checked: ${line}`),
  ];
  for (const line of lines) notes.add(line);
  const unread = [...listUnread(application.loaded, flags.file, flags.recursive), ...parts.flatMap(({ gaps }) => gaps)];
  const inFiles = resources.filter(({ position }) => position.file !== "helm template");
  return {
    versions: [before, after],
    history,
    positions: new Map(inFiles.map(({ object, position }) => [describeObject(object), position])),
    gaps: [...toUnverified("configuration", application.gaps), ...toUnverified("unread", unread)],
  };
}

/** Leaves out the routes that belong to another controller in both versions, unless the user's files have them. */
function withoutForeignRoutes(versions: readonly Version[], { positions }: Rehearsal, notes: Set<string>): Version[] {
  const [old = [], now = []] = versions.map(({ unserved = [] }) =>
    unserved.map(({ object }) => describeObject(object)),
  );
  const foreign = new Set(old).intersection(new Set(now)).difference(positions);
  const isForeign = (object: KubeObject): boolean => foreign.has(describeObject(object));
  const leftOut = versions[1]!.unserved!.filter(({ object }) => isForeign(object));
  for (const line of describeUnserved(leftOut)) notes.add(`left out: ${line}`);
  return versions.map((version) => ({ ...version, objects: version.objects.filter((each) => !isForeign(each)) }));
}

async function compare(
  cluster: Cluster,
  flags: RehearsalFlags,
  path: string | undefined,
  notes: Set<string>,
): Promise<LocatedComparison> {
  const haproxy = await findHaproxy(flags.haproxy, { needsLua: true });
  const now = Date.now();
  showProgress("Reading the cluster");
  const rehearsal = await prepare(cluster, flags, path, new Date(now), notes);
  const environment = forwardedEnvironment(process.env);
  // The URLs without a stored copy, for each version.
  const missing = [new Set<string>(), new Set<string>()] as const;
  const render = async ({ templates, stores, listObjects }: ClusterVersion, index: number): Promise<Version> => {
    const history = keepRejections(rehearsal.history, rehearsal.versions[0].stores, stores);
    const external = storedSources(history.downloads, (url) => missing[index]!.add(url));
    const service = (await compileOnce(templates)).createService();
    const input = { loaded: templates, stores, haproxy, now, external, service, history, confinedTo: environment };
    const { outcome, extraContext } = await renderForRequests(input, new AbortController().signal);
    const objects = listObjects();
    return { outcome, extraContext, objects, unserved: findUnserved(objects, templates.spec) };
  };
  showProgress("Rendering both versions");
  const [before, after] = withoutForeignRoutes(await Promise.all(rehearsal.versions.map(render)), rehearsal, notes);
  const [oldUrls, newUrls] = missing;
  const downloads = [...oldUrls.union(newUrls)].map((subject): Unverified => {
    const isAffected = oldUrls.has(subject) !== newUrls.has(subject);
    return { cause: "download", subject, isAffected, protection: isAffected ? "unverified" : "kept" };
  });
  showProgress("Starting HAProxy");
  const comparison = await compareVersions(before!, after!, {
    binary: haproxy.path,
    // An earlier version's Lua differs from the bundled one. An application's files cannot add any.
    runLua: flags["run-lua"] || "confined",
    environment,
    internal: flags.internal,
    inputGaps: [...rehearsal.gaps, ...downloads],
    onProgress: reportProgress,
  });
  return locateEntries(comparison, new Map(), rehearsal.positions);
}

/** Returns the exit code. */
export function diffCluster(flags: RehearsalFlags, args: readonly string[]): Promise<number> {
  checkUsage(flags, args);
  return runComparison((notes) => withCluster(flags, (cluster) => compare(cluster, flags, args[0], notes)), flags);
}
