/** Runs the tasks of tasks.ts: `check [NAME…]`, `generate [NAME…]` and `stress NAME [FLAG…]`. */
import { spawn, spawnSync } from "node:child_process";
import { once } from "node:events";
import { availableParallelism } from "node:os";
import { resolve } from "node:path";
import { Argument, Command } from "commander";
import { CHECKS, GENERATORS, NAMED_GENERATORS, STRESS_TESTS, type Task } from "./tasks.ts";

const cwd = resolve(import.meta.dirname, "../..");

/** Runs a task on the terminal, and exits if it fails. */
function runTask({ commands }: Task, args: readonly string[] = []): void {
  for (const command of commands) {
    const { status } = spawnSync("sh", ["-c", `${command} "$@"`, "sh", ...args], { cwd, stdio: "inherit" });
    if (status !== 0) process.exit(status ?? 1);
  }
}

/** Runs all commands of a check. Their output is held back, because checks run concurrently. */
async function runCheck({ name, commands }: Task): Promise<boolean> {
  const started = performance.now();
  let output = "";
  let passed = true;
  for (const command of commands) {
    const child = spawn("sh", ["-c", command], { cwd, stdio: ["ignore", "pipe", "pipe"] });
    for (const stream of [child.stdout, child.stderr]) {
      stream.setEncoding("utf8").on("data", (text) => (output += text));
    }
    const [status] = await once(child, "close");
    passed &&= status === 0;
  }
  const seconds = ((performance.now() - started) / 1_000).toFixed(1);
  process.stdout.write(`${passed ? "•" : "✘"} ${name}  (${seconds} s)\n${output}`);
  return passed;
}

async function runChecks(checks: readonly Task[]): Promise<void> {
  const failed: string[] = [];
  const queue = checks.values();
  const work = async (): Promise<void> => {
    for (const check of queue) if (!(await runCheck(check))) failed.push(check.name);
  };
  await Promise.all(Array.from({ length: availableParallelism() }, work));
  // .ci/run counts these lines.
  for (const name of failed) process.stdout.write(`check failed: ${name}\n`);
  process.exitCode = failed.length === 0 ? 0 : 1;
}

const program = new Command("npm run").enablePositionalOptions().showHelpAfterError();

function defineCommand(name: string, argument: string, tasks: readonly Task[]): Command {
  return program
    .command(name)
    .addArgument(new Argument(argument).choices(tasks.map((task) => task.name)))
    .addHelpText("after", `\nNames:\n${tasks.map((task) => `  ${task.name.padEnd(18)}${task.summary}`).join("\n")}`);
}

const pick = (tasks: readonly Task[], names: readonly string[]): Task[] =>
  tasks.filter(({ name }) => names.includes(name));

defineCommand("check", "[name...]", CHECKS).action((names: string[]) =>
  runChecks(names.length === 0 ? CHECKS : pick(CHECKS, names)),
);
defineCommand("generate", "[name...]", [...GENERATORS, ...NAMED_GENERATORS]).action((names: string[]) => {
  for (const task of names.length === 0 ? GENERATORS : pick([...GENERATORS, ...NAMED_GENERATORS], names)) runTask(task);
});
defineCommand("stress", "<name>", STRESS_TESTS)
  .argument("[flag...]")
  .passThroughOptions()
  .action((name: string, flags: string[]) => runTask(pick(STRESS_TESTS, [name])[0]!, flags));
await program.parseAsync();
