/** Builds the commander program from the command table and maps its outcome to an exit code. */
import { Argument, CommanderError, Option, Command as Program } from "commander";
import { UnknownCommandError, UsageError } from "../../common/errors.ts";
import { reportError } from "../output/errors.ts";
import type { Command, CommandTable, Flag, Flags, FlagValues } from "./command.ts";

const USAGE_EXIT_CODE = 2;
const EXAMPLES = `
Examples:
  haptic dev --manifests my-cluster/          Serve a folder of manifests on this machine
  haptic migrate-check --class nginx          Check a cluster's Ingresses before a migration
  haptic diff --requests old.yaml new.yaml    Compare how two versions answer requests

Run \`haptic COMMAND --help\` for the flags of a command.`;

/** A parsed command line. */
export interface CommandLine {
  /** Such as `["config", "view"]`. */
  readonly names: readonly string[];
  readonly command: Command;
  /** Holds the command and its siblings. */
  readonly table: CommandTable;
  readonly flags: Readonly<Record<string, unknown>>;
  /** The unparsed values of the flags that the user set, also through the environment. */
  readonly given: ReadonlyMap<string, readonly string[]>;
  readonly args: readonly string[];
}

/** For example `haptic config view`. */
export function commandPath(program: Program): string {
  return program.parent === null ? program.name() : `${commandPath(program.parent)} ${program.name()}`;
}

function createOption(name: string, flag: Flag): Option {
  const short = flag.short === undefined ? "" : `-${flag.short}, `;
  const placeholder = flag.preset === undefined ? ` <${flag.value}>` : ` [${flag.value}]`;
  const value = flag.value === undefined ? "" : placeholder;
  const option = new Option(`${short}--${name}${value}`, flag.multiple ? `${flag.help}; repeatable` : flag.help);
  // --no-x is a switch of its own, not the negation of --x.
  option.negate = false;
  if (flag.choices !== undefined) option.choices(flag.choices);
  if (flag.default !== undefined) option.default(flag.default, flag.default);
  if (flag.preset !== undefined) option.preset(flag.preset);
  if (flag.env !== undefined) option.env(flag.env);
  if (flag.required) option.makeOptionMandatory();
  if (flag.multiple) {
    const check = option.parseArg;
    option.argParser((text, previous: string[] | undefined) => [...(previous ?? []), check?.(text, "") ?? text]);
  }
  return option;
}

function readFlag(program: Program, option: Option, flag: Flag): unknown {
  const key = option.attributeName();
  const value = program.getOptionValue(key) as string | string[] | true | undefined;
  if (flag.value === undefined) return value === true;
  const source = program.getOptionValueSource(key);
  const parse = (text: string): unknown => {
    const name = source === "env" ? flag.env! : option.long!;
    if (source === "cli" && program.options.some(({ long }) => long === text)) {
      throw new UsageError(`${name} requires a value, but is followed by ${text}`);
    }
    return flag.parse === undefined ? text : flag.parse(name, text);
  };
  if (flag.multiple) return ((value ?? []) as string[]).filter((text) => source !== "env" || text !== "").map(parse);
  return value === undefined ? undefined : parse(value as string);
}

function configure(program: Program, command: Command, table: CommandTable, onParsed: BuildOptions["onParsed"]): void {
  program.description(command.description).passThroughOptions(command.passThrough === true);
  for (const { name, help, choices } of command.args ?? []) {
    const argument = new Argument(name, help);
    program.addArgument(choices === undefined ? argument : argument.choices(choices));
  }
  const options = Object.entries(command.flags).map(([name, flag]) => ({
    name,
    flag,
    option: createOption(name, flag),
  }));
  for (const { option } of options) program.addOption(option);
  if (command.epilog !== undefined) program.addHelpText("after", `\n${command.epilog}`);
  program.action(() => {
    const flags = Object.fromEntries(options.map(({ name, flag, option }) => [name, readFlag(program, option, flag)]));
    const given = new Map<string, string[]>();
    for (const { name, option } of options) {
      const key = option.attributeName();
      if ((program.getOptionValueSource(key) ?? "default") !== "default") {
        given.set(name, [program.getOptionValue(key)].flat().map(String));
      }
    }
    onParsed?.({ names: commandPath(program).split(" ").slice(1), command, flags, given, args: program.args, table });
  });
}

async function runCommand({ command, flags, given, args, table }: CommandLine): Promise<number> {
  try {
    const readsStdin = command.passThrough !== true && [...given.values(), args].flat().includes("-");
    if (readsStdin) await (await import("../../engine/manifest/index.ts")).loadStdin();
    return await command.run(flags as FlagValues<Flags>, args, table);
  } catch (error) {
    if (error instanceof UsageError || error instanceof UnknownCommandError || error instanceof CommanderError) {
      throw error;
    }
    reportError(error, "output" in flags && (flags["output"] === "json" || flags["json"] === true));
    return command.errorExitCode ?? 1;
  }
}

function throwAsUsageError(program: Program): Program {
  return program.exitOverride((error) => {
    if (error.code.startsWith("commander.help")) throw error;
    const message = error.message.replace(/^error: /, "").replace("\n", " ");
    const hint = `Run \`${commandPath(program)} --help\` for usage.`;
    throw error.code === "commander.unknownCommand"
      ? new UnknownCommandError(message, hint)
      : new UsageError(message, hint);
  });
}

interface BuildOptions {
  /** Load only the command that these arguments select. Default: load all. */
  readonly argv?: readonly string[] | undefined;
  readonly onParsed?: ((line: CommandLine) => void) | undefined;
}

async function addCommands(parent: Program, table: CommandTable, { argv, onParsed }: BuildOptions): Promise<void> {
  const selected = argv?.[0] === "help" ? argv.slice(1) : argv;
  for (const [name, entry] of Object.entries(table)) {
    if (entry.heading !== undefined) parent.commandsGroup(entry.heading);
    const program = throwAsUsageError(parent.command(name).summary(entry.summary));
    if (selected !== undefined && selected[0] !== name) continue;
    if ("load" in entry) configure(program, (await entry.load()).command, table, onParsed);
    else await addCommands(program.description(entry.summary), entry.commands, { argv: selected?.slice(1), onParsed });
  }
  // Added last, so that the help lists it under the last heading.
  parent.helpCommand("help [command]", "Show help for a command");
}

export async function buildProgram(table: CommandTable, options: BuildOptions = {}): Promise<Program> {
  const program = throwAsUsageError(new Program("haptic"))
    .description("Template-driven HAProxy ingress and gateway controller for Kubernetes")
    .addHelpText("after", EXAMPLES)
    .enablePositionalOptions()
    .helpOption("-h, --help", "Show help")
    .configureHelp({ subcommandTerm: (command) => command.name(), ...(!process.stdout.isTTY && { helpWidth: 120 }) })
    .configureOutput({ outputError: () => undefined });
  await addCommands(program, table, options);
  return program;
}

/** Expands the shorthands for `version` and `help`. */
function normalize(table: CommandTable, [first = "help", ...rest]: readonly string[]): readonly string[] {
  if (first === "--version" || first === "-v") return ["version", ...rest];
  if (!["help", "--help", "-h"].includes(first)) return [first, ...rest];
  if (rest[0] === undefined || rest[0] === "help") return ["--help"];
  return Object.hasOwn(table, rest[0]) ? [...rest, "--help"] : rest;
}

/** Throws UsageError or UnknownCommandError, or CommanderError after it has printed help. */
export async function parseCommandLine(table: CommandTable, args: readonly string[]): Promise<CommandLine> {
  const argv = normalize(table, args);
  const parsed = Promise.withResolvers<CommandLine>();
  const program = await buildProgram(table, { argv, onParsed: parsed.resolve });
  program.parse(argv, { from: "user" });
  return parsed.promise;
}

export async function runProgram(table: CommandTable, args: readonly string[]): Promise<number> {
  try {
    return await runCommand(await parseCommandLine(table, args));
  } catch (error) {
    if (error instanceof CommanderError) return error.exitCode === 0 ? 0 : USAGE_EXIT_CODE;
    reportError(error, false);
    return error instanceof UnknownCommandError || error instanceof UsageError ? USAGE_EXIT_CODE : 1;
  }
}
