/** Public shapes of the template engine (template language: docs/reference/template-language.md). */

import type { Profile } from "./profile.ts";
import type { Provenance } from "./provenance.ts";
import type { SourceLocation } from "./syntax/problems.ts";
import type { TemplateProblem } from "../common/template-source.ts";

export type { TemplateProblem, TemplateSource } from "../common/template-source.ts";

/** What one entry point may see. `root` = haproxy.cfg, maps, files …; `component` = an incremental snippet. */
export type EntryKind = "root" | "component";

export interface EntryPoint {
  readonly template: string;
  readonly kind: EntryKind;
}

/** Where a run's output goes. Text arrives in order; a mount stands for the whole output of an incremental snippet. */
export interface Sink {
  text(chunk: string): void;
  mount(snippet: string): void;
}

/** What a suspended run asks of its driver. */
export type Suspension = { readonly kind: "slice" };

export interface RunEnvironment {
  /** Values of the declared globals, by name. Host objects are made with `hostObject`. */
  readonly globals: Readonly<Record<string, unknown>>;
  readonly sink: Sink;
  /** Bounds of one run; defaults in runtime/limits.ts. */
  readonly limits?: { readonly fuel?: number; readonly outputBytes?: number; readonly depth?: number };
  /** True once the current slice is used up; asked about every 64 ticks. */
  readonly due: () => boolean;
  /** Text of all instances of an incremental snippet, for where a root needs it as a string (macro, expression). */
  readonly renderIncremental?: (snippet: string) => string;
  /** Measures the run's templates. */
  readonly profile?: Profile;
  /** Marks what the run writes, where the set was compiled for it. */
  readonly provenance?: Provenance;
  /**
   * The instant of the render, in milliseconds, for now() and certificate_info's `expired`. Without it nothing is expired and
   * now() fails: output that is cached must not depend on the clock.
   */
  readonly now?: number;
  /**
   * The instant of the render where `now` is not given, in milliseconds: for transitionTime, whose answer is kept with the
   * output. Default 0.
   */
  readonly instant?: number;
  /** Called when the output is valid only until the clock reaches the next multiple of `ms`. */
  readonly onTimeBucket?: (ms: number) => void;
  /** Random bytes for randBytes; default those of the system. */
  readonly random?: (n: number) => Uint8Array;
}

/** A template run: it yields when its time slice is used up. Throws TemplateError. */
export type TemplateRun = Generator<Suspension, void, unknown>;

export interface CompiledSet {
  /** All problems found in everything the entry points reach; empty = usable. */
  readonly problems: readonly TemplateProblem[];
  /** Constructs that compile here but are invalid in Scriggo and are probably mistakes. */
  readonly warnings: readonly TemplateProblem[];
  /** Starts one entry point. Throws when it was not compiled or has problems. */
  start(template: string, environment: RunEnvironment): TemplateRun;
  /** What was made of each unit: JavaScript, for people who want to see it. Keys name the kind and the template. */
  emitted(): readonly { readonly key: string; readonly text: string }[];
  /** Places of all pieces of output, where the set was compiled with `provenance`: what a Provenance is made of. */
  readonly pieces: readonly SourceLocation[];
  /** Names of incremental snippets that the entry point can mount, in order of first use. */
  mounts(template: string): readonly string[];
}
