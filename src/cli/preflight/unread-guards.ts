/**
 * Finds the objects that a guard of a library that is off would close. The rule is in the annotation libraries, so this
 * renders the objects, with stand-ins for the Secrets that preflight does not read.
 */
import { capabilitiesOf } from "../../adapters/haproxy/index.ts";
import { InputError } from "../../common/input-error.ts";
import { getPath, isRecord } from "../../common/json.ts";
import { PODS_ALIAS, readCatalog, readRouteCatalog } from "../../engine/config/index.ts";
import type { KubeObject } from "../../engine/stores/index.ts";
import { compile } from "../../toolkit/input/compile.ts";
import { type Loaded, withPosition } from "../../toolkit/input/loading.ts";
import { modelCluster } from "../../toolkit/input/model/cluster-model.ts";
import { describeObject, keyOf, valuesAt } from "../../toolkit/input/model/references.ts";
import { settingsOf } from "../../toolkit/input/settings.ts";

export interface UnreadGuards {
  /** As `Kind namespace/name`. */
  readonly objects: readonly string[];
  /** The Helm values that turn their libraries on. */
  readonly values: readonly string[];
}

const POSITION = { file: "the cluster's objects", line: 1 };
/** These kinds concern only the routes of their own namespace, unless a Gateway passes a guard on. */
const LOCAL_KINDS = /^(Ingress|Service)$|Route$/;

/** The objects with an annotation that has the name of a guard, under a prefix that no dialect reads. */
function listCandidates(objects: readonly KubeObject[], { spec }: Loaded): KubeObject[] {
  const settings = settingsOf(spec);
  const { dialects } = readRouteCatalog(settings);
  const readPrefixes = new Set(dialects.flatMap(({ detect }) => detect?.annotationPrefixes ?? []));
  const mayBeUnread = (key: string): boolean => {
    const [, prefix = "", name = ""] = /^(.*\/)(.*)$/.exec(key) ?? [];
    return isRecord(getPath(settings, "unreadGuards", name.toLowerCase())) && !readPrefixes.has(prefix);
  };
  return objects.filter(({ metadata }) => Object.keys(metadata.annotations ?? {}).some(mayBeUnread));
}

function selectAffected(objects: readonly KubeObject[], candidates: readonly KubeObject[]): readonly KubeObject[] {
  if (candidates.some(({ kind }) => kind === "Gateway")) return objects;
  const namespaces = new Set(candidates.map(({ metadata }) => metadata.namespace));
  return objects.filter(({ kind, metadata }) => !LOCAL_KINDS.test(kind) || namespaces.has(metadata.namespace));
}

/** A listener requires client certificates only if its CAs can be read. */
async function assumeClientCAs(objects: readonly KubeObject[]): Promise<KubeObject[]> {
  const references = objects.flatMap(({ metadata: { namespace }, spec }) => {
    const validations = ["default", "perPort.tls"].flatMap((path) => valuesAt(spec, `tls.frontend.${path}.validation`));
    const named = validations.flatMap((each) => valuesAt(each, "caCertificateRefs")).filter(isRecord);
    return named.map((each) => ({ namespace, ...each }) as { kind: string; namespace: string; name: string });
  });
  if (references.length === 0) return [];
  const { createAuthority } = await import("../../adapters/pki/index.ts");
  // oxlint-disable-next-line haptic/no-ambient-time -- the render checks the certificate against the real time too
  const { certificate } = await createAuthority("stand-in", new Date());
  return references.map(({ kind, namespace, name }) => {
    const data = { "ca.crt": kind === "Secret" ? btoa(certificate) : certificate };
    return { apiVersion: "v1", kind, metadata: { namespace, name }, data };
  });
}

async function renderClosed(loaded: Loaded, objects: readonly KubeObject[]): Promise<UnreadGuards | undefined> {
  const all = [...(await assumeClientCAs(objects)), ...objects];
  const byName = new Map(all.map((object) => [object.apiVersion + describeObject(object), object]));
  const resources = [...byName.values()].map((object) => withPosition(object, POSITION));
  const model = await modelCluster({ ...loaded, resources }, { standIns: true, guardInputs: true });
  const snapshot = model.stores.snapshot();
  const service = (await compile(loaded)).createService();
  const { result } = await service.render(
    { renderMode: "reconcile", capabilities: capabilitiesOf("3.4"), snapshot, haproxyPods: snapshot.alias(PODS_ALIAS) },
    new AbortController().signal,
  );
  if (result === undefined) return undefined;
  const events = result.events.filter(
    ({ reason, severity }) => reason === "AnnotationLibraryDisabled" && severity === "error",
  );
  const needed = readCatalog().filter(({ name }) => events.some(({ message }) => message.includes(`library ${name}`)));
  return {
    objects: [...new Set(events.map(({ object }) => keyOf(object.kind, object)))].toSorted(),
    values: needed.map(({ valuesKey }) => `controller.templateLibraries.${valuesKey}.enabled=true`),
  };
}

/** Of several `objects` with one name, the last counts. Undefined if they cannot be rendered. */
export async function findUnreadGuards(
  loaded: Loaded,
  objects: readonly KubeObject[],
): Promise<UnreadGuards | undefined> {
  const candidates = listCandidates(objects, loaded);
  if (candidates.length === 0) return { objects: [], values: [] };
  try {
    return await renderClosed(loaded, selectAffected(objects, candidates));
  } catch (error) {
    if (error instanceof InputError) return undefined;
    throw error;
  }
}
