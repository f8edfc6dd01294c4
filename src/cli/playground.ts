/** `haptic playground`: a local page that renders a configuration while it is edited. */
import { HaproxyNotFoundError } from "../common/errors.ts";
import { type LocatedHaproxy, locateHaproxy } from "../haproxy/index.ts";
import { say } from "./output/print.ts";
import { readPage } from "./playground/assets.ts";
import { Evaluator } from "./playground/evaluator.ts";
import { startServer } from "./playground/server.ts";
import { readExamples, readWorkspace } from "./playground/workspaces.ts";
import { defineCommand } from "./program/command.ts";
import { haproxyFlag, libraryFlag, port, schemaDirFlag } from "./program/flags.ts";
import { stopSignal } from "./program/signals.ts";

/** A missing HAProxy is an error only if the user named one. */
async function findHaproxy(wanted: string | undefined): Promise<LocatedHaproxy | undefined> {
  try {
    return await locateHaproxy({ wanted, environment: process.env, say });
  } catch (error) {
    if (wanted !== undefined || !(error instanceof HaproxyNotFoundError)) throw error;
    say(`Checks and tests are off: ${error.message}`);
    return undefined;
  }
}

export const command = defineCommand({
  description:
    "Serve a local page that shows the output, test results and reloads of a configuration while you edit it. It changes no files and contacts no cluster.",
  args: [{ name: "[path]", help: "File or directory with a configuration and resources (default: the examples)" }],
  flags: {
    port: { value: "port", default: "0", parse: port, help: "Port on 127.0.0.1; 0 picks a free one" },
    library: libraryFlag,
    "schema-dir": schemaDirFlag,
    haproxy: haproxyFlag,
  },
  epilog: "A configuration without haproxyConfig or libraryRefs gets the default bundled libraries.",
  async run(flags, [path]) {
    const workspaces = [...(path === undefined ? [] : [readWorkspace(path, path)]), ...readExamples()];
    const haproxy = await findHaproxy(flags.haproxy);
    const evaluator = new Evaluator({ bundled: flags.library, schemaDirs: flags["schema-dir"], haproxy });
    try {
      const server = await startServer({ port: flags.port, page: await readPage(), workspaces, evaluator });
      process.stdout.write(`The playground is at ${server.url}\n`);
      say("Press Ctrl-C to stop.");
      await stopSignal();
      await server.close();
    } finally {
      await evaluator.close();
    }
    return 0;
  },
});
