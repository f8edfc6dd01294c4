/**
 * Reports the warnings that renders raise on single objects as faults and Events. Only the warnings that changed since
 * the last render are processed.
 */
import type { EventSubject } from "../../adapters/kube/index.ts";
import type { EffectTable, TemplateEvent } from "../../engine/render/types.ts";
import type { KubeObject } from "../../engine/stores/types.ts";
import type { FaultScope } from "./fault-scope.ts";

const describe = ({ kind, namespace, name }: Pick<EventSubject, "kind" | "namespace" | "name">): string =>
  `${kind} ${namespace}/${name}`;

export class ObjectWarnings {
  readonly #faults: FaultScope["faults"];
  readonly #queue: FaultScope["events"];
  #table: EffectTable<TemplateEvent> | undefined;
  /** The warnings that templates raised with `recordEvent` in the latest render, by object. */
  readonly #byObject = new Map<string, Map<string, TemplateEvent>>();
  readonly #unreported = new Set<string>();

  constructor(faults: FaultScope["faults"], queue: FaultScope["events"]) {
    this.#faults = faults;
    this.#queue = queue;
  }

  get size(): number {
    return this.#table?.size ?? 0;
  }

  /**
   * Reports the latest render's warnings, and resolves those that it no longer has. The warnings of `early` objects,
   * which were rendered ahead of the objects that they name, wait for the next render.
   */
  setEvents(table: EffectTable<TemplateEvent>, early: readonly KubeObject[] = []): void {
    const changes = Map.groupBy(table.changesSince(this.#table), ({ before, after }) =>
      describe((after ?? before)!.object),
    );
    this.#table = table;
    for (const [object, changed] of changes) {
      const events = this.#byObject.get(object) ?? new Map<string, TemplateEvent>();
      for (const { key, after } of changed) {
        if (after === undefined) events.delete(key);
        else events.set(key, after);
      }
      if (events.size === 0) this.#byObject.delete(object);
      else this.#byObject.set(object, events);
      this.#unreported.add(object);
    }
    const deferred = new Set(
      early.map(({ kind, metadata: { namespace = "", name } }) => describe({ kind, namespace, name })),
    );
    for (const object of this.#unreported.difference(deferred)) {
      this.#unreported.delete(object);
      const warnings = [...(this.#byObject.get(object)?.values() ?? [])];
      this.#faults.state(
        `object:${object}`,
        warnings.map(({ reason, message }) => ({ object, reason, message })),
      );
      this.#queue.state(`object:${object}`, warnings);
    }
  }
}
