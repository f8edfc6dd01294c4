/** Finds the objects that a guard of a library that is off would close. The rule is in the annotation libraries. */
import { getPath, isRecord } from "../../common/json.ts";
import { readCatalog, readRouteCatalog } from "../../engine/config/index.ts";
import type { KubeObject } from "../../engine/stores/index.ts";
import type { Loaded } from "../../toolkit/input/loading.ts";
import { settingsOf } from "../../toolkit/input/settings.ts";
import { listObjects, renderEvents } from "./render-events.ts";

export interface UnreadGuards {
  /** As `Kind namespace/name`. */
  readonly objects: readonly string[];
  /** The Helm values that turn their libraries on. */
  readonly values: readonly string[];
}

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

/** Of several `objects` with one name, the last counts. Undefined if they cannot be rendered. */
export async function findUnreadGuards(
  loaded: Loaded,
  objects: readonly KubeObject[],
): Promise<UnreadGuards | undefined> {
  const candidates = listCandidates(objects, loaded);
  if (candidates.length === 0) return { objects: [], values: [] };
  const all = await renderEvents(loaded, selectAffected(objects, candidates));
  if (all === undefined) return undefined;
  const events = all.filter(({ reason, severity }) => reason === "AnnotationLibraryDisabled" && severity === "error");
  const needed = readCatalog().filter(({ name }) => events.some(({ message }) => message.includes(`library ${name}`)));
  return {
    objects: listObjects(events),
    values: needed.map(({ valuesKey }) => `controller.templateLibraries.${valuesKey}.enabled=true`),
  };
}
