/** Loads what a rehearsal applies to the cluster: the operator's Helm values or files, and an application's manifests. */
import { UsageError } from "../../../common/errors.ts";
import {
  CONFIG_KIND,
  type HAProxyTemplateConfig,
  LIBRARY_KIND,
  type LoadedFiles,
  type LoadedObject,
  loadRepository,
} from "../../../engine/config/index.ts";
import type { KubeObject } from "../../../engine/stores/index.ts";
import {
  findRelease,
  type HelmRelease,
  holdBackApplication,
  isGeneratedSecret,
  isPrunable,
} from "../../../toolkit/deployment/index.ts";
import { type Cluster, listLibraries } from "../../../toolkit/input/cluster.ts";
import { type Loaded, loadObjects, withPosition } from "../../../toolkit/input/loading.ts";
import { assertValid, ofConfig } from "../../../toolkit/input/problems.ts";
import { compareUnread, type InputGap } from "../../../toolkit/input/unread/unread.ts";
import { assertNoEscapingLinks } from "../../../toolkit/input/untrusted/links.ts";
import type { ApplicationFlags } from "../../input/application.ts";
import { findConfig, renderRelease } from "../../preflight/release.ts";

export interface Platform {
  /** The new configuration, with the other objects of its release or files. */
  readonly loaded: Loaded;
  /** Whether the upgrade deletes this stored object, unless `loaded` has it. */
  readonly isPruned: (stored: KubeObject) => boolean;
}

/** The chart configures Gateways' Services differently if the cluster serves this API. */
const OPENSHIFT_API = "security.openshift.io/v1";
const NO_FILES: LoadedFiles = { objects: [], problems: [], notes: [] };

const isConfig = ({ object }: LoadedObject): boolean => object.kind === CONFIG_KIND;
const isMember = (source: LoadedObject): boolean => isConfig(source) || source.object.kind === LIBRARY_KIND;

/** `helm` and `haptic preflight` take values with -f, so users try that here too. */
function loadManifests(paths: readonly string[], recursive: boolean): LoadedFiles {
  const files = loadRepository(paths, recursive);
  const values = files.problems.find(({ message }) => message.endsWith("missing apiVersion, kind, metadata.name"));
  if (values === undefined) return files;
  throw new UsageError(ofConfig(values).text, "If the file has Helm values, pass it with --values.");
}

function requireRelease(config: HAProxyTemplateConfig): HelmRelease {
  const { name, namespace } = findRelease(config);
  if (name !== undefined && namespace !== undefined) return { name, namespace };
  throw new UsageError(
    `--values: the ${CONFIG_KIND} ${config.metadata.name} does not come from the Helm chart`,
    "Pass the edited configuration as the argument NEW.",
  );
}

async function renderUpgrade({ kube }: Cluster, release: HelmRelease, values: readonly string[]): Promise<LoadedFiles> {
  const isOpenShift = (await kube.resources(OPENSHIFT_API)).length > 0;
  const files = renderRelease(
    {
      release: release.name,
      namespace: release.namespace,
      chart: undefined,
      values,
      // The chart requires an image, which does not affect routes.
      set: ["image.repository=haptic"],
      "api-versions": isOpenShift ? [OPENSHIFT_API] : [],
    },
    "Install Helm, or pass the output of `helm template` as the argument NEW.",
  );
  findConfig(files, undefined);
  return files;
}

/** `path` is the argument NEW. If neither it nor the values have a configuration, the installed one stays. */
export async function loadPlatform(
  cluster: Cluster,
  config: HAProxyTemplateConfig,
  flags: ApplicationFlags,
  path: string | undefined,
): Promise<Platform> {
  const release = flags.values.length > 0 ? requireRelease(config) : undefined;
  const chart = release === undefined ? NO_FILES : await renderUpgrade(cluster, release, flags.values);
  const own = path === undefined ? NO_FILES : loadManifests([path], flags.recursive);
  const given = [...chart.objects, ...own.objects];
  const installed = given.some(isConfig) ? [] : [withPosition(config, { file: "the cluster", line: 1 })];
  const loaded = loadObjects({ ...own, objects: [...installed, ...given] }, path ?? "the release", {
    bundled: flags.library,
    schemaDirs: flags["schema-dir"],
    namespace: cluster.namespace,
    clusterLibraries: await listLibraries(cluster),
  });
  return { loaded, isPruned: (stored) => release !== undefined && isPrunable(stored, release) };
}

/** Leaves out the chart's generated Secrets that exist, or that a user who may not read Secrets must assume. */
export function withoutKeptSecrets(loaded: Loaded, mayExist: (secret: KubeObject) => boolean): Loaded {
  const isKept = ({ object }: LoadedObject): boolean => isGeneratedSecret(object) && mayExist(object);
  return { ...loaded, resources: loaded.resources.filter((source) => !isKept(source)) };
}

/** The files of `-f`, which are read before the cluster is. Throws InputError. */
export function readApplication(paths: readonly string[], recursive: boolean): LoadedFiles {
  for (const path of paths) assertNoEscapingLinks(path);
  const files = loadManifests(paths, recursive);
  assertValid(files.problems);
  if (files.objects.length > 0 && files.objects.every(isMember)) {
    throw new UsageError(
      "-f is for an application's manifests, whose templates are not run",
      `To rehearse your own configuration, pass it without -f: haptic diff --requests --cluster ${paths[0]}`,
    );
  }
  return files;
}

/** `namespace` is for objects without one. `gaps` has what was held back. */
export function admitApplication(
  files: LoadedFiles,
  platform: Loaded,
  namespace: string,
  stored: readonly KubeObject[],
): { loaded: Loaded; gaps: InputGap[] } {
  const scope = { ...platform, namespace, warnings: [], notes: files.notes };
  const held = holdBackApplication(files, scope, stored);
  return { loaded: { ...scope, resources: held.files.objects }, gaps: held.gaps };
}

/** The cluster has no files to compare them with, so all skipped parts that may hold routes count as different. */
export function listUnread(loaded: Loaded, paths: readonly string[], recursive: boolean): InputGap[] {
  const nothing = { loaded: { ...loaded, resources: [] }, root: "-" };
  const gaps = paths.flatMap((root) => compareUnread(nothing, { loaded, root }, recursive));
  return [...new Map(gaps.map((gap) => [gap.subject, gap])).values()];
}
