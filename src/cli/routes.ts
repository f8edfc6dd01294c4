/** `haptic routes`: lists the routes, and who can use each. */
import { formatRows } from "../diagnosis/client/index.ts";
import { formatRoutes, listRoutes } from "../toolkit/route-list/index.ts";
import { contentFlags } from "./input/content.ts";
import { fetchFlag } from "./input/http.ts";
import { loadRoutes } from "./input/route-source.ts";
import { printJson, say } from "./output/print.ts";
import { defineCommand } from "./program/command.ts";
import { outputFlag } from "./program/flags.ts";

export const command = defineCommand({
  description:
    "List each route with its owner, backend, access checks and certificate. " +
    "Without -f, --library or --values, it lists what is deployed in the cluster. " +
    "If you may read only your own namespace, it predicts the routes from the objects there.",
  flags: {
    open: { help: "List only the routes that anyone can use, and those for which that is unknown" },
    ...contentFlags,
    fetch: fetchFlag,
    output: {
      ...outputFlag,
      choices: ["text", "wide", "json"],
      help: "Output format; wide adds TLS versions and client CAs",
    },
  },
  epilog: "Exit codes: 0 listed, whatever the routes; 1 invalid input or no access; 2 usage error.",
  async run(flags) {
    const { source, namespace, basis, notChecked, notes: inputNotes } = await loadRoutes(flags);
    // What has no owner may concern any namespace.
    const all = (await listRoutes(source, Date.now())).filter(
      ({ object }) => namespace === undefined || object === "" || object.includes(` ${namespace}/`),
    );
    const routes = all.filter(({ open }) => !flags.open || open !== "no");
    // An audit of the wrong namespace or files must not look like a passed one.
    const notes = all.length === 0 ? [...inputNotes, "Found no routes. Check the namespace or the files."] : inputNotes;
    if (flags.output === "json") {
      printJson({ routes, namespace, basis, notChecked, notes });
      return 0;
    }
    for (const note of notes) say(note);
    const none = all.length > 0 ? "No route is open.\n" : "There are no routes.\n";
    const list = routes.length === 0 ? none : formatRoutes(routes, flags.output === "wide");
    const footer = formatRows({ Namespace: namespace, "Based on": basis.description, "Not checked": notChecked });
    process.stdout.write(`${list}\n${footer}`);
    return 0;
  },
});
