/** The declaration of a command. Parsing, help, shell completion and the reference page all derive from it. */

export interface Flag {
  readonly help: string;
  /** Placeholder in the help text, such as `path`. A flag without one is a boolean switch. */
  readonly value?: string;
  /** Makes the value optional. This value is used if the flag is given without one. */
  readonly preset?: string;
  readonly short?: string;
  /** Precedence: flag, environment variable, default. */
  readonly env?: string;
  readonly default?: string;
  readonly required?: true;
  readonly multiple?: true;
  readonly choices?: readonly string[];
  /** Converts the value, or throws a UsageError. `name` is the flag or variable that supplied it. */
  readonly parse?: (name: string, text: string) => unknown;
}

export type Flags = Readonly<Record<string, Flag>>;

type Parsed<F> = F extends { parse: (name: string, text: string) => infer T }
  ? T
  : F extends { choices: readonly (infer C)[] }
    ? C
    : string;

type FlagValue<F> = F extends { value: string }
  ? F extends { multiple: true }
    ? readonly Parsed<F>[]
    : F extends { default: string } | { required: true }
      ? Parsed<F>
      : Parsed<F> | undefined
  : boolean;

export type FlagValues<F extends Flags> = { readonly [Name in keyof F]: FlagValue<F[Name]> };

export interface Command<F extends Flags = Flags> {
  readonly description: string;
  /** `name` is `<required>`, `[optional]` or `[variadic...]`. */
  readonly args?: readonly { readonly name: string; readonly help: string; readonly choices?: readonly string[] }[];
  readonly flags: F;
  /** Treats everything after the first argument as arguments, flags included. */
  readonly passThrough?: true;
  /** Printed below the flags: examples and exit codes. */
  readonly epilog?: string;
  /** Exit code for errors other than usage errors. Default: 1. */
  readonly errorExitCode?: number;
  /** Returns the exit code. `table` holds this command and its siblings. */
  run(flags: FlagValues<F>, args: readonly string[], table: CommandTable): number | Promise<number>;
}

/** Infers the types of the parsed flags from their declarations. */
export function defineCommand<const F extends Flags>(command: Command<F>): Command {
  return command;
}

/** A lazily loaded command, or a group of commands. */
export type CommandEntry = {
  readonly summary: string;
  /** The heading that lists it in the help. */
  readonly heading?: string;
} & ({ readonly load: () => Promise<{ readonly command: Command }> } | { readonly commands: CommandTable });

export type CommandTable = { readonly [name: string]: CommandEntry };
