/**
 * Supplies the template function `previousMapValue` from this replica's last render. The first render of a process or
 * a term also consults the published map, which is read only if a template asks for a key that this replica lacks.
 */
import { KubeError, PublishError } from "../../common/errors.ts";
import { baseName, joinBlocks } from "../../plan/index.ts";
import type { PlanFile, RenderPlan } from "../../plan/types.ts";
import { readPublishedMap } from "../../publish/index.ts";
import { indexMap, type PreviousMaps } from "../../render/index.ts";
import type { Term } from "../leader/term.ts";
import type { PublicationPorts } from "./deployed-state.ts";

type Entries = ReadonlyMap<string, string>;

const entriesOf = (file: PlanFile | undefined): Entries =>
  indexMap(Buffer.from(joinBlocks(file?.blocks ?? [])).toString());

export class PreviousMapSource {
  readonly #ports: PublicationPorts;
  readonly #term: Pick<Term, "epoch">;
  /** By name. It saves searching for a map in each render, and parsing an unchanged one. */
  readonly #parsed = new Map<string, { readonly file: PlanFile; readonly entries: Entries }>();
  #files: RenderPlan["files"] | undefined;
  #current: { readonly epoch: number; readonly maps: PreviousMaps } | undefined;

  constructor(ports: PublicationPorts, term: Pick<Term, "epoch">) {
    this.#ports = ports;
    this.#term = term;
  }

  get(): PreviousMaps {
    const { epoch } = this.#term;
    if (this.#current?.epoch !== epoch) this.#current = { epoch, maps: this.#createView(this.#files, true) };
    return this.#current.maps;
  }

  /** `used` is what `get` returned when the render began. */
  noteRendered({ files }: RenderPlan, used: PreviousMaps): void {
    this.#files = files;
    if (this.#current?.maps === used) this.#current = { ...this.#current, maps: this.#createView(files, false) };
  }

  #createView(files: RenderPlan["files"] | undefined, needsPublished: boolean): PreviousMaps {
    const published = new Map<string, Entries>();
    return {
      value: (map, key) => {
        const own = files && this.#entriesIn(files, map)?.get(key);
        if (own !== undefined || !needsPublished) return own ?? "";
        return published.has(map) ? (published.get(map)!.get(key) ?? "") : undefined;
      },
      load: async (map, signal) => {
        if (!published.has(map)) published.set(map, entriesOf(await this.#read(map, files !== undefined, signal)));
      },
    };
  }

  #entriesIn(files: RenderPlan["files"], map: string): Entries | undefined {
    const known = this.#parsed.get(map);
    const file =
      (known && files.get(known.file.path)) ??
      [...files.values()].find(({ kind, path }) => kind === "map" && baseName(path) === map);
    if (file === undefined || file.secret) return undefined;
    if (file.digest !== known?.file.digest) this.#parsed.set(map, { file, entries: entriesOf(file) });
    return this.#parsed.get(map)!.entries;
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
