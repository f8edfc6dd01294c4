/** Renders a cluster's objects for their Events, with stand-ins for the Secrets that preflight does not read. */
import { capabilitiesOf } from "../../adapters/haproxy/index.ts";
import { InputError } from "../../common/input-error.ts";
import { isRecord } from "../../common/json.ts";
import { PODS_ALIAS } from "../../engine/config/index.ts";
import type { RenderResult } from "../../engine/render/index.ts";
import type { KubeObject } from "../../engine/stores/index.ts";
import { compile } from "../../toolkit/input/compile.ts";
import { type Loaded, withPosition } from "../../toolkit/input/loading.ts";
import { modelCluster } from "../../toolkit/input/model/cluster-model.ts";
import { describeObject, keyOf, valuesAt } from "../../toolkit/input/model/references.ts";

type Events = RenderResult["events"];

const POSITION = { file: "the cluster's objects", line: 1 };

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

async function render(loaded: Loaded, objects: readonly KubeObject[]): Promise<Events | undefined> {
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
  return result?.events;
}

/** Of several `objects` with one name, the last counts. Undefined if they cannot be rendered. */
export async function renderEvents(loaded: Loaded, objects: readonly KubeObject[]): Promise<Events | undefined> {
  try {
    return await render(loaded, objects);
  } catch (error) {
    if (error instanceof InputError) return undefined;
    throw error;
  }
}

/** The objects of the Events, as `Kind namespace/name`. */
export const listObjects = (events: Events): string[] =>
  [...new Set(events.map(({ object }) => keyOf(object.kind, object)))].toSorted();
