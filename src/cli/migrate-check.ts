/** `haptic migrate-check`: reports what changes when HAPTIC takes over from another controller. */
import { loadRepository } from "../engine/config/index.ts";
import { UsageError } from "../common/errors.ts";
import { withCluster } from "../toolkit/input/cluster.ts";
import {
  checkMigration,
  compareProxies,
  deriveProbes,
  formatComparison,
  formatHelmValues,
  formatReport,
  fromCluster,
  fromFiles,
  loadRules,
  parseAddress,
  readSettings,
  VERDICTS,
  withGatewayApi,
} from "../toolkit/migration/check/index.ts";
import { printJson, say } from "./output/print.ts";
import { progressBar, showProgress } from "./output/progress.ts";
import { defineCommand } from "./program/command.ts";
import { ingressInputFlags, integer, outputFlag } from "./program/flags.ts";

/** The flags that pass the Helm values of the old controller. */
const OLD_VALUES = ["go-values", "nginx-values", "traefik-values"] as const;

export const command = defineCommand({
  description:
    "Report for each Ingress, Gateway and route what stays the same, differs or is lost under HAPTIC, and the Helm values to set.",
  args: [
    { name: "[old]", help: "With --compare, the old proxy: HOST, HOST:HTTP_PORT:HTTPS_PORT, or a URL for one scheme" },
    { name: "[new]", help: "With --compare, HAPTIC's address" },
  ],
  flags: {
    ...ingressInputFlags,
    class: {
      value: "name",
      multiple: true,
      help: "Check only this ingress or Gateway class; '' selects objects without one",
    },
    values: { value: "file", multiple: true, help: "Check with these Helm values instead of the suggested ones" },
    "go-values": { value: "file", multiple: true, help: "Translate and check these Helm values of Go HAPTIC" },
    "nginx-values": { value: "file", multiple: true, help: "Translate these Helm values of ingress-nginx's chart" },
    "traefik-values": { value: "file", multiple: true, help: "Translate these Helm values of Traefik's chart" },
    accept: { value: "key", multiple: true, help: "Count findings with this key only as differences" },
    compare: { help: "Send the same GET, HEAD and OPTIONS requests to both addresses and report the differences" },
    concurrency: { value: "count", default: "8", parse: integer(1, 256), help: "Concurrent requests per address" },
    "fail-on": {
      value: "result",
      choices: VERDICTS.slice(1),
      default: "blocked",
      help: "Exit with 1 on this result or a later one",
    },
    verbose: { help: "Also list the objects that stay the same, and the assumptions" },
    output: {
      ...outputFlag,
      choices: ["text", "json", "values"],
      help: "Output format; values prints only the Helm values",
    },
  },
  epilog: "It changes nothing in the cluster. Exit codes: 0 passed; 1 routes would be exposed or blocked; 2 any error.",
  errorExitCode: 2,
  async run(flags, args) {
    const { file, namespace, accept } = flags;
    for (const name of ["kubeconfig", "context"] as const) {
      if (file.length > 0 && flags[name] !== undefined) throw new UsageError(`pass either -f or --${name}`);
    }
    if (flags.recursive && file.length === 0) throw new UsageError("-R needs -f");
    if (args.length !== (flags.compare ? 2 : 0)) throw new UsageError("pass two addresses as --compare OLD NEW");
    if (flags.compare && (flags.output === "values" || flags.values.length > 0 || accept.length > 0)) {
      throw new UsageError("--compare takes none of -o values, --values and --accept");
    }
    for (const name of OLD_VALUES) {
      if (flags.compare && flags[name].length > 0) throw new UsageError(`--compare takes no --${name}`);
    }
    const [old, next] = args.map(parseAddress);
    const failing = new Set(VERDICTS.slice(VERDICTS.indexOf(flags["fail-on"])));
    const rules = loadRules();
    const settings = flags.values.length === 0 ? undefined : readSettings(flags.values);
    const [goValues, nginxValues, traefikValues] = OLD_VALUES.map((name) =>
      flags[name].length === 0 ? undefined : readSettings(flags[name]).values,
    );
    const input =
      file.length > 0
        ? fromFiles(loadRepository(file, flags.recursive), rules, namespace)
        : await withCluster(flags, async ({ kube }) => {
            const ingresses = await fromCluster(kube, rules, namespace);
            return withGatewayApi(ingresses, kube, namespace);
          });
    if (old !== undefined && next !== undefined) {
      const probes = await deriveProbes(input, rules, { classes: flags.class, namespace });
      for (const note of input.notes) say(`Note: ${note}`);
      const comparison = await compareProxies(old, next, probes, {
        concurrency: flags.concurrency,
        onProgress: (done, total) => showProgress(progressBar(done, total)),
      }).finally(() => showProgress(""));
      if (flags.output === "json") printJson(comparison);
      else process.stdout.write(formatComparison(comparison));
      return comparison.differences.some(({ verdict }) => failing.has(verdict)) ? 1 : 0;
    }
    const report = await checkMigration(input, rules, {
      classes: flags.class,
      accept,
      namespace,
      settings,
      goValues,
      nginxValues,
      traefikValues,
    });
    if (flags.output === "json") printJson(report);
    else if (flags.output === "values") process.stdout.write(formatHelmValues(report));
    else process.stdout.write(formatReport(report, flags.verbose));
    const failed = report.objects.filter(({ verdict }) => failing.has(verdict)).length;
    if (failed > 0 && flags.output === "values") {
      say(`The values were written, but ${failed} of the objects fail the check. Run it without -o values to see why.`);
    }
    return failed > 0 ? 1 : 0;
  },
});
