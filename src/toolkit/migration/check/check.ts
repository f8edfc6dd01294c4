/** Renders the input with the annotation libraries and builds the report. */
import { HELM_SETTINGS, withSettingPaths } from "../../../common/setting-paths.ts";
import { mergeAll, PODS_ALIAS } from "../../../engine/config/index.ts";
import { capabilitiesOf } from "../../../adapters/haproxy/index.ts";
import { joinBlocks } from "../../../engine/plan/index.ts";
import type { RenderResult } from "../../../engine/render/index.ts";
import { compile } from "../../input/compile.ts";
import { type Loaded, loadObjects } from "../../input/loading.ts";
import { loadStores } from "../../input/resources.ts";
import { InputError } from "../../../common/input-error.ts";
import { assertValid, ofFile, ofTemplate } from "../../input/problems.ts";
import { applyEvents, applyLibraries, describeObject, renderFailure, VERDICTS, worstVerdict } from "./findings.ts";
import { textAt } from "./gateway/objects.ts";
import { renderedObjects, renderFindings } from "./gateway/rendering.ts";
import { GatewayCheck } from "./gateway/subjects.ts";
import { goAnnotationFindings } from "./go/annotations.ts";
import { loadGoCatalog } from "./go/catalog.ts";
import { translateGoValues } from "./go/values.ts";
import { classOf, noteUnusedClasses, nothingFound } from "./input.ts";
import { type Probe, probesOf, type Site } from "./probes.ts";
import type { Dialect, Finding, Input, Report, Rules, Subject, Translation } from "./types.ts";
import {
  applyValues,
  classesOf,
  configOf,
  extraContextOf,
  nestValues,
  oldScopeOf,
  type Settings,
  settingsOf,
  suggestOptIns,
  suggestValues,
} from "./values.ts";

const CONTROLLER_NAME = "haproxy-haptic.org/controller";

interface Options {
  readonly classes?: readonly string[];
  readonly accept?: readonly string[];
  readonly namespace?: string | undefined;
  /**
   * Default: the annotations of every supported controller are enabled, with the translated settings of the old
   * controller.
   */
  readonly settings?: Settings | undefined;
  /** The Helm values of a release of Go HAPTIC. */
  readonly goValues?: object | undefined;
}

function loadWithRules(
  input: Input,
  rules: Rules,
  { classes = [], namespace, settings }: Options,
  migration: object,
): Loaded {
  // The keys of findings come from Events, so paths stay short until `conclude`.
  const extraContext = {
    ...settings?.extraContext,
    settingsPath: "extraContext",
    migration: { classes, ...migration },
  };
  const spec = mergeAll([rules.spec, { templatingSettings: { extraContext } }]);
  return loadObjects({ ...input, objects: [configOf(spec, settings), ...input.objects] }, "the input", {
    bundled: [...rules.dialects, ...(settings?.libraries ?? [])],
    namespace,
  });
}

interface Rendered {
  readonly result: RenderResult;
  readonly warnings: readonly string[];
  /** The render errors of the checked objects, by object. */
  readonly failures: ReadonlyMap<string, string>;
}

/** The report and the requests of `--compare` are rendered for all objects at once, so their errors name none. */
function blameLargest({ objects }: Input, kind: string): InputError["problems"] {
  const sizes = objects
    .map(({ object }) => object)
    .filter((object) => object.kind === kind)
    .map((object) => ({ object, size: JSON.stringify(object).length }));
  const [largest] = sizes.sort((a, b) => b.size - a.size);
  if (largest === undefined) return [];
  const { namespace = "", name } = largest.object.metadata;
  const advice = `Split it if it has thousands of paths, or check fewer objects with --namespace or --class.`;
  return [
    ofFile(
      describeObject({ kind, namespace, name }),
      `The input is too large, and this is its largest ${kind}. ${advice}`,
    ),
  ];
}

/**
 * Throws if anything other than a checked object fails to render, because its missing Events would look like a pass.
 */
async function render(
  loaded: Loaded,
  { subject }: Rules,
  input: Input,
  kinds: readonly string[] = [subject.kind],
): Promise<Rendered> {
  const { stores, warnings } = loadStores(loaded);
  const snapshot = stores.snapshot();
  const service = (await compile(loaded)).createService();
  const { result, problems, isolated } = await service.render(
    { renderMode: "reconcile", capabilities: capabilitiesOf("3.4"), snapshot, haproxyPods: snapshot.alias(PODS_ALIAS) },
    new AbortController().signal,
  );
  if (result !== undefined && isolated.every(({ object }) => kinds.includes(object.kind))) {
    const failures = isolated.map(({ object: { kind, metadata }, problem }): [string, string] => [
      describeObject({ kind, namespace: metadata.namespace ?? "", name: metadata.name }),
      problem.message,
    ]);
    return { result, warnings: warnings.map(({ text }) => text), failures: new Map(failures) };
  }
  throw new InputError([
    ...(problems.some(({ code }) => code === "HAPTIC_E_TEMPLATE_LIMIT") ? blameLargest(input, subject.kind) : []),
    ...problems.map(ofTemplate),
    ...isolated.map(({ source, id, problem }) => ofFile(`${source} ${id}`, problem.message)),
  ]);
}

const readJson = ({ plan }: RenderResult, name: string): unknown =>
  JSON.parse(joinBlocks(plan.files.get(`general/${name}`)!.blocks).toString());

async function translateSettings(input: Input, rules: Rules, options: Options): Promise<Translation> {
  const { result } = await render(
    loadWithRules(input, rules, { ...options, settings: undefined }, { translate: true }),
    rules,
    input,
  );
  return readJson(result, "migration-values.json") as Translation;
}

export async function deriveProbes(input: Input, rules: Rules, options: Options): Promise<Probe[]> {
  const { result } = await render(
    loadWithRules(input, rules, options, { translate: true, probes: true }),
    rules,
    input,
  );
  const probes = probesOf(readJson(result, "migration-requests.json") as Site[]);
  if (probes.length === 0) throw nothingFound(input);
  return probes;
}

function conclude(subject: Subject, failure: string | undefined, { accept = [] }: Options): Report["objects"][number] {
  const findings = subject.findings.map((finding): Finding =>
    finding.status !== "same" && accept.includes(finding.key) ? { ...finding, accepted: true } : finding,
  );
  if (failure !== undefined) findings.push(renderFailure(subject, failure));
  return {
    ...subject,
    verdict: worstVerdict(findings),
    findings: withSettingPaths(findings, { settingsPath: HELM_SETTINGS }),
  };
}

/** `differences` replace the findings that call the same annotation unchanged. */
async function checkIngresses(
  input: Input,
  rules: Rules,
  options: Options,
  differences: readonly Finding[] = [],
): Promise<Omit<Report, "summary">> {
  const translation = await translateSettings(input, rules, options);
  const translated = nestValues(translation);
  const unused = translation.unusedDialects;
  const libraries = rules.dialects.filter((name) => !unused.includes(name));
  const settings = options.settings ?? {
    libraries,
    extraContext: extraContextOf(translated),
    values: translated,
  };
  const loaded = loadWithRules(
    input,
    // The report's templates import from nginx-ingress.
    { ...rules, dialects: [...libraries, "nginx-ingress"] },
    { ...options, settings },
    { old: oldScopeOf(translated), classesOf: classesOf(translated), libraries: settings.libraries, unused },
  );
  const { result, warnings, failures } = await render(loaded, rules, input);
  const subjects = [...(readJson(result, "migration.json") as Subject[]), ...translation.subjects];
  if (!subjects.some(({ kind }) => kind === rules.subject.kind)) throw nothingFound(input);

  const events = Map.groupBy(result.effects.events.values(), ({ object }) => describeObject(object));
  const byKey = new Map(differences.map((each) => [`${each.object} ${each.key}`, each]));
  const withDifference = (finding: Finding): Finding =>
    ["same", "different"].includes(finding.status)
      ? { ...finding, ...byKey.get(`${finding.object} ${finding.key}`) }
      : finding;
  const objects = subjects.map((subject) => {
    const findings = applyEvents(subject, events, rules, input).map((finding) =>
      applyValues(applyLibraries(withDifference(finding), settings.libraries), translation, settings),
    );
    return conclude({ ...subject, findings }, failures.get(describeObject(subject)), options);
  });

  const notes = [...input.notes, ...translation.notes, ...warnings];
  const classes = [...new Set(subjects.flatMap((subject) => subject.class ?? []))].sort();
  if (classes.length > 1) {
    notes.push(
      `The classes ${JSON.stringify(classes)} were checked as one release. Use --class to keep internal and public classes apart.`,
    );
  }
  const dialects = loaded.spec.templatingSettings?.extraContext?.["annotationDialects"] as Record<string, Dialect>;
  return {
    objects,
    helmValues: mergeAll([suggestValues(objects, dialects), translated]),
    optInValues: suggestOptIns(objects, new RegExp(rules.events.optIn)),
    notes,
  };
}

async function checkGateways(
  check: GatewayCheck,
  input: Input,
  rules: Rules,
  options: Options & { readonly settings: Settings },
): Promise<Report["objects"]> {
  if (check.checked.size === 0) return check.subjects(new Map()).map((each) => conclude(each, undefined, options));
  const { libraries, extraContext } = options.settings;
  const gatewayClass = { enabled: false, controllerName: CONTROLLER_NAME };
  const spec = { templatingSettings: { extraContext: { ...extraContext, gatewayClass } } };
  const objects = [configOf(spec, options.settings), ...renderedObjects(check, CONTROLLER_NAME)];
  const loaded = loadObjects({ ...input, objects }, "the input", {
    bundled: [...libraries, "gateway"],
    namespace: options.namespace,
  });
  const kinds = [...new Set([...check.checked.keys()].map(({ kind }) => kind))];
  const { result, failures } = await render(loaded, rules, input, kinds);
  const disabled = libraries.includes("gateway") ? undefined : "The values do not enable the library gateway.";
  return check
    .subjects(renderFindings(result, rules, input))
    .map((subject) => conclude(subject, failures.get(describeObject(subject)) ?? disabled, options));
}

export async function checkMigration(input: Input, rules: Rules, given: Options = {}): Promise<Report> {
  assertValid(input.problems);
  const go = given.goValues && translateGoValues(given.goValues, given.settings);
  const options = { ...given, settings: given.settings ?? (go && settingsOf(go.helmValues)) };
  const { classes = [], namespace } = options;
  const gateways = new GatewayCheck(input, rules, classes, namespace);
  const hasIngresses = input.objects.some(
    ({ object }) => object.kind === rules.subject.kind && (classes.length === 0 || classes.includes(classOf(object))),
  );
  if (!hasIngresses && !gateways.hasSelection) throw nothingFound(input);
  const report = hasIngresses
    ? await checkIngresses(input, rules, options, goAnnotationFindings(gateways.index, go !== undefined))
    : { objects: [], helmValues: {}, optInValues: {}, notes: input.notes };
  const settings = options.settings ?? settingsOf(report.helmValues);
  const objects = [
    ...report.objects,
    ...(go ? [conclude(go.subject, undefined, options)] : []),
    ...(await checkGateways(gateways, input, rules, { ...options, settings })),
  ];
  const { controller } = loadGoCatalog();
  const lacksGoValues = !go && input.objects.some(({ object }) => textAt(object, "spec", "controller") === controller);
  const goNote = "An IngressClass is Go HAPTIC's. Pass --go-values to check its Helm values and changed defaults.";
  const found = objects.map((each) => each.class);
  return {
    objects,
    summary: Object.fromEntries(
      VERDICTS.map((each) => [each, objects.filter(({ verdict }) => verdict === each).length]),
    ),
    helmValues: go?.helmValues ?? report.helmValues,
    optInValues: report.optInValues,
    notes: [
      ...report.notes,
      ...gateways.notes(),
      ...(lacksGoValues ? [goNote] : []),
      ...noteUnusedClasses(classes, found),
    ],
  };
}

/** The libraries and settings of the Helm values that `checkMigration` suggests. */
export async function suggestSettings(input: Input, rules: Rules, options: Options): Promise<Settings> {
  return settingsOf((await checkIngresses(input, rules, options)).helmValues);
}
