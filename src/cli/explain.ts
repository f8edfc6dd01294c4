/** `haptic explain`: shows what HAProxy does with a request, and why. */
import { UsageError } from "../common/errors.ts";
import { explainForClient, formatExplanation } from "../diagnosis/client/index.ts";
import { parseClient, parseHeader, parseMethod, parseRequest, startSandbox } from "../diagnosis/explain/index.ts";
import { loadsLua } from "../adapters/haproxy/index.ts";
import { type Content, fromCluster, renderSubject } from "./explain/subject.ts";
import { withCluster } from "../toolkit/input/cluster.ts";
import { applicationFlags, loadApplication } from "./input/application.ts";
import { findHaproxy } from "./input/haproxy.ts";
import { fetchFlag, httpSources } from "./input/http.ts";
import type { Loaded } from "../toolkit/input/loading.ts";
import { describeModel, modelCluster } from "../toolkit/input/model/cluster-model.ts";
import { allWatches } from "../toolkit/input/resources.ts";
import { printJson, say } from "./output/print.ts";
import { defineCommand } from "./program/command.ts";
import { clusterFlags, fileFlag, haproxyFlag, outputFlag } from "./program/flags.ts";

async function fromFiles(given: Loaded): Promise<Content> {
  const model = await modelCluster(given, { standIns: true });
  const { loaded, stores, warnings } = model;
  const notes = [...describeModel(model), ...warnings.map(({ text }) => text)];
  return { loaded, watches: allWatches(loaded.spec), stores, schemas: loaded.schemas, notes };
}

export const command = defineCommand({
  description:
    "Show what HAProxy does with a request, and why. The request goes to a private HAProxy with stubbed backends. " +
    "Without -f, --library or --values, it explains what is deployed in the cluster.",
  args: [{ name: "<url>", help: "URL as a client would request it" }],
  flags: {
    request: { short: "X", value: "method", default: "GET", parse: parseMethod, help: "Request method" },
    header: { short: "H", value: "header", multiple: true, parse: parseHeader, help: "Request header, as NAME: VALUE" },
    client: { value: "address", default: "192.0.2.1", parse: parseClient, help: "IP address of the client" },
    gateway: { value: "name", help: "Send the request to this Gateway, given as NAME or NAMESPACE/NAME" },
    file: {
      ...fileFlag,
      help: "File or directory with manifests, and optionally a configuration; - is standard input",
    },
    ...applicationFlags,
    "crd-name": { value: "name", help: "Name of the HAProxyTemplateConfig, if the namespace has several" },
    ...clusterFlags("Namespace of the configuration, and of objects in files without one"),
    "run-lua": { help: "Run Lua that is not bundled; it has your permissions on this machine" },
    fetch: fetchFlag,
    haproxy: { ...haproxyFlag, help: "HAProxy binary or version to run (default: HAPTIC_HAPROXY, PATH, the cache)" },
    output: outputFlag,
  },
  epilog: "Exit codes: 0 explained, whatever the response; 1 invalid input or HAProxy did not start; 2 usage error.",
  async run(flags, [url]) {
    const probe = parseRequest(url!, flags);
    const usesFiles = flags.file.length + flags.library.length + flags.values.length > 0;
    if (usesFiles && (flags.kubeconfig ?? flags.context ?? flags["crd-name"]) !== undefined) {
      throw new UsageError("--values, -f and --library cannot be combined with the flags that select a cluster");
    }
    const content = usesFiles
      ? await fromFiles(loadApplication(flags.file, flags))
      : await withCluster(flags, (cluster) => fromCluster(cluster, flags["crd-name"]));
    const notes = [...(content.notes ?? [])];
    const haproxy = await findHaproxy(flags.haproxy, { needsLua: loadsLua(content.loaded.spec) });
    const external = httpSources(flags.fetch, (note) => notes.push(note));
    const subject = await renderSubject(content, haproxy, external, flags["run-lua"]);
    const result = subject.outcome.result!;
    const sandbox = await startSandbox(result.plan, haproxy.path, flags["run-lua"]);
    try {
      const settings = content.loaded.spec.templatingSettings?.extraContext ?? {};
      const explanation = await explainForClient(subject, sandbox, settings, { ...probe, gateway: flags.gateway });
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
