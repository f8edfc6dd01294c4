/** Prepares an application's manifests for a render among the cluster's objects, with the rights of `--untrusted`. */
import type { LoadedFiles, LoadedObject } from "../../../engine/config/index.ts";
import type { KubeObject } from "../../../engine/stores/index.ts";
import { type Loaded, withObject, withPosition } from "../../input/loading.ts";
import { describeAssumed, describeSource } from "../../input/model/notes.ts";
import { assumePods, isService } from "../../input/model/pods.ts";
import { isEncrypted, provideSecrets, withDecrypted } from "../../input/model/provided-secrets.ts";
import { describeObject, keyOf } from "../../input/model/references.ts";
import { listSecretSources } from "../../input/model/secret-sources.ts";
import { createNamespaces } from "../../input/model/stand-ins.ts";
import { toVersion } from "../../input/model/versions.ts";
import type { InputGap } from "../../input/unread/unread.ts";
import { holdBack } from "../../input/untrusted/hold-back.ts";

const IN_CLUSTER = { file: "the cluster", line: 1 };

export interface Manifests {
  readonly resources: readonly LoadedObject[];
  /** What the cluster would create from them. */
  readonly assumed: readonly KubeObject[];
  /** Each line completes "assuming …". */
  readonly assumptions: readonly string[];
  readonly gaps: readonly InputGap[];
}

/** Drops the configuration among the files, and the raw snippets that no object of the cluster has. */
export function holdBackApplication(
  files: LoadedFiles,
  platform: Loaded,
  stored: readonly KubeObject[],
): ReturnType<typeof holdBack> {
  const { objects } = toVersion({ ...platform, resources: files.objects });
  const scoped = files.objects.map((source, index) => withObject(source, objects[index]!));
  const trusted = stored.filter(({ kind }) => !kind.startsWith("HAProxyTemplate") && !kind.endsWith("Definition"));
  const trustedFiles = { objects: trusted.map((object) => withPosition(object, IN_CLUSTER)), problems: [], notes: [] };
  return holdBack({ files: trustedFiles, loaded: platform }, { ...files, objects: scoped });
}

/**
 * New Services get a pod, and the Secrets that the manifests would create get content. The cluster's own objects are
 * never replaced by assumed ones, so a Secret that is encrypted in the files keeps its stored content.
 */
export async function completeManifests(loaded: Loaded, stored: readonly KubeObject[], now: Date): Promise<Manifests> {
  const existing = new Set(stored.map(describeObject));
  const isNew = (object: KubeObject): boolean => !existing.has(describeObject(object));
  const written = toVersion(loaded);
  const [sources = []] = await provideSecrets([written], now);
  const provided = sources.filter(({ source, secret }) => !source.isUndeclared && isNew(secret));
  const encrypted = listSecretSources(written.objects).filter(isEncrypted);
  const unreadable = new Set(
    encrypted.map(({ metadata }) => keyOf("Secret", metadata)).filter((key) => existing.has(key)),
  );

  const { loaded: decrypted, objects } = withDecrypted(written, provided);
  const withoutRunning = objects.filter((object) => !isService(object) || isNew(object));
  const indexOf = (service: KubeObject): number => objects.indexOf(service);
  const pods = assumePods(withoutRunning, { history: objects, assumed: new Set(), indexOf });
  const defined = new Set(objects.map(describeObject));
  const namespaces = createNamespaces(objects).filter((each) => isNew(each) && !defined.has(describeObject(each)));
  const secrets = provided.filter(({ source }) => !isEncrypted(source)).map(({ secret }) => secret);
  return {
    resources: decrypted.resources
      .map((source, index) => withObject(source, objects[index]!))
      .filter(({ object }) => !unreadable.has(describeObject(object))),
    assumed: [...pods.slices, ...namespaces, ...secrets],
    assumptions: [
      ...describeAssumed(pods.slices),
      ...pods.gaps,
      ...provided.map(({ source, secret }) => describeSource(source, secret)),
    ],
    gaps: [...unreadable].map((subject) => ({ subject, detail: "It is encrypted, so its stored content was used." })),
  };
}
