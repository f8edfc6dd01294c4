/** What docs/guides/client-lists.md promises for a list that the route `NAME.test` names. */

export interface Source {
  readonly name: string;
  readonly isUrl: boolean;
  /** The clients that only this source may list. */
  readonly clients: readonly string[];
  /** Undefined while the URL fails, or the ConfigMap does not exist. */
  addresses?: readonly string[];
}

export class ModelList {
  static readonly SHARED_CLIENT = "203.0.113.1";
  readonly name: string;
  readonly pool: readonly Source[];
  action: string;
  sources: readonly Source[] = [];
  #answers = new Map<Source, readonly string[]>();
  /** The source that was last alone in the list, for as long as no other has joined or answered. */
  #onlySource: Source | undefined;
  #history: Record<string, number>[] = [];

  constructor(name: string, action: string) {
    this.name = name;
    this.action = action;
    this.pool = [true, true, true, false, false].map((isUrl, index) => ({
      name: `${name}-${index}`,
      isUrl,
      clients: [1, 2].map((last) => `192.0.${index}.${last}`),
    }));
  }

  /** The status of each `HOST CLIENT`. */
  get verdicts(): Record<string, number> {
    const listed = new Set([...this.#answers.values()].flat());
    const isCarrying = this.#answers.keys().some((source) => !this.sources.includes(source));
    const lacksConfigMap = !isCarrying && this.sources.some((source) => !source.isUrl && !this.hasAnswer(source));
    const judge = (client: string): number => {
      if (listed.has(client)) return this.action === "deny" ? 403 : 200;
      if (this.action === "deny") return lacksConfigMap ? 503 : 200;
      return this.#answers.size === 0 ? 503 : 403;
    };
    const clients = [ModelList.SHARED_CLIENT, ...this.pool.flatMap((source) => source.clients)];
    return Object.fromEntries(clients.map((client) => [`${this.name}.test ${client}`, judge(client)]));
  }

  /** The statuses of all states since `forgetEarlierVerdicts`. */
  get recentVerdicts(): Record<string, number[]> {
    return Object.fromEntries(Object.keys(this.verdicts).map((key) => [key, this.#history.map((each) => each[key])]));
  }

  forgetEarlierVerdicts(): void {
    this.#history = [this.verdicts];
  }

  hasAnswer(source: Source): boolean {
    return this.#answers.has(source);
  }

  isIgnored(source: Source): boolean {
    return source.addresses !== undefined && this.#answers.get(source)?.length !== source.addresses.length;
  }

  /** The configuration applies with its ConfigMaps, and then the new URLs answer. */
  define(sources: readonly Source[], action: string): void {
    if (action !== this.action) {
      this.#answers.clear();
      // The route is closed until HAProxy has loaded the new list.
      this.#history.push(Object.fromEntries(Object.keys(this.verdicts).map((key) => [key, 503])));
    }
    if (this.sources.length === 1 && this.hasAnswer(this.sources[0])) this.#onlySource = this.sources[0];
    if (sources.includes(this.#onlySource)) this.#onlySource = undefined;
    for (const source of this.#answers.keys()) {
      if (!sources.includes(source) && source !== this.#onlySource) this.#answers.delete(source);
    }
    const silent = sources.filter((source) => source.isUrl && !this.sources.includes(source));
    this.sources = sources;
    this.action = action;
    this.update(silent);
    this.update();
  }

  /** Takes what the sources say now. */
  update(silent: readonly Source[] = []): void {
    const { true: empty = [], false: others = [] } = Object.groupBy(
      this.sources.filter((source) => !silent.includes(source)),
      ({ isUrl, addresses }) => String(isUrl && addresses?.length === 0),
    );
    for (const source of others) {
      if (source.addresses !== undefined) this.#answers.set(source, source.addresses);
      else if (!source.isUrl) this.#answers.delete(source);
    }
    if (this.action === "deny" || others.some((source) => this.#answers.get(source)?.length > 0)) {
      for (const source of empty) this.#answers.set(source, []);
    }
    if (this.sources.some((source) => this.hasAnswer(source))) {
      this.#answers.delete(this.#onlySource);
      this.#onlySource = undefined;
    }
    this.#history.push(this.verdicts);
  }
}
