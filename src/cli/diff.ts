/**
 * `haptic diff`: shows how HAProxy would apply a change, or with `--requests`, what the change does to requests.
 *
 * A plan is the structured result of a render: its sections, backends, servers and files.
 */
import { agentOpsForVersion, chosenBasic } from "../agent/index.ts";
import { CONFIG_KIND, loadFiles } from "../engine/config/index.ts";
import { agentReload, diffOptionsOf, MAX_OPS } from "../controller/index.ts";
import { UsageError } from "../common/errors.ts";
import {
  agentVersion,
  diffInPlace,
  diffPlans,
  workerView,
  type DiffOptions,
  type PlanDiff,
  type RenderPlan,
  WORKER_BEHIND,
} from "../engine/plan/index.ts";
import { diffJson, diffText, type VersionDiff } from "./diff/report.ts";
import { ClusterSides } from "./diff/cluster-sides.ts";
import type { Side } from "./diff/rendering.ts";
import { agentSide, fileSide, modelSide, type PodSide, stateSide } from "./diff/sides.ts";
import { loadVersions } from "./diff/versions.ts";
import { clusterFlags, fileFlag, haproxyFlag, outputFlag } from "./program/flags.ts";
import { applicationFlags } from "./input/application.ts";
import { fetchFlag, httpSources } from "./input/http.ts";
import { load, loadObjects, type LoadOptions } from "../toolkit/input/loading.ts";
import { modelVersions } from "../toolkit/input/model/cluster-model.ts";
import { printJson, say } from "./output/print.ts";
import { listLibraries, withCluster } from "../toolkit/input/cluster.ts";
import { defineCommand, type FlagValues } from "./program/command.ts";

function parseFailOn(name: string, text: string): string[] {
  const words = text.split(",");
  if (words.every((word) => /^(change|protection|broken)$/.test(word))) return words;
  throw new UsageError(
    `${name}: ${JSON.stringify(text)} is invalid`,
    "Use change, protection, broken, or a list such as protection,broken.",
  );
}

const flagSpecs = {
  file: {
    ...fileFlag,
    help: "Files common to both sides; with --cluster, --state or --agent, the new files; with --requests --cluster, an application's manifests, as with --untrusted",
  },
  requests: { help: "Show what the change does to requests, starting with lost protection" },
  base: {
    value: "ref",
    help: "With --requests, render this Git checkout and compare it with its merge base with REF; the arguments are optional paths",
  },
  "fail-on": {
    value: "what",
    multiple: true,
    parse: parseFailOn,
    help: "With --requests, exit with 1 for any `change` (default), for lost or unverified `protection`, or for `broken` routes; separate several with commas",
  },
  internal: {
    value: "name",
    multiple: true,
    help: "With --requests, a Gateway (NAMESPACE/NAME) or a class that only trusted clients reach, so that a move to it passes",
  },
  verbose: { help: "With --requests, list the assumptions instead of counting them" },
  haproxy: { ...haproxyFlag, help: "With --requests, the HAProxy binary or version to run" },
  "run-lua": { help: "With --requests, run Lua that is not bundled; it has your permissions on this machine" },
  untrusted: {
    help: "With --requests, keep NEW from the environment, other files and the network; its changed templates and snippets are not run",
  },
  cluster: {
    help: "Compare with the cluster's configuration, using its resources and libraries; with --requests, rehearse --values, -f or NEW on the cluster's routes",
  },
  ...clusterFlags(
    "Namespace of the cluster's configuration (default: from the file, else the current namespace); with --requests, of objects that have none",
  ),
  "release-namespace": {
    value: "name",
    help: "With --requests --cluster, the namespace of the release, if you may read several",
  },
  "crd-name": { value: "name", help: "Name of the cluster's configuration (default: from the file)" },
  state: { value: "file", help: "Compare with the output of `haptic agent state --plan`; - reads standard input" },
  agent: {
    value: "url",
    help: "Compare with a pod: https://ADDRESS:5555, or http:// with DATAPLANE_USERNAME and DATAPLANE_PASSWORD",
  },
  "agent-tls-dir": {
    value: "dir",
    help: "Directory with tls.crt, tls.key and ca.crt (default: /etc/haptic/controller-tls/..data)",
  },
  "agent-tls-name": {
    value: "name",
    help: "DNS name in the agent's certificate (default: haptic-agent.NAMESPACE.svc)",
  },
  "haproxy-version": {
    value: "version",
    multiple: true,
    help: "3.0, 3.2 or 3.4 (default: all three, or the pod's version)",
  },
  fetch: fetchFlag,
  ...applicationFlags,
  output: { ...outputFlag, choices: ["text", "json", "markdown"] },
  json: { help: "Same as -o json" },
} as const;

const VERSIONS = ["3.4", "3.2", "3.0"];

type Flags = FlagValues<typeof flagSpecs>;

interface Sides {
  readonly before: Side | PodSide;
  readonly after: Side;
}

async function sidesOf(flags: Flags, words: readonly string[]): Promise<Sides> {
  const common = flags.file;
  const pod = await podOf(flags);
  const options: LoadOptions = { bundled: flags.library, schemaDirs: flags["schema-dir"] };
  if (flags.cluster || pod !== undefined) {
    if (words.length > 0) {
      throw new UsageError(
        `${words.join(" ")}: OLD and NEW cannot be combined with --cluster, --state or --agent`,
        "Pass the new files with -f.",
      );
    }
    if (flags.cluster) return clusterSides(flags, options, pod);
    if (common.length === 0) throw new UsageError("--state and --agent require -f or --cluster");
    return { before: pod!, after: fileSide(common.join(", "), load(common, options)) };
  }
  const { old, edited } = loadVersions({ ...flags, namespace: undefined }, words);
  const [before, after] = await modelVersions(old, edited, { standIns: false });
  return { before: modelSide(words[0]!, before), after: modelSide(words[1]!, after) };
}

function checkMode(flags: Flags): void {
  const findGiven = (...names: (keyof Flags)[]): string | undefined =>
    names.find((name) => [flags[name]].flat().some(Boolean));
  const isRehearsal = flags.requests && flags.cluster;
  const live = isRehearsal ? findGiven("state", "agent") : findGiven("cluster", "state", "agent");
  const ofFiles = findGiven("requests", "values", "recursive");
  if (live && ofFiles) {
    const hint = live === "cluster" ? "Add --requests, or pass OLD and NEW." : "Pass OLD and NEW.";
    throw new UsageError(`--${ofFiles} cannot be combined with --${live}`, hint);
  }
  if (isRehearsal && findGiven("base")) throw new UsageError("--base cannot be combined with --cluster");
  if (!isRehearsal && findGiven("release-namespace")) {
    throw new UsageError("--release-namespace requires --requests and --cluster");
  }
  if (flags.requests && findGiven("haproxy-version")) {
    throw new UsageError("--requests cannot be combined with --haproxy-version", "Choose one version with --haproxy.");
  }
  const ofRequests =
    flags.output === "markdown"
      ? "output markdown"
      : findGiven("base", "fail-on", "internal", "haproxy", "run-lua", "untrusted", "verbose");
  if (ofRequests && !flags.requests) throw new UsageError(`--${ofRequests} requires --requests`);
}

async function podOf(flags: Flags): Promise<PodSide | undefined> {
  if (flags.state !== undefined && flags.agent !== undefined) {
    throw new UsageError("--state and --agent cannot be combined");
  }
  if (flags.state !== undefined) return stateSide(flags.state);
  if (flags.agent === undefined) return undefined;
  // The part before an @ could be a password, so do not echo the URL.
  if (flags.agent.includes("@")) {
    throw new UsageError(
      "--agent: the URL must not contain credentials",
      "For HTTP Basic, set DATAPLANE_USERNAME and DATAPLANE_PASSWORD",
    );
  }
  if (/^http:\/\/[^/]+$/.test(flags.agent)) {
    if ((flags["agent-tls-dir"] ?? flags["agent-tls-name"]) !== undefined) {
      throw new UsageError("--agent-tls-dir and --agent-tls-name require an https:// URL");
    }
    const basic = chosenBasic(true, process.env, "--agent http://…");
    return agentSide({ url: flags.agent, basic: () => basic });
  }
  if (!/^https:\/\/[^/]+$/.test(flags.agent)) {
    throw new UsageError(
      `--agent: ${JSON.stringify(flags.agent)} is not a valid URL`,
      "Example: https://10.0.0.7:5555",
    );
  }
  return agentSide({
    url: flags.agent,
    tls: {
      dir: flags["agent-tls-dir"] ?? "/etc/haptic/controller-tls/..data",
      serverName: flags["agent-tls-name"] ?? `haptic-agent.${flags.namespace ?? "default"}.svc`,
    },
  });
}

function clusterSides(flags: Flags, options: LoadOptions, pod: PodSide | undefined): Promise<Sides> {
  if (flags.file.length === 0 && (pod === undefined || flags["crd-name"] === undefined)) {
    throw new UsageError(
      "--cluster requires the edited configuration: -f FILE",
      "To compare the cluster with a pod instead, pass --crd-name and --state or --agent.",
    );
  }
  const files = loadFiles(flags.file);
  const own = files.objects.find(({ object }) => object.kind === CONFIG_KIND)?.object.metadata;
  return withCluster({ ...flags, namespace: flags.namespace ?? own?.namespace }, async (cluster) => {
    const sides = new ClusterSides(cluster);
    const clusterLibraries = await listLibraries(cluster);
    if (flags.file.length === 0) return { before: pod!, after: await sides.live(flags["crd-name"]!, clusterLibraries) };
    const label = flags.file.join(", ");
    const { config, merged, members } = loadObjects(files, label, {
      ...options,
      namespace: cluster.namespace,
      clusterLibraries,
    });
    const after = await sides.edited(label, merged, members);
    return { before: pod ?? (await sides.live(flags["crd-name"] ?? config.metadata.name, clusterLibraries)), after };
  });
}

function optionsOf(before: Side | PodSide, version: string, plan: RenderPlan): DiffOptions {
  if ("state" in before) {
    return { ...diffOptionsOf(before.state, plan), haproxyVersion: version };
  }
  return { haproxyVersion: version, agentOps: new Set(agentOpsForVersion(version)), maxOps: MAX_OPS };
}

function versionsOf(flags: Flags, before: Side | PodSide): readonly string[] {
  const wanted = flags["haproxy-version"];
  const own = "state" in before && before.state.haproxyVersion !== "" ? [before.state.haproxyVersion] : VERSIONS;
  for (const version of wanted) {
    if (!/^3\.(0|2|4)(\.\d+)?$/.test(version)) {
      throw new UsageError(`--haproxy-version: ${JSON.stringify(version)} must be one of ${VERSIONS.join(", ")}`);
    }
  }
  return wanted.length > 0 ? wanted : own;
}

/**
 * Compares two plans. As in the controller, a pod needs a reload if its running HAProxy worker has not yet loaded the
 * files on its disk.
 */
function diffOf(before: Side | PodSide, now: RenderPlan, old: RenderPlan | undefined, haproxy: string): PlanDiff {
  const options = optionsOf(before, haproxy, old ?? now);
  let diff = diffPlans(now, old, options);
  if ("state" in before && before.state.skew !== undefined && diff.verdict !== "noop") {
    return { ...diff, verdict: "reload", reloads: [agentVersion(before.state.skew)], ops: [], inPlaceOps: [] };
  }
  if (diff.verdict === "reload" && old?.schemaVersion === now.schemaVersion) {
    diff = { ...diff, inPlaceOps: diffInPlace(now, workerView(old), options).ops };
  }
  if (!("state" in before) || diff.verdict === "noop" || before.state.workerOps === before.state.applied) return diff;
  const { pendingReload } = before.state;
  const behind = pendingReload === "" ? WORKER_BEHIND : agentReload(pendingReload);
  return { ...diff, verdict: "reload", reloads: [...diff.reloads, behind], ops: [] };
}

async function compare(flags: Flags, words: readonly string[], json: boolean): Promise<number> {
  const { before, after } = await sidesOf(flags, words);
  const external = httpSources(flags.fetch, (note) => after.notes.add(note));
  const diffs: VersionDiff[] = [];
  const rendered = new Set<string>();
  for (const haproxy of versionsOf(flags, before)) {
    const old = await before.plan(haproxy, external);
    const now = await after.plan(haproxy, external, before);
    if (old !== undefined) rendered.add(old.id);
    diffs.push({ haproxy, diff: diffOf(before, now!, old, haproxy) });
  }
  if (before.published !== undefined && !rendered.has(before.published)) {
    before.notes.add(
      `the cluster has published plan ${before.published.slice(0, 12)}, which differs from what its configuration renders now`,
    );
  }
  const notes = [...new Set([...before.notes, ...after.notes])];
  const changes = diffs.some(({ diff }) => diff.verdict !== "noop");
  if (json) {
    printJson({ ok: true, changes, before: before.name, after: after.name, notes, versions: diffs.map(diffJson) });
  } else {
    for (const note of notes) say(note);
    process.stdout.write(diffText(diffs));
    if (changes && words.length > 0) say("To see what this change does to requests, add --requests.");
  }
  return changes ? 1 : 0;
}

export const command = defineCommand({
  description:
    "Show, per HAProxy version, whether a change applies at runtime or needs a reload. Lists the runtime operations, the cause of each reload and how to avoid it. With --requests, shows instead what clients and pods would notice. Changes nothing.",
  args: [
    { name: "[old]", help: "File or directory before the change" },
    {
      name: "[new]",
      help: "File or directory after the change. With --requests --cluster, the only argument: your new configuration",
    },
    { name: "[paths...]", help: "With --base, all arguments are paths; only what uses a file in them is compared" },
  ],
  errorExitCode: 2,
  flags: flagSpecs,
  epilog: `Exit codes: 0 no changes; 1 changes; 2 error.`,
  async run(flags, args) {
    checkMode(flags);
    const output = flags.json ? "json" : flags.output;
    if (flags.base !== undefined) {
      const { diffRepository } = await import("./diff/repository/command.ts");
      return diffRepository(flags.base, args, { ...flags, output });
    }
    if (flags.requests && flags.cluster) {
      const { diffCluster } = await import("./diff/rehearsal/command.ts");
      return diffCluster({ ...flags, output }, args);
    }
    if (args.length > 2) {
      throw new UsageError("too many arguments", "Pass OLD and NEW, or --base with any number of paths.");
    }
    if (!flags.requests) return compare(flags, args, output === "json");
    const { diffRequests } = await import("./diff/requests.ts");
    return diffRequests(loadVersions(flags, args), { ...flags, output });
  },
});
