/**
 * Collects what one template run produces besides text: backends, files, Events, status patches and published values.
 */
import { intern } from "../../../common/intern.ts";
import { encodePart, type OverlayEntry } from "../../stores/index.ts";
import { LimitFault, TemplateFault } from "../../templating/index.ts";
import { blocksOf } from "../assembly/line-blocks.ts";
import type { Segment, Tokens } from "../assembly/segments.ts";
import { FileRecorder, type RegisteredFile } from "../globals/file-registry.ts";
import { HttpRequests } from "../globals/http-request.ts";
import type { PathResolver } from "../globals/path-resolver.ts";
import type { BackendDeclaration } from "../registry/backend-declaration.ts";
import { NOTHING_DECLARED, type PlanContext, PlanRecorder } from "../registry/plan-registry.ts";
import {
  compact,
  type NodeId,
  NONE,
  type OutputFile,
  type Publication,
  type RunResult,
  type SnippetUsage,
} from "../state/nodes.ts";
import type { StatusPatch, TemplateEvent } from "../types.ts";

/** Bounds the memory of a closed form, whose work budget grows with the values that it publishes. */
const MAX_PUBLISHED_VALUES = 1_000_000;

export class Recorder {
  readonly tokens: Tokens;
  readonly events: TemplateEvent[] = [];
  readonly statusPatches: StatusPatch[] = [];
  readonly derived: OverlayEntry[] = [];
  readonly uniques: Publication[] = [];
  readonly #publications: Publication[] = [];
  readonly #owner: NodeId;
  readonly #paths: PathResolver;
  readonly #context: PlanContext;
  // Created on first use: most runs are short and need few of them.
  #plan: PlanRecorder | undefined;
  #files: FileRecorder | undefined;
  #requests: HttpRequests | undefined;
  #callsByCell: Map<string, number> | undefined;
  #conditions: Map<BackendDeclaration, readonly string[]> | undefined;

  constructor(owner: NodeId, tokens: Tokens, paths: PathResolver, context: PlanContext) {
    this.tokens = tokens;
    this.#owner = owner;
    this.#paths = paths;
    this.#context = context;
  }

  get plan(): PlanRecorder {
    return (this.#plan ??= new PlanRecorder(this.tokens, this.#context));
  }

  get files(): FileRecorder {
    return (this.#files ??= new FileRecorder(this.#paths));
  }

  get requests(): HttpRequests {
    return (this.#requests ??= new HttpRequests());
  }

  get publishedValues(): number {
    return this.#publications.length;
  }

  /**
   * Publishes a value for other templates to read. `cell` identifies the key-value table and comes from `cellKey`.
   * Among values for one key, the smallest `rank` wins; "" means no rank. `value` must be frozen.
   */
  publish(cell: string, key: string, rank: string, value: unknown): Publication {
    if (this.publishedValues === MAX_PUBLISHED_VALUES) {
      throw new LimitFault(`the template publishes more than ${MAX_PUBLISHED_VALUES} values`);
    }
    const index = this.#callsByCell?.get(cell) ?? 0;
    (this.#callsByCell ??= new Map()).set(cell, index + 1);
    const owner = this.#owner;
    const order = [encodePart(rank), owner.order, "\0", index.toString(36).padStart(5, "0")].join("");
    const publication = {
      order: intern(order),
      owner,
      value: typeof value === "string" ? intern(value) : value,
      cell: intern(cell),
      key: intern([cell, key].join("")),
      ranked: rank !== "",
      index,
    };
    this.#publications.push(publication);
    return publication;
  }

  /**
   * Declares a backend that is used only while this run's published value is the one chosen for at least one of `keys`.
   * Other runs may publish the same keys.
   */
  conditionalBackend(record: unknown, text: string, keys: readonly string[]): string {
    const token = this.plan.backend(record, text);
    const [slot] = this.tokens.split(token);
    if (typeof slot === "object" && slot.kind === "backend") (this.#conditions ??= new Map()).set(slot.backend, keys);
    return token;
  }

  /** Builds the run's result. Throws TemplateFault if it misused `shared.Unique` or `BackendWhenAny`. */
  result(segments: readonly Segment[], usage?: SnippetUsage): RunResult {
    if (this.uniques.length > 0 && segments.length > 0) {
      throw new TemplateFault(
        "a snippet that calls shared.Unique must not write other text",
        "whitespace is text too: trim it with {%- -%} and {{- -}}",
      );
    }
    this.#checkConditions();
    return {
      segments,
      declared: this.#plan?.declared() ?? NOTHING_DECLARED,
      events: compact(this.events),
      files: this.#files === undefined ? NONE : [...this.#files.files().values()].map((file) => this.#output(file)),
      statusPatches: compact(this.statusPatches),
      publications: compact(this.#publications),
      derived: compact(this.derived),
      uniques: compact(this.uniques),
      conditions: this.#conditions,
      usage,
    };
  }

  #output(file: RegisteredFile): OutputFile {
    const segments = this.tokens.split(file.content);
    if (segments.some((segment) => typeof segment !== "string")) return { ...file, segments };
    // Only a snippet's file is cut into hashed blocks here. A whole-file template may register thousands of files in
    // each run, and comparing their texts is faster than hashing them.
    return this.#owner.kind === "instance" ? { ...file, content: "", blocks: blocksOf(file) } : file;
  }

  #checkConditions(): void {
    if (this.#conditions === undefined) return;
    const published = new Set(this.#publications.map(({ key }) => key));
    for (const [backend, keys] of this.#conditions) {
      const missing = keys.find((key) => !published.has(key))?.split("\0");
      if (missing !== undefined) {
        throw new TemplateFault(
          `backend ${backend.name} depends on key "${missing[2]}" of cell "${missing[1]}", which this snippet did not publish`,
          "call shared.Publish for every key that BackendWhenAny lists",
        );
      }
    }
  }
}
