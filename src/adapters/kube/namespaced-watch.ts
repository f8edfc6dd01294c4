/** Joins the list+watch streams of several namespaces, so that a consumer can treat them as one. */
import { defer, merge, mergeMap, type Observable, startWith } from "rxjs";
import type { KubeObject } from "../../engine/stores/types.ts";
import type { WatchSignal } from "./types.ts";

interface NamespaceState {
  /** The identity of each known object, by name. */
  known: Map<string, KubeObject>;
  /** The identities seen in the list in progress. */
  listed: Map<string, KubeObject>;
  isSynced: boolean;
  fault: WatchSignal | undefined;
}

function identityOf({ apiVersion, kind, metadata: { name, namespace = "" } }: KubeObject): KubeObject {
  return { apiVersion, kind, metadata: { name, namespace } };
}

/**
 * The joined stream reports one initial list, which ends when every namespace has been listed. A later relist of one
 * namespace is reported as single changes, and a fault stays in effect until its namespace recovers.
 */
export function watchNamespaces(
  namespaces: readonly string[],
  watch: (namespace: string) => Observable<WatchSignal>,
): Observable<WatchSignal> {
  return defer(() => {
    const states = namespaces.map((): NamespaceState => ({
      known: new Map(),
      listed: new Map(),
      isSynced: false,
      fault: undefined,
    }));
    /** The objects of the first list, by namespace and name. Undefined once it has been emitted. */
    let initial: Map<string, KubeObject> | undefined = new Map();

    function change(type: "ADDED" | "MODIFIED" | "DELETED", object: KubeObject): WatchSignal[] {
      if (initial === undefined) return [{ type, object }];
      const id = `${object.metadata.namespace}/${object.metadata.name}`;
      if (type === "DELETED") initial.delete(id);
      else initial.set(id, object);
      return [];
    }

    function translate(state: NamespaceState, signal: WatchSignal): WatchSignal[] {
      switch (signal.type) {
        case "RELIST":
          state.listed = new Map();
          return [];
        case "PAGE":
          return signal.objects.flatMap((object) => {
            state.listed.set(object.metadata.name, identityOf(object));
            state.known.set(object.metadata.name, identityOf(object));
            return change("MODIFIED", object);
          });
        case "SYNCED": {
          const gone = [...state.known].flatMap(([name, object]) =>
            state.listed.has(name) ? [] : change("DELETED", object),
          );
          Object.assign(state, { known: state.listed, isSynced: true });
          if (initial === undefined) return [...gone, { type: "BOOKMARK", resourceVersion: signal.resourceVersion }];
          if (!states.every(({ isSynced }) => isSynced)) return [];
          const objects = [...initial.values()];
          initial = undefined;
          return [{ type: "PAGE", objects }, signal];
        }
        case "FAULT":
        case "BOOKMARK":
          return [signal];
        default:
          if (signal.type === "DELETED") state.known.delete(signal.object.metadata.name);
          else state.known.set(signal.object.metadata.name, identityOf(signal.object));
          return change(signal.type, signal.object);
      }
    }

    function receive(state: NamespaceState, signal: WatchSignal): WatchSignal[] {
      if (signal.type !== "RELIST") state.fault = signal.type === "FAULT" ? signal : undefined;
      const signals = translate(state, signal);
      // Consumers treat any other signal as a recovery, so repeat another namespace's unresolved fault.
      const otherFault = states.find((other) => other !== state && other.fault !== undefined)?.fault;
      if (otherFault === undefined || signal.type === "FAULT") return signals;
      const changes = signals.filter(({ type }) => type !== "BOOKMARK");
      return changes.length === 0 ? [] : [...changes, otherFault];
    }

    const streams = namespaces.map((namespace, index) =>
      watch(namespace).pipe(mergeMap((signal) => receive(states[index]!, signal))),
    );
    return merge(...streams).pipe(startWith<WatchSignal>({ type: "RELIST", reason: "start" }));
  });
}
