/** `haptic convert`: turns Ingresses into Gateway API objects, and checks that both behave the same. */
import { fstatSync, realpathSync } from "node:fs";
import { relative, resolve } from "node:path";
import { UsageError } from "../common/errors.ts";
import {
  convert,
  formatObjects,
  formatReport,
  Installation,
  readCluster,
  readFiles,
  type Reference,
} from "../toolkit/migration/convert/index.ts";
import { withCluster } from "../toolkit/input/cluster.ts";
import { findHaproxy } from "./input/haproxy.ts";
import {
  classOf,
  foreignPattern,
  loadRules,
  noteUnusedClasses,
  readSettings,
  suggestSettings,
} from "../toolkit/migration/check/index.ts";
import { printJson, say } from "./output/print.ts";
import { progressBar, showProgress, withProgress } from "./output/progress.ts";
import { defineCommand } from "./program/command.ts";
import { haproxyFlag, ingressInputFlags, libraryFlag, outputFlag } from "./program/flags.ts";

function parseGateway(flag: string, text: string): Partial<Reference> & Pick<Reference, "name"> {
  const [, namespace, name] =
    /^(?:([a-z\d](?:[-a-z\d]{0,61}[a-z\d])?)\/)?([a-z\d](?:[-a-z\d]{0,61}[a-z\d])?)$/.exec(text) ?? [];
  if (name !== undefined) return { name, ...(namespace !== undefined && { namespace }) };
  throw new UsageError(
    `${flag}: ${JSON.stringify(text)} is not a valid name`,
    "Use NAME or NAMESPACE/NAME, in lower case.",
  );
}

/** The file that standard output is redirected to, if the system tells. */
function redirectedTo(): string | undefined {
  try {
    const path = fstatSync(1).isFile() ? realpathSync("/dev/stdout") : undefined;
    return path?.startsWith("/dev/fd/") ? undefined : path;
  } catch {
    return undefined;
  }
}

/** The file that the steps name. It is none of the inputs, which may be the output of an earlier run. */
function objectsFile(inputs: readonly string[], isYaml: boolean): string {
  const isInput = (path: string): boolean => inputs.some((each) => resolve(each) === resolve(path));
  const output = redirectedTo();
  if (output !== undefined && isInput(output)) {
    throw new UsageError(
      `${relative(".", output)} is both an input and the output`,
      "Write each run to a file of its own. If the shell has emptied this one, restore it first.",
    );
  }
  if (output !== undefined && isYaml) return relative(".", output);
  let name = "gateway.yaml";
  for (let number = 2; isInput(name); number++) name = `gateway-${number}.yaml`;
  return name;
}

export const command = defineCommand({
  description:
    "Convert Ingresses to a Gateway, HTTPRoutes and HAProxyRoutePolicies, and compare both forms in a private HAProxy. " +
    "The objects go to standard output, and the report with the next steps to standard error.",
  flags: {
    ...ingressInputFlags,
    class: { value: "name", multiple: true, help: "Convert only this ingress class; '' selects objects without one" },
    gateway: {
      value: "name",
      default: "haptic",
      parse: parseGateway,
      help: "The Gateway to create or add to, as NAME or NAMESPACE/NAME",
    },
    address: {
      value: "kind",
      choices: ["shared", "own"],
      help: "Whether a new Gateway shares the address of the Ingresses (default: shared, if the release allows it)",
    },
    listeners: {
      value: "place",
      choices: ["sets", "gateway"],
      help: "Put HTTPS listeners in ListenerSets beside their Secrets, or in the Gateway (default: sets, if the cluster has them)",
    },
    values: {
      value: "file",
      multiple: true,
      help: "Helm values of the release (default: its configuration, else those that migrate-check suggests)",
    },
    "crd-name": {
      value: "name",
      help: "The HAProxyTemplateConfig, as NAME or NAMESPACE/NAME, if the cluster has several",
    },
    library: libraryFlag,
    "allow-differences": { help: "Also convert Ingresses whose routes differ, unless they would lack an access check" },
    "run-lua": { help: "Run Lua that is not bundled; it has your permissions on this machine" },
    haproxy: { ...haproxyFlag, help: "HAProxy binary or version to run (default: HAPTIC_HAPROXY, PATH, the cache)" },
    output: { ...outputFlag, choices: ["yaml", "json"], default: "yaml" },
  },
  epilog: "It changes nothing in the cluster. Exit codes: 0 all converted; 1 some were not; 2 any error.",
  errorExitCode: 2,
  async run(flags) {
    const { file, namespace, class: classes, values, library } = flags;
    for (const name of ["kubeconfig", "context", "crd-name"] as const) {
      if (file.length > 0 && flags[name] !== undefined) throw new UsageError(`pass either -f or --${name}`);
    }
    if (flags.recursive && file.length === 0) throw new UsageError("-R needs -f");
    const output = objectsFile(file, flags.output === "yaml");
    const rules = loadRules();
    const given = values.length === 0 ? undefined : readSettings(values);
    const source =
      file.length > 0
        ? readFiles(file, rules, namespace, flags.recursive)
        : await withCluster(flags, ({ kube }) =>
            readCluster(kube, rules, namespace, given === undefined && flags["crd-name"]),
          );
    const { input, members } = source;
    const settings =
      given ??
      (members.length + library.length > 0
        ? { libraries: library, extraContext: {} }
        : await withProgress("Choosing the settings", () => suggestSettings(input, rules, { classes, namespace })));
    const haproxy = await findHaproxy(flags.haproxy, { needsLua: true });
    const installation = await Installation.open({
      ...source,
      gateway: flags.gateway,
      address: flags.address,
      listeners: flags.listeners,
      isFromFiles: file.length > 0,
      settings,
      classes,
      namespace: namespace ?? "default",
      haproxy,
    });
    let stage = "";
    const conversion = await convert({
      installation,
      foreign: foreignPattern(rules),
      allowDifferences: flags["allow-differences"],
      file: output,
      binary: haproxy.path,
      runLua: flags["run-lua"],
      onStage: (name) => showProgress((stage = name)),
      onProgress: (done, total) => showProgress(`${stage} ${progressBar(done, total)}`),
    }).finally(() => showProgress(""));
    const unused = noteUnusedClasses(classes, installation.ingresses.map(classOf));
    const result = { ...conversion, notes: [...input.notes, ...unused, ...conversion.notes] };
    if (flags.output === "json") {
      printJson(result);
    } else {
      process.stdout.write(formatObjects(result));
      say(formatReport(result, output));
    }
    return result.ingresses.every(({ converted }) => converted) ? 0 : 1;
  },
});
