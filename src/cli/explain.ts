/** `haptic explain`: shows what HAProxy does with a request, and why. */
import { explainForClient, formatExplanation } from "../diagnosis/client/index.ts";
import { parseClient, parseHeader, parseMethod, parseRequest, startSandbox } from "../diagnosis/explain/index.ts";
import { loadsLua } from "../adapters/haproxy/index.ts";
import { withPrediction } from "../toolkit/deployment/index.ts";
import { fromCluster } from "./input/cluster-content.ts";
import { contentFlags, loadContent } from "./input/content.ts";
import { findHaproxy } from "./input/haproxy.ts";
import { fetchFlag, httpSources } from "./input/http.ts";
import { renderSubject } from "./input/subject.ts";
import { printJson, say } from "./output/print.ts";
import { withProgress } from "./output/progress.ts";
import { defineCommand } from "./program/command.ts";
import { haproxyFlag, outputFlag } from "./program/flags.ts";

export const command = defineCommand({
  description:
    "Show what HAProxy does with a request, and why. The request goes to a private HAProxy with stubbed backends. " +
    "Without -f, --library or --values, it explains what is deployed in the cluster. " +
    "If you may read only your own namespace, it predicts the result from the objects there.",
  args: [{ name: "<url>", help: "URL as a client would request it" }],
  flags: {
    request: { short: "X", value: "method", default: "GET", parse: parseMethod, help: "Request method" },
    header: { short: "H", value: "header", multiple: true, parse: parseHeader, help: "Request header, as NAME: VALUE" },
    client: { value: "address", default: "192.0.2.1", parse: parseClient, help: "IP address of the client" },
    gateway: { value: "name", help: "Send the request to this Gateway, given as NAME or NAMESPACE/NAME" },
    ...contentFlags,
    "run-lua": { help: "Run Lua that is not bundled; it has your permissions on this machine" },
    fetch: fetchFlag,
    haproxy: { ...haproxyFlag, help: "HAProxy binary or version to run (default: HAPTIC_HAPROXY, PATH, the cache)" },
    output: outputFlag,
  },
  epilog: "Exit codes: 0 explained, whatever the response; 1 invalid input or HAProxy did not start; 2 usage error.",
  async run(flags, [url]) {
    const probe = parseRequest(url!, flags);
    const content = await loadContent(flags, { command: "explain", readRelease: fromCluster });
    const notes = [...(content.notes ?? [])];
    const haproxy = await findHaproxy(flags.haproxy, { needsLua: loadsLua(content.loaded.spec) });
    const external = httpSources(flags.fetch, (note) => notes.push(note));
    const subject = await renderSubject(content, haproxy, external, flags["run-lua"]);
    const result = subject.outcome.result!;
    const sandbox = await withProgress("Starting HAProxy", () =>
      startSandbox(result.plan, haproxy.path, flags["run-lua"]),
    );
    try {
      const settings = content.loaded.spec.templatingSettings?.extraContext ?? {};
      const observed = await explainForClient(subject, sandbox, settings, { ...probe, gateway: flags.gateway });
      const explanation = content.prediction ? withPrediction(observed, content.prediction) : observed;
      if (flags.output === "json") {
        printJson({ ...explanation, notes });
      } else {
        for (const note of notes) say(note);
        process.stdout.write(formatExplanation(explanation));
      }
      return 0;
    } finally {
      await sandbox.close();
    }
  },
});
