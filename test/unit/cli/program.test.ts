import { test } from "uvu";
import * as assert from "uvu/assert";
import { commands } from "../../../src/cli/program/commands.ts";
import { port } from "../../../src/cli/program/flags.ts";
import { buildProgram, parseCommandLine } from "../../../src/cli/program/program.ts";

const flags = {
  port: { value: "port", env: "TEST_PORT", default: "1", parse: port, help: "" },
  file: { short: "f", value: "path", multiple: true, env: "TEST_FILE", help: "" },
  "no-tls": { help: "" },
};

async function parse(line, env = {}) {
  const table = {
    serve: {
      summary: "",
      load: async () => ({ command: { description: "", flags } }),
    },
    other: { summary: "", load: () => assert.unreachable("only the selected command loads") },
  };
  const argv = line.split(" ");
  Object.assign(process.env, env);
  try {
    return (await parseCommandLine(table, argv)).flags;
  } catch (error) {
    return `${error.code} ${error.message}`;
  } finally {
    for (const name of Object.keys(env)) delete process.env[name];
  }
}

test("a CLI flag overrides its environment variable, which overrides the default", async () => {
  const env = { TEST_PORT: "2", TEST_FILE: "e" };
  assert.equal(await parse("serve", { TEST_FILE: "" }), { port: 1, file: [], "no-tls": false });
  assert.equal(await parse("serve", env), { port: 2, file: ["e"], "no-tls": false });
  assert.equal(await parse("serve --port=3 -f a --file - --no-tls", env), {
    port: 3,
    file: ["a", "-"],
    "no-tls": true,
  });
});

test("a CLI usage error names the flag, environment variable or command that is wrong", async () => {
  assert.match(await parse("serve --prot 1"), /^HAPTIC_E_USAGE .*Did you mean --port/);
  assert.match(await parse("serve", { TEST_PORT: "x" }), 'HAPTIC_E_USAGE TEST_PORT: "x"');
  assert.match(await parse("serve -f --no-tls"), "--file requires a value");
  assert.match(await parse("serve stray"), "HAPTIC_E_USAGE too many arguments");
  assert.match(await parse("serv"), /^HAPTIC_E_UNKNOWN_COMMAND .*Did you mean serve/);
});

test("the help lists every command under a heading, starts with dev, and has valid examples", async () => {
  let help = "";
  const program = await buildProgram(commands, { argv: ["--help"] });
  program.configureOutput({ writeOut: (text) => (help += text) }).outputHelp();
  assert.match(help, /Show help\n\nGet started:\n {2}dev /);
  assert.not.match(help, /^Commands:/m);
  const examples = help.match(/(?<=^ {2}haptic ).*?(?= {2})/gm);
  assert.is(examples.length, 3);
  for (const example of examples) await parseCommandLine(commands, example.split(" "));
});

test.run();
