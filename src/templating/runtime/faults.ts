/** What goes wrong while a template runs, before it has a position. */

/**
 * An error that a function or a host method raises on purpose; its message is for the template's author. In the form
 * `v, err := f()` the template gets it as a value, everywhere else it ends the run.
 */
export class TemplateFault extends Error {
  readonly hint: string | undefined;

  constructor(message: string, hint?: string) {
    // The place is found from the stack, so it must reach down to the emitted code.
    const limit = Error.stackTraceLimit;
    Error.stackTraceLimit = 60;
    super(message);
    Error.stackTraceLimit = limit;
    this.name = "TemplateFault";
    this.hint = hint;
  }
}

/** What fail() raises: `v, err := f()` does not catch it, even when a callback of f calls it. */
export class FailFault extends TemplateFault {}

/** A bound of the run was reached; no template can catch it. */
export class LimitFault extends Error {
  constructor(message: string) {
    const limit = Error.stackTraceLimit;
    Error.stackTraceLimit = 60;
    super(message);
    Error.stackTraceLimit = limit;
    this.name = "LimitFault";
  }
}
