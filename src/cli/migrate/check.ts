/** Renders the input with the annotation libraries and builds the report. */
import { EMPTY_CONFIG, mergeAll, parseObjects, PODS_ALIAS } from "../../config/index.ts";
import { UsageError } from "../../errors.ts";
import { capabilitiesOf } from "../../haproxy/index.ts";
import { joinBlocks } from "../../plan/index.ts";
import type { RenderResult } from "../../render/index.ts";
import { compile } from "../input/compile.ts";
import { type Loaded, loadObjects } from "../input/loading.ts";
import { loadStores } from "../input/resources.ts";
import { InputError } from "../output/errors.ts";
import { ofFile, ofTemplate } from "../output/problems.ts";
import { applyEvents, applyLibraries, describeObject, VERDICTS, worstVerdict } from "./findings.ts";
import type { Dialect, Finding, Input, Report, Rules, Subject } from "./types.ts";
import { type Settings, suggestOptIns, suggestValues } from "./values.ts";

interface Options {
  readonly classes?: readonly string[];
  readonly accept?: readonly string[];
  readonly namespace?: string | undefined;
  /** Default: every dialect, with default settings. */
  readonly settings?: Settings | undefined;
}

function loadWithRules(input: Input, rules: Rules, { classes = [], namespace, settings }: Options): Loaded {
  const extraContext = { ...settings?.extraContext, migration: { classes } };
  const spec = mergeAll([rules.spec, { templatingSettings: { extraContext } }]);
  const config = parseObjects(JSON.stringify({ ...EMPTY_CONFIG, spec }), "migrate-check.yaml");
  return loadObjects({ ...input, objects: [...config.objects, ...input.objects] }, "the input", {
    bundled: [...rules.dialects, ...(settings?.libraries ?? [])],
    namespace,
  });
}

/** Throws if any object fails to render: its lack of Events would look like a pass. */
async function render(loaded: Loaded): Promise<{ result: RenderResult; warnings: string[] }> {
  const { stores, warnings } = loadStores(loaded);
  const snapshot = stores.snapshot();
  const service = (await compile(loaded)).createService();
  const { result, problems, isolated } = await service.render(
    { renderMode: "reconcile", capabilities: capabilitiesOf("3.4"), snapshot, haproxyPods: snapshot.alias(PODS_ALIAS) },
    new AbortController().signal,
  );
  if (result !== undefined && isolated.length === 0) return { result, warnings: warnings.map(({ text }) => text) };
  throw new InputError([
    ...problems.map(ofTemplate),
    ...isolated.map(({ source, id, problem }) => ofFile(`${source} ${id}`, problem.message)),
  ]);
}

export async function checkMigration(input: Input, rules: Rules, options: Options = {}): Promise<Report> {
  const loaded = loadWithRules(input, rules, options);
  const { result, warnings } = await render(loaded);
  const subjects = JSON.parse(
    joinBlocks(result.plan.files.get("general/migration.json")!.blocks).toString(),
  ) as Subject[];
  if (!subjects.some(({ kind }) => kind === rules.subject.kind))
    throw new UsageError(`no ${rules.subject.kind} found`, "Check -f, --namespace and --class.");

  const events = Map.groupBy(result.effects.events.values(), ({ object }) => describeObject(object));
  const accept = (finding: Finding): Finding =>
    finding.status !== "same" && options.accept?.includes(finding.key) ? { ...finding, accepted: true } : finding;
  const objects = subjects.map((subject) => {
    const findings = applyEvents(subject, events, rules, input)
      .map((finding) => applyLibraries(finding, options.settings?.libraries ?? rules.dialects))
      .map(accept);
    return { ...subject, verdict: worstVerdict(findings), findings };
  });

  const notes = [...input.notes, ...warnings];
  const classes = [...new Set(subjects.flatMap((subject) => subject.class ?? []))].sort();
  if (classes.length > 1)
    notes.push(
      `The classes ${JSON.stringify(classes)} were checked as one release. Use --class to keep internal and public classes apart.`,
    );
  const dialects = loaded.spec.templatingSettings?.extraContext?.["migrationCoverage"] as Record<string, Dialect>;
  return {
    objects,
    summary: Object.fromEntries(
      VERDICTS.map((each) => [each, objects.filter(({ verdict }) => verdict === each).length]),
    ),
    helmValues: suggestValues(objects, dialects),
    optInValues: suggestOptIns(objects, new RegExp(rules.events.optIn)),
    notes,
  };
}
