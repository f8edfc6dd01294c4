/**
 * The public types of the template engine. docs/reference/template-language.md describes the language.
 *
 * An incremental snippet is a template that runs once per watched object; each such run is cached as an instance. A
 * host object, such as `resources`, is one that the program using this engine passes to templates. Provenance is the
 * optional record of which template line wrote each piece of output.
 */

import type { Profile } from "./profile.ts";
import type { Provenance } from "./provenance.ts";
import type { SourceLocation } from "./syntax/problems.ts";
import type { TemplateProblem } from "../../common/template-source.ts";

export type { TemplateProblem, TemplateSource } from "../../common/template-source.ts";

/**
 * Selects an entry point's globals: `root` for haproxy.cfg, maps and other files, `component` for an incremental
 * snippet.
 */
export type EntryKind = "root" | "component";

export interface EntryPoint {
  readonly template: string;
  readonly kind: EntryKind;
}

/** Receives a run's output in order. `mount` marks where the output of an incremental snippet is inserted. */
export interface Sink {
  text(chunk: string): void;
  mount(snippet: string): void;
}

/** The value that a run yields when its time slice is over. */
export type Suspension = { readonly kind: "slice" };

/** The placeholders in a root template's strings, which stand for text that the host fills in after the run. */
export interface Placeholders {
  /** Whether the run may have received one. */
  exist(): boolean;
  /** Replaces each with its text, on which the run then depends. */
  resolve(text: string): string;
  /** Whether the text consists only of placeholders. */
  mayBeEmpty(text: string): boolean;
}

export interface RunEnvironment {
  /** Values of the declared globals, by name. Host objects are made with `hostObject`. */
  readonly globals: Readonly<Record<string, unknown>>;
  /** Further globals, which many runs share. */
  readonly sharedGlobals?: Readonly<Record<string, unknown>>;
  readonly sink: Sink;
  /** The limits of one run. The defaults are in runtime/limits.ts. */
  readonly limits?: {
    readonly fuel?: number;
    /** The total that the run may use beyond `fuel` by now. It is called whenever the fuel has run out. */
    readonly extraFuel?: () => number;
    readonly outputBytes?: number;
    readonly depth?: number;
  };
  /** Returns true when the time slice is over. It is called about every 256 loop iterations. */
  readonly due: () => boolean;
  /** Returns the output of all instances of an incremental snippet, when a root template uses it as a string. */
  readonly renderIncremental?: (snippet: string) => string;
  readonly placeholders?: Placeholders | undefined;
  /** Measures the run's templates. */
  readonly profile?: Profile;
  /** Records the origin of the run's output. The templates must be compiled with `provenance`. */
  readonly provenance?: Provenance;
  /**
   * The render time in milliseconds, for now() and certificate_info's `expired`. Omit it if the output is cached: now()
   * then fails, and no certificate counts as expired.
   */
  readonly now?: number;
  /** The render time in milliseconds for transitionTime, whose result may be cached. Defaults to `now`, or else 0. */
  readonly instant?: number;
  /** Called when the output is valid only until the clock reaches the next multiple of `ms`. */
  readonly onTimeBucket?: (ms: number) => void;
  /** The source of randBytes. Defaults to node:crypto. */
  readonly random?: (n: number) => Uint8Array;
}

/** A template run: it yields when its time slice is used up. Throws TemplateError. */
export type TemplateRun = Generator<Suspension, void, unknown>;

export interface CompiledSet {
  /** The errors in all templates that the entry points reach. The set can run only if there are none. */
  readonly problems: readonly TemplateProblem[];
  /** Probable mistakes that compile here, although Scriggo, the Go engine for this language, rejects them. */
  readonly warnings: readonly TemplateProblem[];
  /** Starts one entry point. Throws when it was not compiled or has problems. */
  start(template: string, environment: RunEnvironment): TemplateRun;
  /**
   * Runs one entry point without suspending, which is faster than `start`. Returns false if a long run is still going
   * when its time slice is over. Discard its output and effects then, and use `start`.
   */
  tryRun(template: string, environment: Omit<RunEnvironment, "profile">): boolean;
  /** The JavaScript emitted for each template, for inspection. A key contains the entry kind and the template name. */
  emitted(): readonly { readonly key: string; readonly text: string }[];
  /** The location of each piece of output, for the Provenance constructor. Empty unless compiled with `provenance`. */
  readonly pieces: readonly SourceLocation[];
  /** The incremental snippets that the entry point can render, in order of first use. */
  mounts(template: string): readonly string[];
}
