/** Loads an application's manifests together with the platform's configuration. */
import { loadWithDefaults } from "../../toolkit/input/default-libraries.ts";
import { UsageError } from "../../common/errors.ts";
import { API_VERSION, type LoadedFiles, type LoadedObject, loadRepository } from "../../engine/config/index.ts";
import { type Loaded, loadObjects } from "../../toolkit/input/loading.ts";
import { describeObject, isGatewayApi } from "../../toolkit/input/model/references.ts";
import { findConfig, renderRelease } from "../preflight/release.ts";
import type { FlagValues } from "../program/command.ts";
import { libraryFlag, schemaDirFlag } from "../program/flags.ts";

export const valuesFlag = {
  value: "file",
  multiple: true,
  help: "Helm values of the platform's HAPTIC release; requires helm on PATH",
} as const;

export const applicationFlags = {
  library: libraryFlag,
  values: valuesFlag,
  recursive: { short: "R", help: "Also read subdirectories" },
  "schema-dir": schemaDirFlag,
} as const;

export type ApplicationFlags = FlagValues<typeof applicationFlags> & { readonly namespace?: string | undefined };

/** The chart generates keys, which must be the same on both sides of a diff. */
const releases = new Map<string, readonly LoadedObject[]>();

const affectsRoutes = ({ object }: LoadedObject): boolean =>
  object.apiVersion === API_VERSION ||
  isGatewayApi(object) ||
  ["IngressClass", "ConfigMap", "Secret", "ClusterTrustBundle", "Middleware"].includes(object.kind);

function loadPlatform(values: readonly string[]): readonly LoadedObject[] {
  const key = JSON.stringify(values);
  if (!releases.has(key)) {
    // The chart requires an image, which does not affect routes.
    const set = ["image.repository=haptic"];
    const options = { release: "haptic", namespace: "haptic", chart: undefined, values, set, "api-versions": [] };
    const release = renderRelease(
      options,
      "Install Helm, or add the output of `haptic config view --input` to the files.",
    );
    findConfig(release, undefined);
    releases.set(key, release.objects.filter(affectsRoutes));
  }
  return releases.get(key)!;
}

/** The Secrets that the chart generates with these values, as `Secret namespace/name`. */
export function listChartSecrets(values: readonly string[]): string[] {
  const objects = values.length === 0 ? [] : loadPlatform(values).map(({ object }) => object);
  return objects.filter(({ kind }) => kind === "Secret").map(describeObject);
}

/**
 * Without Helm values or a complete configuration among the files, the default libraries apply. `content` takes the
 * place of what `paths` hold. Throws InputError.
 */
export function loadApplication(paths: readonly string[], flags: ApplicationFlags, content?: LoadedFiles): Loaded {
  const { library: bundled, "schema-dir": schemaDirs, values, namespace } = flags;
  if (values.length > 0 && bundled.length > 0) {
    throw new UsageError("--values cannot be combined with --library", "Enable the library in the values.");
  }
  if (values.includes("-") && paths.includes("-")) {
    throw new UsageError("the manifests and --values cannot both come from standard input");
  }
  const files = content ?? loadRepository(paths, flags.recursive);
  const name = paths.join(", ");
  if (values.length === 0) return loadWithDefaults(files, name, { bundled, schemaDirs, namespace });
  const objects = [...loadPlatform(values), ...files.objects];
  return loadObjects({ ...files, objects }, name, { schemaDirs, namespace: namespace ?? "default" });
}
