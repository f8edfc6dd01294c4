/**
 * Supplies the template function `previousMapValue` from this replica's last render. The first render of a process or
 * a term also consults the published maps that templates ask for.
 *
 * A standby can derive another value than the leader, because it may see two changes in one render. So a published
 * value wins, unless this replica has had that value and replaced it: then the publication is merely late.
 */
import { KubeError, PublishError } from "../../common/errors.ts";
import { baseName, joinBlocks } from "../../plan/index.ts";
import type { PlanFile, RenderPlan } from "../../plan/types.ts";
import { readPublishedMap } from "../../publish/index.ts";
import { indexMap, type PreviousMaps } from "../../render/index.ts";
import type { PublicationPorts } from "./deployed-state.ts";

type Entries = ReadonlyMap<string, string>;

interface ParsedMap {
  readonly file: PlanFile;
  readonly entries: Entries;
  /** The last values that each key had before its current one. */
  readonly replaced: ReadonlyMap<string, readonly string[]>;
}

const MAX_REPLACED_VALUES = 8;

const entriesOf = (file: PlanFile | undefined): Entries =>
  indexMap(Buffer.from(joinBlocks(file?.blocks ?? [])).toString());

function parseMap(file: PlanFile, before: ParsedMap | undefined): ParsedMap {
  const entries = entriesOf(file);
  const replaced = new Map([...(before?.replaced ?? [])].filter(([key]) => entries.has(key)));
  for (const [key, value] of before?.entries ?? [])
    if ((entries.get(key) ?? value) !== value)
      replaced.set(key, [...(replaced.get(key) ?? []), value].slice(-MAX_REPLACED_VALUES));
  return { file, entries, replaced };
}

export class PreviousMapSource {
  readonly #ports: PublicationPorts;
  /** By name. It saves searching for a map in each render, and parsing an unchanged one. */
  readonly #parsed = new Map<string, ParsedMap>();
  readonly #publishedNames = new Set<string>();
  #files: RenderPlan["files"] | undefined;
  #current = this.#createView(undefined, true);

  constructor(ports: PublicationPorts) {
    this.#ports = ports;
  }

  get(): PreviousMaps {
    return this.#current;
  }

  /** Makes the next render consult the published maps. The root machine calls this when a term begins. */
  consultPublished(): void {
    this.#current = this.#createView(this.#files, true);
  }

  /** Loads the published maps in use before a render. A pending value would make each of its readers run again. */
  async prepare(signal: AbortSignal): Promise<void> {
    const maps = this.get();
    for (const map of new Set([...this.#publishedNames, ...this.#parsed.keys()])) await maps.load(map, signal);
  }

  /** Whether the last render differs from this plan in a map that templates have read. */
  differsFrom(plan: RenderPlan | undefined): boolean {
    const isRead = (name: string): boolean => this.#publishedNames.has(name) || this.#parsed.has(name);
    return [...(this.#files?.values() ?? [])].some(
      ({ kind, path, digest }) => kind === "map" && isRead(baseName(path)) && plan?.files.get(path)?.digest !== digest,
    );
  }

  /** `used` is what `get` returned when the render began. */
  noteRendered({ files }: RenderPlan, used: PreviousMaps): void {
    this.#files = files;
    if (this.#current === used) this.#current = this.#createView(files, false);
  }

  #createView(files: RenderPlan["files"] | undefined, needsPublished: boolean): PreviousMaps {
    const published = new Map<string, Entries>();
    return {
      value: (map, key) => {
        const parsed = files && this.#find(files, map);
        const own = parsed?.entries.get(key) ?? "";
        if (!needsPublished) return own;
        if (!published.has(map)) return undefined;
        const value = published.get(map)!.get(key);
        return value === undefined || parsed?.replaced.get(key)?.includes(value) ? own : value;
      },
      load: async (map, signal) => {
        if (!needsPublished || published.has(map)) return;
        this.#publishedNames.add(map);
        published.set(map, entriesOf(await this.#read(map, files !== undefined, signal)));
      },
    };
  }

  #find(files: RenderPlan["files"], map: string): ParsedMap | undefined {
    const known = this.#parsed.get(map);
    const file =
      (known && files.get(known.file.path)) ??
      [...files.values()].find(({ kind, path }) => kind === "map" && baseName(path) === map);
    if (file === undefined || file.secret) return undefined;
    if (file.digest !== known?.file.digest) this.#parsed.set(map, parseMap(file, known));
    return this.#parsed.get(map);
  }

  /** Without a render of its own, a replica must not take a failed request for an empty map. */
  async #read(map: string, hasRendered: boolean, signal: AbortSignal): Promise<PlanFile | undefined> {
    const { kube, namespace, configName, log } = this.#ports;
    try {
      return await readPublishedMap(kube, { namespace, configName, map }, signal);
    } catch (error) {
      signal.throwIfAborted();
      // Only a new render can repair the publication, and a controller may run without the right to publish.
      const isPermanent = error instanceof PublishError || (error instanceof KubeError && error.status === 403);
      if (!isPermanent && !hasRendered) throw error;
      log.warn({ event: "render.deployed_state_unavailable", err: error }, "Failed to read a published map");
      return undefined;
    }
  }
}
