/** The errors that a running template throws. The engine adds the template location later. */

/**
 * An error that a function or method written in TypeScript reports to the template's author. `v, err := f()` catches it
 * as a value; otherwise it ends the run.
 */
export class TemplateFault extends Error {
  readonly hint: string | undefined;

  constructor(message: string, hint?: string) {
    // The template location is derived from the stack trace, which must be deep enough to reach the emitted code.
    const limit = Error.stackTraceLimit;
    Error.stackTraceLimit = 60;
    super(message);
    Error.stackTraceLimit = limit;
    this.name = "TemplateFault";
    this.hint = hint;
  }
}

/** Thrown by fail(). `v, err := f()` does not catch it, even if it comes from a callback of f. */
export class FailFault extends TemplateFault {}

/** The run exceeded a limit. Templates cannot catch it. */
export class LimitFault extends Error {
  constructor(message: string) {
    const limit = Error.stackTraceLimit;
    Error.stackTraceLimit = 60;
    super(message);
    Error.stackTraceLimit = limit;
    this.name = "LimitFault";
  }
}

/** The run took much of the heap. It may fit once the process needs less for other work. */
export class MemoryFault extends LimitFault {}
