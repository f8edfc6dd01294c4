/**
 * Renders the input with the annotation libraries and builds the report. That takes these renders:
 *
 * 1. `translateSettings` turns the old controller's settings into Helm values.
 * 2. `checkIngresses` renders the Ingresses and Traefik's objects, and collects their findings. It renders them again if
 *    one has a guard whose library stays off.
 * 3. `checkGateways` does the same for Gateway API objects.
 *
 * The last two use the values that the user passed, or else those translated from Go HAPTIC's values. Without either,
 * the second render uses the values of the first, and the third those that the report suggests.
 */
import { HELM_SETTINGS, withSettingPaths } from "../../../common/setting-paths.ts";
import { mergeAll } from "../../../engine/config/index.ts";
import { loadObjects } from "../../input/loading.ts";
import { withServerCertificates } from "../../input/model/server-certificates.ts";
import { assertValid } from "../../input/problems.ts";
import {
  applyEvents,
  applyLibraries,
  describeObject,
  failUnread,
  type Notice,
  renderFailure,
  VERDICTS,
  worstVerdict,
} from "./findings.ts";
import { idOf, textAt } from "./gateway/objects.ts";
import { renderedObjects, renderFindings } from "./gateway/rendering.ts";
import { GatewayCheck } from "./gateway/subjects.ts";
import { goAnnotationFindings } from "./go/annotations.ts";
import { loadGoCatalog } from "./go/catalog.ts";
import { translateGoValues } from "./go/values.ts";
import { classOf, loadSpec, noteUnusedClasses, nothingFound } from "./input.ts";
import { findNginxReleases } from "./nginx/chart.ts";
import { applyEngineSwitches, applyGlobalRules, suggestCoraza } from "./nginx/modsecurity.ts";
import { type Probe, probesOf, type Site } from "./probes.ts";
import { loadWithRules, type Options, readJson, render } from "./rendering.ts";
import { createLocator } from "./review/locations.ts";
import { reviewNetworkPolicies } from "./review/network-policies.ts";
import { divideUnread, listUnreadAnnotations } from "./review/not-checked.ts";
import { reviewReleases, withReleases } from "./review/releases.ts";
import { gatewayFindings, sharedHostFindings } from "./traefik/gateways.ts";
import { forGatewayCheck, isInstallation, MIDDLEWARE_TYPES, withSelection } from "./traefik/input.ts";
import { isTraefikKind, type Selection, selectTraefik } from "./traefik/selection.ts";
import { TraefikFindings, withMiddlewareFaults } from "./traefik/subjects.ts";
import { addTraefikSettings, describeWorkload } from "./traefik/translation.ts";
import type { Dialect, Finding, Input, Report, Rules, Subject, Translation } from "./types.ts";
import { applyUnreadGuards, mayBeUnread, renderUnreadGuards, UNREAD_REASON } from "./unread-guards.ts";
import {
  applyValues,
  classesOf,
  configOf,
  extraContextOf,
  get,
  nestValues,
  oldScopeOf,
  type Settings,
  settingsOf,
  suggestOptIns,
  suggestValues,
} from "./values.ts";

const CONTROLLER_NAME = "haproxy-haptic.org/controller";

async function translateSettings(
  input: Input,
  rules: Rules,
  options: Options,
  traefik?: Selection,
): Promise<Translation> {
  const migration = { translate: true, traefik: traefik && describeWorkload(traefik) };
  const { result } = await render(
    loadWithRules(input, rules, { ...options, settings: undefined }, migration),
    rules,
    input,
  );
  const translation = readJson(result, "migration-values.json") as Translation;
  return traefik ? addTraefikSettings(translation, traefik, input) : translation;
}

export async function deriveProbes(input: Input, given: Rules, options: Options): Promise<Probe[]> {
  const { classes = [], namespace } = options;
  const traefik = selectTraefik(new GatewayCheck(input, given, classes, namespace), classes);
  const ingressRoutes = traefik?.objects.map(({ object }) => object).filter(({ kind }) => kind === "IngressRoute");
  const rules = traefik
    ? {
        ...given,
        dialects: [...given.dialects, "traefik"],
        spec: mergeAll([given.spec, loadSpec("migrate-traefik.yaml")]),
      }
    : given;
  const migration = { translate: true, probes: true, ingressRoutes };
  const { result } = await render(loadWithRules(input, rules, options, migration), rules, input);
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

/** The subjects of one or more renders, before their verdicts. */
interface Checked {
  readonly subjects: readonly Subject[];
  /** The render errors, by object. */
  readonly failures: ReadonlyMap<string, string>;
  readonly translation?: Translation | undefined;
}

type CheckedIngresses = Checked & Pick<Report, "helmValues" | "notes">;

/** `differences` replace the findings that call the same annotation unchanged. */
async function checkIngresses(
  input: Input,
  rules: Rules,
  options: Options,
  differences: readonly Finding[] = [],
  traefik?: Selection,
): Promise<CheckedIngresses> {
  const translation = await translateSettings(input, rules, options, traefik);
  const translated = nestValues(translation);
  const unused = translation.unusedDialects;
  // The dialects that the report can speak about, whether or not the user's values enable them.
  const libraries = rules.dialects.filter((name) => !unused.includes(name));
  // Without values, turn on all of them, because only this render shows which ones the Ingresses need.
  const settings = options.settings ?? {
    libraries: traefik ? [...libraries, "traefik"] : libraries,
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
  const ownKinds = input.objects.flatMap(({ object }) => (isTraefikKind(object) ? object.kind : []));
  const { result, warnings, failures } = await render(loaded, rules, input, [rules.subject.kind, ...new Set(ownKinds)]);
  const ingresses = readJson(result, "migration.json") as Subject[];
  if (ingresses.length === 0 && !traefik) throw nothingFound(input);
  const ofTraefik = traefik && new TraefikFindings(traefik, settings, input);
  // Unlike `settings`, this has only what the values turn on, without the dialects that were added on trial.
  const enabled = (options.settings ?? settingsOf(translated)).libraries;
  const subjects = [...(ofTraefik?.declare(ingresses, enabled) ?? ingresses), ...translation.subjects];

  const ownEvents = result.effects.events.values().filter(({ reason }) => reason !== UNREAD_REASON);
  const events = withMiddlewareFaults(Map.groupBy(ownEvents, ({ object }) => describeObject(object)));
  const byKey = new Map(differences.map((each) => [`${each.object} ${each.key}`, each]));
  const withDifference = (finding: Finding): Finding =>
    ["same", "different"].includes(finding.status)
      ? { ...finding, ...byKey.get(`${finding.object} ${finding.key}`) }
      : finding;
  const checked = subjects.map((subject) => {
    const findings = applyEvents(subject, events, rules, input).map((finding) => {
      const weighed = ofTraefik?.weigh(finding) ?? finding;
      const withLibraries = applyLibraries(withDifference(weighed), settings.libraries);
      return applyValues(applyGlobalRules(withLibraries, settings), translation, settings);
    });
    return { ...subject, findings: [...findings, ...(ofTraefik?.portFindings(subject) ?? [])] };
  });
  const context = loaded.spec.templatingSettings?.extraContext ?? {};
  const helmValues = mergeAll([
    suggestValues(checked, context["annotationDialects"] as Record<string, Dialect>),
    translated,
  ]);
  const installed = options.settings ?? settingsOf(helmValues);
  const unread = mayBeUnread(checked, context["unreadGuards"] as object, installed)
    ? await renderUnreadGuards(input, rules, { ...options, settings: installed })
    : new Map<string, Notice[]>();

  const notes = [...input.notes, ...translation.notes, ...warnings];
  const classes = [...new Set(subjects.flatMap((subject) => subject.class ?? []))].sort();
  // Traefik serves objects without a class together with those of its class.
  if (classes.filter((name) => name !== "" || !traefik).length > 1) {
    notes.push(
      `The classes ${JSON.stringify(classes)} were checked as one release. Use --class to keep internal and public classes apart.`,
    );
  }
  return {
    subjects: checked.map((subject) => applyUnreadGuards(subject, unread)),
    failures,
    translation,
    helmValues,
    notes,
  };
}

async function checkGateways(
  check: GatewayCheck,
  input: Input,
  rules: Rules,
  { settings, namespace }: Options & { readonly settings: Settings },
  traefik: Selection | undefined,
): Promise<Checked> {
  if (check.checked.size === 0) return { subjects: check.subjects(new Map(), settings), failures: new Map() };
  const { libraries, extraContext, values } = settings;
  const sharedClass = textAt(values, "sharedAddress", "className");
  const sharesAddress = check.checked.values().some((name) => name !== "" && name === sharedClass);
  // The chart copies these values into the settings.
  const shared = sharesAddress ? { sharedAddress: get(values, "sharedAddress") } : {};
  const gatewayClass = { enabled: false, controllerName: CONTROLLER_NAME };
  const spec = { templatingSettings: { extraContext: mergeAll([{ ...extraContext, gatewayClass }, shared]) } };
  const objects = [
    configOf(spec, settings),
    ...renderedObjects(check, CONTROLLER_NAME, sharesAddress ? sharedClass : undefined),
  ];
  const loaded = loadObjects({ ...input, objects }, "the input", {
    bundled: [...libraries, "gateway", ...(sharesAddress ? ["shared-address"] : [])],
    namespace,
  });
  const kinds = [...new Set([...check.checked.keys()].map(({ kind }) => kind))];
  const { result, failures } = await render(loaded, rules, input, kinds);
  const sharing = [...check.checked].flatMap(([object, name]) => (sharesAddress && name === sharedClass ? object : []));
  const findings = renderFindings(result, rules, input);
  if (traefik) findings.push(...gatewayFindings(traefik), ...sharedHostFindings(sharing, traefik));
  const byObject = Map.groupBy(findings, ({ object }) => object);
  const subjects = check.subjects(byObject, settings);
  if (libraries.includes("gateway")) return { subjects, failures };
  const disabled = subjects.map(
    (each) => [describeObject(each), "The values do not enable the library gateway."] as const,
  );
  return { subjects, failures: new Map([...disabled, ...failures]) };
}

/** Adds what concerns no single API: network policies, and annotations and values that nothing has read. */
function review(
  { subjects, failures, translation }: Checked,
  { index, checked, sources }: GatewayCheck,
  rules: Rules,
  options: Options,
): Pick<Report, "objects" | "notChecked"> {
  const unread = divideUnread(listUnreadAnnotations(subjects, index, rules), rules);
  const pods = translation?.pods ?? [];
  const network = reviewNetworkPolicies(index, {
    pods,
    isComplete: checked.size === 0 && pods.length > 0 && pods.every(({ labels }) => Object.keys(labels).length > 1),
    routeNamespaces: new Set(
      subjects.filter(({ kind }) => /^Ingress|Route$/.test(kind)).map(({ namespace }) => namespace),
    ),
  });
  const locate = createLocator(sources);
  const objects = [...subjects, ...network.subjects].map((subject) => {
    const id = describeObject(subject);
    const findings = [...subject.findings.map(failUnread), ...(unread.findings.get(id) ?? [])].map(locate);
    return conclude({ ...subject, findings }, failures.get(id), options);
  });
  return { objects, notChecked: [...unread.notChecked, ...network.notChecked] };
}

export async function checkMigration(read: Input, rules: Rules, given: Options = {}): Promise<Report> {
  assertValid(read.problems);
  const go = given.goValues && translateGoValues(given.goValues, given.settings);
  const options = { ...given, settings: given.settings ?? (go && settingsOf(go.helmValues)) };
  const { classes = [], namespace } = options;
  // This first check only finds Traefik's objects. The one below, which is reported, leaves them to `checkIngresses`.
  const all = new GatewayCheck(read, rules, classes, namespace);
  const traefik = selectTraefik(all, classes, options.traefikValues);
  const users = [...all.index.all, ...(traefik?.objects.map(({ object }) => object) ?? [])];
  const input = read.isFromFiles ? await withServerCertificates(read, users, options.settings?.extraContext) : read;
  const readsTraefik = traefik !== undefined && (options.settings?.libraries.includes("traefik") ?? true);
  const releases = findNginxReleases(all.index, options.nginxValues);
  const gateways = new GatewayCheck(forGatewayCheck(input, traefik, all), rules, classes, namespace, {
    isReported: (object) =>
      releases.some(({ source }) => idOf(source) === idOf(object)) ||
      (traefik !== undefined && (isTraefikKind(object) || isInstallation(object, traefik))),
    filterTypes: readsTraefik ? MIDDLEWARE_TYPES : [],
  });
  const hasIngresses = input.objects.some(
    ({ object }) => object.kind === rules.subject.kind && (classes.length === 0 || classes.includes(classOf(object))),
  );
  if (!hasIngresses && !traefik && !gateways.hasSelection) throw nothingFound(read);
  const differences = goAnnotationFindings(gateways.index, go !== undefined);
  const complete = withReleases(withSelection(input, traefik), releases, all);
  const report: CheckedIngresses =
    hasIngresses || traefik
      ? await checkIngresses(complete, rules, options, differences, traefik)
      : { subjects: [], failures: new Map<string, string>(), helmValues: {}, notes: input.notes };
  // Gateways will run in the same release as the Ingresses, so they get the values suggested for those.
  const settings = options.settings ?? settingsOf(report.helmValues);
  const ofGateways = await checkGateways(gateways, input, rules, { ...options, settings }, traefik);
  const ofReleases = report.translation ? reviewReleases(releases, all.index, report.translation) : [];
  const withGenerated = [...all.index.all, ...complete.objects.map(({ object }) => object)];
  const ofIngresses = applyEngineSwitches(report.subjects, withGenerated);
  const subjects = [...ofIngresses, ...ofReleases, ...(go ? [go.subject] : []), ...ofGateways.subjects];
  const failures = new Map([...report.failures, ...ofGateways.failures]);
  const { objects, notChecked } = review({ ...report, subjects, failures }, all, rules, options);
  const coraza = suggestCoraza(report.subjects, withGenerated, settings.values ?? {});
  const optIns = suggestOptIns(report.subjects, new RegExp(rules.events.optIn), settings);
  const { controller } = loadGoCatalog();
  const lacksGoValues = !go && input.objects.some(({ object }) => textAt(object, "spec", "controller") === controller);
  const goNote = "An IngressClass is Go HAPTIC's. Pass --go-values to check its Helm values and changed defaults.";
  const found = [...objects.map((each) => each.class), ...(traefik ? ["traefik", ...traefik.ingressClasses] : [])];
  const notes = [...report.notes, ...coraza.notes, ...gateways.notes()];
  if (lacksGoValues) notes.push(goNote);
  notes.push(...noteUnusedClasses(classes, found));
  const count = (verdict: string): number => objects.filter((each) => each.verdict === verdict).length;
  return {
    objects,
    summary: Object.fromEntries(VERDICTS.map((verdict) => [verdict, count(verdict)])),
    helmValues: go?.helmValues ?? report.helmValues,
    optInValues: mergeAll([optIns, coraza.optInValues]),
    notChecked,
    notes,
  };
}

/** The libraries and settings of the Helm values that `checkMigration` suggests. */
export async function suggestSettings(input: Input, rules: Rules, options: Options): Promise<Settings> {
  return settingsOf((await checkIngresses(input, rules, options)).helmValues);
}
