/** Tracks the controller's unresolved problems (faults) and the objects that they concern. */

export interface Fault {
  /** `Kind namespace/name`, or the component's name. */
  readonly object: string;
  /** One CamelCase word. */
  readonly reason: string;
  readonly message: string;
}

export interface ActiveFault extends Fault {
  /** When this object's uninterrupted fault with this reason began, in RFC 3339. */
  readonly since: string;
}

/**
 * Each source, such as a watch or a pod, reports all its faults at once. A fault that it no longer reports is resolved.
 */
export class FaultRegistry {
  readonly #now: () => Date;
  readonly #bySource = new Map<string, readonly ActiveFault[]>();
  readonly #onChange: (fault: ActiveFault, state: "began" | "ended", source: string) => void;
  #revision = 0;

  constructor(now: () => Date, onChange: (fault: ActiveFault, state: "began" | "ended", source: string) => void) {
    this.#now = now;
    this.#onChange = onChange;
  }

  state(source: string, faults: readonly Fault[]): void {
    const before = this.#bySource.get(source) ?? [];
    if (faults.length === 0 && before.length === 0) return;
    this.#revision += 1;
    const since = this.#now().toISOString();
    const keyOf = ({ object, reason }: Fault): string => `${object}\u0000${reason}`;
    const sinceOf = new Map(before.toReversed().map((old) => [keyOf(old), old.since]));
    const after = faults.map((fault) => ({ ...fault, since: sinceOf.get(keyOf(fault)) ?? since }));
    if (after.length === 0) this.#bySource.delete(source);
    else this.#bySource.set(source, after);
    const alreadyReported = new Set(before.map((old) => `${keyOf(old)}\u0000${old.message}`));
    for (const fault of after) {
      if (!alreadyReported.has(`${keyOf(fault)}\u0000${fault.message}`)) this.#onChange(fault, "began", source);
    }
    const activeKeys = new Set(after.map(keyOf));
    for (const old of before) if (!activeKeys.has(keyOf(old))) this.#onChange(old, "ended", source);
  }

  /** Grows whenever the faults may have changed. */
  get revision(): number {
    return this.#revision;
  }

  /** In no particular order. */
  select(isWanted: (fault: Fault, source: string) => boolean): ActiveFault[] {
    return [...this.#bySource].flatMap(([source, faults]) => faults.filter((fault) => isWanted(fault, source)));
  }

  /** The number of active faults of one source. */
  count(source: string): number {
    return this.#bySource.get(source)?.length ?? 0;
  }

  /** Oldest first. */
  list(): readonly ActiveFault[] {
    return [...this.#bySource.values()].flat().sort((a, b) => {
      if (a.since < b.since) return -1;
      return a.since > b.since ? 1 : 0;
    });
  }
}
