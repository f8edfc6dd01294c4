/**
 * Converts Ingresses, and keeps only the results that a comparison with them confirms. Each Ingress is a candidate.
 *
 * A round builds the routes of all remaining candidates, and sends the same requests to both forms. If the responses
 * differ, the candidate gets a second try with annotations instead of filters. If they differ again, it gets a reason
 * and drops out. Rounds repeat until one changes nothing.
 */
import { listWarnings, nameOf, type Warning } from "../../../diagnosis/explain/index.ts";
import type { KubeObject } from "../../../engine/stores/index.ts";
import { compareMove, type SiteComparison } from "../../comparison/index.ts";
import { allHostsOf, type Candidate, Converter, IRRELEVANT, type Output } from "./converter.ts";
import { hostnamesOf } from "./existing.ts";
import type { Rendered } from "./installation.ts";
import type { IngressState } from "./move/hosts.ts";
import { planSteps } from "./move/procedure.ts";
import { rehearseCreation, type RehearsalOptions, rehearseMove } from "./rehearsal.ts";
import { hostsOf, isRoot } from "./rules.ts";
import { referenceId, specOf } from "./objects.ts";
import type { Conversion, IngressResult } from "./types.ts";

export interface ConversionOptions extends RehearsalOptions {
  /** Matches the annotations of controllers that no library reads. */
  readonly foreign: RegExp;
  /** Keeps an Ingress whose routes differ, unless they lack a guard. */
  readonly allowDifferences: boolean;
  /** Where the steps expect the objects. */
  readonly file: string;
  /** Called with the work that starts now. `onProgress` then counts its parts, if it has any. */
  readonly onStage?: (stage: string) => void;
}

/** What was last compared for a candidate, and the result. */
type Checked = Map<Candidate, SiteComparison & { readonly fingerprint: string }>;

/** Why the candidate's routes cannot replace it. `problem` is a warning about one of them. */
function findObjection(
  candidate: Candidate,
  problem: Warning | undefined,
  allowDifferences: boolean,
): string | undefined {
  const { differences, unverified, existingRoutes } = candidate;
  const [existing] = existingRoutes;
  const isExposed = differences.some((each) => each.isExposed);
  if (problem === undefined && differences.length === 0) {
    // The paths of an Ingress have the same guards, so one of them shows whether those were kept.
    const isReached = unverified.length === 0 || unverified.length < writtenRoutesOf(candidate).length;
    if (allowDifferences || isReached) return undefined;
    return "No request reached its paths. Pass --allow-differences, and try its routes by hand.";
  }
  if (existing !== undefined) {
    const isServed = !problem && !isExposed && !differences.some(({ field }) => field === "status");
    if (allowDifferences && isServed) return undefined;
    return (
      `The Gateway already has ${nameOf(existing)} for its host, and answers differently. ` +
      "Correct the host's routes by hand. If they get no requests yet, delete them and convert again."
    );
  }
  if (problem !== undefined) return `Its ${problem.object} would have a problem: ${problem.message}`;
  if (isExposed) return "Its routes would lack an access check. Convert it by hand.";
  if (allowDifferences) return undefined;
  return "Its routes would behave differently. If that is acceptable, pass --allow-differences.";
}

const writtenRoutesOf = ({ routes }: Candidate): Candidate["routes"] =>
  routes.filter(({ backend, isLocation }) => backend && !isLocation);

/** For each candidate, a text that changes whenever the objects that serve its hosts do. */
function fingerprintAll(
  { wildcards }: Converter,
  { byCandidate, usesDefaultCertificate }: Output,
): Map<Candidate, string> {
  // Routes for wildcards also serve other candidates' hosts.
  const hasWildcard = ({ routes }: Candidate): boolean => routes.some((route) => wildcards.includes(route));
  const shared = [...byCandidate.keys()].filter(hasWildcard).map((each) => byCandidate.get(each));
  const context = JSON.stringify([shared, usesDefaultCertificate]);
  const fingerprints = new Map<Candidate, string>();
  for (const [candidate, objects] of byCandidate) {
    const contents = objects.map(({ metadata, spec }) => [metadata, { ...(spec as object), parentRefs: [] }]);
    fingerprints.set(candidate, context + JSON.stringify(contents));
  }
  return fingerprints;
}

/** Stores a comparison's result in the candidate. Returns false if it must be compared again, with annotations. */
function applyResult(
  candidate: Candidate,
  result: SiteComparison,
  warnings: readonly Warning[],
  { installation, allowDifferences }: ConversionOptions,
): boolean {
  const problem = warnings.find(
    ({ reason, message }) =>
      !IRRELEVANT.test(reason) && reason !== "AnnotationUnused" && !candidate.notes.includes(message),
  );
  const differences = problem ? [] : result.differences;
  candidate.differences = differences.map(({ before, after, ...rest }) => ({
    ...rest,
    ingress: before,
    gateway: after,
  }));
  const unreached = writtenRoutesOf(candidate).filter(({ match, id }) => match === "regex" && !result.reached.has(id));
  candidate.unverified = unreached.map((route) => route.host + route.written);

  const lost = result.certificates.find(
    ({ before }) => before !== referenceId(installation.context.defaultCertificate),
  );
  const mayRetry = !lost && candidate.style === "standard" && candidate.existingRoutes.length === 0;
  if (mayRetry && (problem || differences.length > 0)) {
    candidate.style = "annotations";
    return false;
  }
  const objection = lost
    ? `The Gateway's listener for ${lost.host} ${lost.after ? `serves ${lost.after} instead of` : "does not serve"} the Secret ${lost.before}. Remove that listener, or use the same Secret in both.`
    : findObjection(candidate, problem, allowDifferences);
  if (objection !== undefined) candidate.reasons.push(objection);
  return true;
}

/** Compares the candidates whose objects have changed. Returns whether all of them stay as they are. */
async function checkRound(
  converter: Converter,
  output: Output,
  ingresses: Rendered,
  checked: Checked,
  options: ConversionOptions,
): Promise<boolean> {
  const { installation } = options;
  const { target, servicesByAddress } = installation;
  const { byCandidate } = output;
  const fingerprints = fingerprintAll(converter, output);
  const hasChanged = (each: Candidate): boolean => checked.get(each)?.fingerprint !== fingerprints.get(each);
  const pending = [...byCandidate.keys()].filter((each) => each.routes.length > 0 && hasChanged(each));
  if (pending.length === 0) return true;

  options.onStage?.("Comparing the new routes");
  const rendered = await installation.renderInstead(output.objects);
  const names = new Set([...byCandidate.values()].flat().map(nameOf));
  const warnings = Map.groupBy(listWarnings(rendered.outcome, names), ({ object }) => object);
  const sites = pending.map((each) => ({
    object: nameOf(each.ingress),
    hosts: allHostsOf(each).map((host) => ({ host, scheme: output.gateway.schemeFor(host) })),
  }));
  const gateway = referenceId(target);
  const results = await compareMove(ingresses, rendered, sites, { ...options, gateway, servicesByAddress });
  const warningsOf = (object: KubeObject): Warning[] => warnings.get(nameOf(object)) ?? [];
  for (const [index, candidate] of pending.entries()) {
    const result = results[index]!;
    const isSettled = applyResult(candidate, result, byCandidate.get(candidate)!.flatMap(warningsOf), options);
    if (isSettled) checked.set(candidate, { ...result, fingerprint: fingerprints.get(candidate)! });
    else checked.delete(candidate);
  }
  return pending.every((each) => checked.has(each) && each.reasons.length === 0);
}

function generalNotes({ installation }: ConversionOptions, output: Output): string[] {
  const { objects, usesDefaultCertificate, gateway } = output;
  const { target, existing, isFromFiles } = installation;
  const hasKind = (kind: string): boolean => objects.some((object) => object.kind === kind);
  const notes: string[] = [];
  if (usesDefaultCertificate && !installation.hasDefaultCertificate) {
    const secret = referenceId(installation.context.defaultCertificate);
    notes.push(
      `The listener https needs the default certificate ${secret}, which is not in the input. Correct its name if necessary.`,
    );
  }
  if (isFromFiles && hasKind("ListenerSet")) {
    notes.push("ListenerSets need Gateway API 1.5. With an older version, pass --listeners gateway.");
  }
  if (objects.length > 0 && existing.gateway !== undefined) {
    notes.push(`The Gateway ${referenceId(target)} exists, and the routes are added to it.`);
    if (isFromFiles && hasKind("Gateway")) {
      notes.push(
        `This changes that Gateway, and the files have ${existing.routes.length} of its routes. Others were not checked, and may attach to a new listener without their access checks. Pass them and their policies with -f too.`,
      );
    }
  } else if (objects.length > 0 && isFromFiles) {
    notes.push(
      `The input has no Gateway ${referenceId(target)}. If an earlier run created it, pass that run's output with -f too.`,
    );
  }
  for (const parent of gateway.labelSelectors) {
    notes.push(`${parent} selects namespaces by label. Give the new ones that label.`);
  }
  notes.push(...output.notes);
  if (objects.flatMap(hostnamesOf).some((host) => host.startsWith("*."))) {
    notes.push("A route's wildcard also matches hosts with several labels, such as a.b.example.com.");
  }
  return notes;
}

function statesOf({ candidates }: Converter, { installation }: ConversionOptions): IngressState[] {
  return [
    ...candidates.map((each): IngressState => ({
      ingress: each.ingress,
      hosts: allHostsOf(each),
      completeHosts: each.routes.filter(isRoot).flatMap(hostsOf),
      state: each.reasons.length === 0 ? "converted" : "unconverted",
    })),
    ...installation.skipped.map((ingress): IngressState => {
      const { rules = [{}] } = specOf(ingress);
      const complete = rules.filter(({ http }) =>
        http?.paths?.some(({ path, pathType }) => path === "/" && pathType !== "Exact"),
      );
      const hostOf = ({ host = "" }): string => host;
      return { ingress, hosts: rules.map(hostOf), completeHosts: complete.map(hostOf), state: "skipped" };
    }),
  ];
}

function noteOnSNI(results: readonly SiteComparison[]): string[] {
  const hosts = [...new Set(results.flatMap(({ needingOwnSNI }) => [...needingOwnSNI]))];
  if (hosts.length === 0) return [];
  const list = hosts.slice(0, 3).join(", ") + (hosts.length > 3 ? ` and ${hosts.length - 3} more` : "");
  return [
    `HTTPS requests for ${list} get 421 or fail if the connection's SNI name is missing or that of another listener. ` +
      "The Ingresses served them. If a load balancer in front opens the TLS connections, make it send each request's host.",
  ];
}

function toResult({ ingress, reasons, differences, unverified, notes }: Candidate): IngressResult {
  const { namespace = "", name } = ingress.metadata;
  const converted = reasons.length === 0;
  return { namespace, name, converted, reasons, differences, unverified, notes: converted ? notes : [] };
}

/** Throws InputError or ConfigError. */
export async function convert(options: ConversionOptions): Promise<Conversion> {
  const { installation } = options;
  options.onStage?.("Rendering the Ingresses");
  const rendered = await installation.renderIngresses();
  const converter = new Converter(installation, rendered, options.foreign);
  const checked: Checked = new Map();
  let output: Output;
  let notes: string[] | undefined;
  do {
    output = converter.build(options.allowDifferences);
    if (await checkRound(converter, output, rendered, checked, options)) {
      options.onStage?.("Rehearsing their creation");
      notes = await rehearseCreation(output, options);
    }
  } while (notes === undefined);
  const results = [...output.byCandidate.keys()].flatMap((each) => checked.get(each) ?? []);
  const { target, existing, knowsCertificates } = installation;
  const { objects } = output;
  const states = statesOf(converter, options);
  options.onStage?.("Rehearsing the move");
  const move = await rehearseMove(states, objects, options);
  const assumptions = installation.assumed.map((each) => `The comparison assumes ${each}.`);
  return {
    objects,
    steps: planSteps({ target, existing, knowsCertificates, objects, file: options.file, ingresses: states }, move),
    ingresses: converter.candidates.map(toResult),
    requests: results.reduce((sum, { requests }) => sum + requests, 0),
    notes: [assumptions, generalNotes(options, output), noteOnSNI(results), notes, move.notes].flat(),
  };
}
