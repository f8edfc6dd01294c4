/** A mistake in a test's definition. It fails that test only. */
export class DefinitionError extends Error {
  /** The field, relative to the test. */
  readonly path: readonly (string | number)[];

  constructor(message: string, ...path: (string | number)[]) {
    super(message);
    this.path = path;
  }
}
