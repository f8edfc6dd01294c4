/**
 * Supplies the template function `previousMapValue` from this replica's last render. The first render of a process or
 * a term also consults the published maps that templates ask for.
 *
 * A standby can derive another value than the leader, because it may see two changes in one render. So a published
 * value wins, unless this replica has had that value and replaced it: then the publication is merely late.
 */
import { indexMap } from "../../common/map-file.ts";
import { KubeError, PublishError } from "../../common/errors.ts";
import { baseName, joinBlocks } from "../../engine/plan/index.ts";
import type { PlanFile, RenderPlan } from "../../engine/plan/types.ts";
import { readPublishedMap } from "../../adapters/publish/index.ts";
import type { MapKey, PreviousMaps } from "../../engine/render/index.ts";
import type { PublicationPorts } from "./deployed-state.ts";
import { ParsedMap } from "./parsed-map.ts";

type Entries = ReadonlyMap<string, string>;
type Files = RenderPlan["files"];

const entriesOf = (file: PlanFile | undefined): Entries =>
  indexMap(Buffer.from(joinBlocks(file?.blocks ?? [])).toString());

export class PreviousMapSource {
  readonly #ports: PublicationPorts;
  /** By name. It saves searching for a map in each render, and parsing an unchanged one. */
  readonly #parsed = new Map<string, ParsedMap>();
  readonly #publishedNames = new Set<string>();
  /** The files behind each view that consults no published map. */
  readonly #filesOf = new WeakMap<PreviousMaps, Files>();
  #files: Files | undefined;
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

  #createView(files: Files | undefined, needsPublished: boolean): PreviousMaps {
    const published = new Map<string, Entries>();
    const view: PreviousMaps = {
      value: (map, key) => {
        const parsed = files && this.#parse(files, map);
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
      changesSince: (earlier) => {
        const before = this.#filesOf.get(earlier);
        const after = this.#filesOf.get(view);
        return before && after && this.#listChanges(before, after);
      },
    };
    if (files !== undefined && !needsPublished) this.#filesOf.set(view, files);
    return view;
  }

  #findFile(files: Files, map: string): PlanFile | undefined {
    const known = this.#parsed.get(map)?.file;
    const file =
      (known && files.get(known.path)) ??
      [...files.values()].find(({ kind, path }) => kind === "map" && baseName(path) === map);
    return file?.secret ? undefined : file;
  }

  #parse(files: Files, map: string): ParsedMap {
    const parsed = this.#parsed.get(map) ?? new ParsedMap();
    parsed.update(this.#findFile(files, map));
    this.#parsed.set(map, parsed);
    return parsed;
  }

  #listChanges(before: Files, after: Files): MapKey[] | undefined {
    const changes: MapKey[] = [];
    for (const map of this.#parsed.keys()) {
      const from = this.#findFile(before, map)?.digest;
      const { file, lastChange } = this.#parse(after, map);
      if (from === file?.digest) continue;
      if (lastChange === undefined || lastChange.from !== from) return undefined;
      for (const key of lastChange.keys) changes.push([map, key]);
    }
    return changes;
  }

  /** Without a render of its own, a replica must not take a failed request for an empty map. */
  async #read(map: string, hasRendered: boolean, signal: AbortSignal): Promise<PlanFile | undefined> {
    const { kube, namespace, configName, log } = this.#ports;
    try {
      return await readPublishedMap(kube, { namespace, configName, map }, signal);
    } catch (error) {
      signal.throwIfAborted();
      // Go on after these errors: only a new render can repair the publication, and a controller may run without the
      // right to publish.
      const isPermanent = error instanceof PublishError || (error instanceof KubeError && error.status === 403);
      if (!isPermanent && !hasRendered) throw error;
      log.warn({ event: "render.deployed_state_unavailable", err: error }, "Failed to read a published map");
      return undefined;
    }
  }
}
