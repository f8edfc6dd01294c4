/** `haptic lsp`: a language server for templates. */
import { createConnection } from "vscode-languageserver/node";
import { serve } from "./lsp/server.ts";
import { defineCommand } from "./program/command.ts";
import { libraryFlag, schemaDirFlag } from "./program/flags.ts";

export const command = defineCommand({
  description:
    "Run a language server on standard input and output. It checks, completes and colors the templates in custom resources, Helm values and the bundled libraries.",
  flags: {
    stdio: { help: "Use standard input and output, which is also the default" },
    clientProcessId: { value: "pid", help: "Exit when this process ends" },
    library: libraryFlag,
    "schema-dir": schemaDirFlag,
  },
  epilog: "It changes no files, runs no HAProxy and contacts no cluster.",
  run(flags) {
    serve(createConnection(process.stdin, process.stdout), { bundled: flags.library, schemaDirs: flags["schema-dir"] });
    // The connection ends the process.
    return new Promise(() => undefined);
  },
});
