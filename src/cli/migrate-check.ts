/** `haptic migrate-check`: reports what changes when HAPTIC takes over from another controller. */
import { loadFiles } from "../config/index.ts";
import { UsageError } from "../errors.ts";
import { formatYaml } from "../manifest/index.ts";
import { withCluster } from "./input/cluster.ts";
import { checkMigration } from "./migrate/check.ts";
import { VERDICTS } from "./migrate/findings.ts";
import { formatReport } from "./migrate/format.ts";
import { fromCluster, fromFiles, loadRules } from "./migrate/input.ts";
import { readSettings } from "./migrate/values.ts";
import { printJson } from "./output/print.ts";
import { defineCommand } from "./program/command.ts";
import { clusterFlags, outputFlag } from "./program/flags.ts";

export const command = defineCommand({
  description:
    "Report for each Ingress what stays the same, differs or is lost under HAPTIC, and the Helm values to set.",
  flags: {
    file: {
      short: "f",
      value: "path",
      multiple: true,
      help: "Read this file or directory instead of the cluster; - is standard input",
    },
    ...clusterFlags("Read only this namespace (default: all); with -f, the namespace of objects that have none"),
    class: { value: "name", multiple: true, help: "Check only this ingress class; '' selects objects without one" },
    values: { value: "file", multiple: true, help: "Check with these Helm values instead of the suggested ones" },
    accept: { value: "key", multiple: true, help: "Count findings with this key only as differences" },
    "fail-on": {
      value: "verdict",
      choices: VERDICTS.slice(1),
      default: "blocked",
      help: "Exit with 1 on this verdict or a later one",
    },
    output: {
      ...outputFlag,
      choices: ["text", "json", "values"],
      help: "Output format; values prints only the Helm values",
    },
  },
  epilog: "It changes nothing in the cluster. Exit codes: 0 passed; 1 routes would be exposed or blocked; 2 any error.",
  errorExitCode: 2,
  async run(flags) {
    const { file, namespace, accept } = flags;
    for (const name of ["kubeconfig", "context"] as const)
      if (file.length > 0 && flags[name] !== undefined) throw new UsageError(`pass either -f or --${name}`);
    const rules = loadRules();
    const settings = flags.values.length === 0 ? undefined : readSettings(flags.values);
    const input =
      file.length > 0
        ? fromFiles(loadFiles(file), rules, namespace)
        : await withCluster(flags, ({ kube }) => fromCluster(kube, rules, namespace));
    const report = await checkMigration(input, rules, { classes: flags.class, accept, namespace, settings });
    if (flags.output === "json") printJson(report);
    else process.stdout.write(flags.output === "values" ? formatYaml(report.helmValues) : formatReport(report));
    const failing = new Set(VERDICTS.slice(VERDICTS.indexOf(flags["fail-on"])));
    return report.objects.some(({ verdict }) => failing.has(verdict)) ? 1 : 0;
  },
});
