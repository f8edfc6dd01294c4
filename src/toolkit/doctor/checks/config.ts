/**
 * Checks the configuration, and reports the quarantine: the objects whose newest version the controller does not serve
 * because it breaks the configuration.
 */
import { assemble, CONFIG_KIND } from "../../../engine/config/index.ts";
import { QuarantineStore } from "../../../controller/index.ts";
import { error, type Finding, nameOf, warning } from "../../../diagnosis/findings/index.ts";
import type { Release } from "../release.ts";

export async function* checkConfig(release: Release): AsyncGenerator<Finding> {
  const config = await release.findConfig();
  if (config === undefined) {
    return yield error(
      "ConfigMissing",
      `Namespace ${release.namespace}`,
      `It has no matching ${CONFIG_KIND}.`,
      "Find the release with `kubectl get htplcfg -A` and pass its namespace with -n, or install the chart. With --release-namespace, the command checks the routes of this namespace.",
    );
  }
  const object = nameOf(CONFIG_KIND, config);
  const { metadata, status } = config;
  const merged = assemble(config, await release.libraries());
  if (merged.state === "hold") {
    yield error(
      "LibraryMissing",
      object,
      merged.message,
      "Apply the library with `helm upgrade`, or correct spec.libraryRefs.",
    );
  } else if (status?.observedGeneration !== metadata.generation) {
    yield warning(
      "ConfigPending",
      object,
      `No controller has validated generation ${metadata.generation} yet.`,
      "Wait for its validation tests to finish. If this persists, read the leader's log.",
    );
  } else if (status?.validationStatus === "Invalid") {
    yield error(
      "ConfigInvalid",
      object,
      [status.validationMessage, ...(status.validationErrors ?? [])].filter(Boolean).join("\n"),
      "Correct the configuration, or run `helm rollback`. `haptic validate` reproduces the error.",
    );
  }
}

export async function* checkQuarantine(release: Release): AsyncGenerator<Finding> {
  const { kube, namespace, signal } = release;
  const configName = (await release.config()).metadata.name;
  // A controller treats an unreadable quarantine as empty. Here that would hide findings.
  const warn = (fields: object): never => {
    throw new Error(`cannot read the quarantine: ${(fields as { cause: string }).cause}`);
  };
  const store = new QuarantineStore({ kube, namespace, configName, haproxyVersion: "", log: { warn } });
  for (const { at, reason, message, retained, isClosed, isDeletion } of (await store.read(signal)).records) {
    const withoutRevision = isClosed ? "Its routes fail closed." : "It is not served.";
    const effect = Object.keys(retained).length > 0 ? "Its last accepted revision is served." : withoutRevision;
    yield warning(
      "ObjectQuarantined",
      `${at.alias} ${at.id.replace(/^\//, "")}`,
      `${effect} ${reason}: ${message}`,
      isDeletion ? "Restore the object, or remove what depends on it." : "Correct or delete the object.",
    );
  }
}
