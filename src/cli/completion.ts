/** `haptic completion`: prints a shell completion script. The script is static, so completing starts no process. */
import type { Command as Program } from "commander";
import { defineCommand } from "./program/command.ts";
import { buildProgram, commandPath } from "./program/program.ts";

const flatten = (command: Program): Program[] => [command, ...command.commands.flatMap(flatten)];

/** Subcommands and the choices of positional arguments. */
function words(command: Program): string[] {
  return [
    ...command.commands.map((each) => each.name()),
    ...command.registeredArguments.flatMap(({ argChoices }) => argChoices ?? []),
  ];
}

function bashCases(command: Program): string[] {
  const path = commandPath(command);
  const values = command.options
    .filter(({ required }) => required)
    .map(({ short, long, argChoices = [] }) => {
      const patterns = [short, long].filter((flag) => flag !== undefined).map((flag) => `"${path}:${flag}:"*`);
      return `${patterns.join("|")}) choices="${argChoices.join(" ")}" ;;`;
    });
  const flags = [...command.options.map(({ long }) => long), "--help"];
  return [
    ...values,
    `"${path}:"*:-*) choices="${flags.join(" ")}" ;;`,
    `"${path}:"*) choices="${words(command).join(" ")}" ;;`,
  ];
}

function bash(commands: readonly Program[]): string {
  return `_haptic() {
  local cmd=haptic choices="" i current="\${COMP_WORDS[COMP_CWORD]}"
  for ((i = 1; i < COMP_CWORD; i++)); do
    case "$cmd \${COMP_WORDS[i]}" in
      ${commands.map((command) => `"${commandPath(command)}"`).join("|")}) cmd="$cmd \${COMP_WORDS[i]}" ;;
    esac
  done
  case "$cmd:\${COMP_WORDS[COMP_CWORD-1]}:$current" in
    ${commands.flatMap(bashCases).join("\n    ")}
  esac
  COMPREPLY=($(compgen -W "$choices" -- "$current"))
}
complete -o default -F _haptic haptic
`;
}

function fishLines(command: Program): string[] {
  const conditions = commandPath(command)
    .split(" ")
    .slice(1)
    .map((name) => `-n '__fish_seen_subcommand_from ${name}'`);
  const prefix = ["complete -c haptic", ...conditions].join(" ");
  const lines = command.options.map((option) => {
    const short = option.short === undefined ? "" : ` -s ${option.short.slice(1)}`;
    const value = option.argChoices === undefined ? " -r" : ` -xa '${option.argChoices.join(" ")}'`;
    return `${prefix} -l ${option.name()}${short}${option.required ? value : ""} -d '${option.description.replaceAll(/['\\]/g, "\\$&")}'`;
  });
  const names = words(command).join(" ");
  return names === "" ? lines : [...lines, `${prefix} -n 'not __fish_seen_subcommand_from ${names}' -fa '${names}'`];
}

const SCRIPTS: Readonly<Record<string, (commands: readonly Program[]) => string>> = {
  bash,
  zsh: (commands) =>
    `(( $+functions[compdef] )) || { autoload -U compinit && compinit }\nautoload -U bashcompinit && bashcompinit\n${bash(commands)}`,
  fish: (commands) => `${commands.flatMap(fishLines).join("\n")}\n`,
};

export const command = defineCommand({
  description: "Print a shell completion script.",
  args: [{ name: "<shell>", help: "Target shell", choices: Object.keys(SCRIPTS) }],
  flags: {},
  epilog: `Examples:
  source <(haptic completion bash)
  haptic completion fish > ~/.config/fish/completions/haptic.fish`,
  async run(_flags, [shell], table) {
    process.stdout.write(SCRIPTS[shell!]!(flatten(await buildProgram(table))));
    return 0;
  },
});
