/** Converts Ingresses, and keeps only the results that a comparison with them confirms. */
import { listWarnings, nameOf, type Warning } from "../../../diagnosis/explain/index.ts";
import { compareMove, type SiteComparison } from "../../comparison/index.ts";
import { allHostsOf, type Candidate, Converter, IRRELEVANT, type Output } from "./converter.ts";
import { hostnamesOf } from "./existing.ts";
import type { Rendered } from "./installation.ts";
import type { IngressState } from "./move/hosts.ts";
import { planSteps } from "./move/procedure.ts";
import { rehearseCreation, type RehearsalOptions, rehearseMove } from "./rehearsal.ts";
import { hostsOf, isRoot } from "./rules.ts";
import { specOf } from "./objects.ts";
import type { Conversion } from "./types.ts";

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
type Checked = Map<Candidate, SiteComparison & { readonly state: string }>;

/** Why the candidate's routes cannot replace it. `problem` is a warning about one of them. */
function findObjection(
  candidate: Candidate,
  problem: Warning | undefined,
  allowDifferences: boolean,
): string | undefined {
  const {
    differences,
    unverified,
    existingRoutes: [existing],
  } = candidate;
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
  if (isExposed) return "Its routes would lack a guard. Convert it by hand.";
  if (allowDifferences) return undefined;
  return "Its routes would behave differently. If that is acceptable, pass --allow-differences.";
}

const writtenRoutesOf = ({ routes }: Candidate): Candidate["routes"] =>
  routes.filter(({ backend, isLocation }) => backend && !isLocation);

/** Compares the candidates whose objects have changed. Returns whether all of them stay as they are. */
async function checkRound(
  converter: Converter,
  output: Output,
  ingresses: Rendered,
  checked: Checked,
  options: ConversionOptions,
): Promise<boolean> {
  const { installation, allowDifferences } = options;
  const { target, servicesByAddress } = installation;
  // Routes for wildcards also serve other candidates' hosts.
  const shared = [...output.byCandidate].filter(([{ routes }]) =>
    routes.some((route) => converter.wildcards.includes(route)),
  );
  const context = JSON.stringify([shared.map(([, objects]) => objects), output.usesDefaultCertificate]);
  const stateOf = (each: Candidate): string =>
    context +
    JSON.stringify(
      output.byCandidate.get(each)!.map(({ metadata, spec }) => [metadata, { ...(spec as object), parentRefs: [] }]),
    );
  const pending = [...output.byCandidate.keys()].filter(
    (each) => each.routes.length > 0 && checked.get(each)?.state !== stateOf(each),
  );
  if (pending.length === 0) return true;

  options.onStage?.("Comparing the new routes");
  const rendered = await installation.renderInstead(output.objects);
  const warnings = Map.groupBy(
    listWarnings(rendered.outcome, new Set([...output.byCandidate.values()].flat().map(nameOf))),
    ({ object }) => object,
  );
  const sites = pending.map((each) => ({
    object: nameOf(each.ingress),
    hosts: allHostsOf(each).map((host) => ({ host, scheme: output.gateway.schemeFor(host) })),
  }));
  const gateway = `${target.namespace}/${target.name}`;
  const results = await compareMove(ingresses, rendered, sites, { ...options, gateway, servicesByAddress });
  const { namespace, name } = installation.context.defaultCertificate;
  for (const [index, candidate] of pending.entries()) {
    const result = results[index]!;
    const problem = output.byCandidate
      .get(candidate)!
      .flatMap((object) => warnings.get(nameOf(object)) ?? [])
      .find(
        ({ reason, message }) =>
          !IRRELEVANT.test(reason) && reason !== "AnnotationUnused" && !candidate.notes.includes(message),
      );
    candidate.differences = (problem ? [] : result.differences).map(({ before, after, ...rest }) => ({
      ...rest,
      ingress: before,
      gateway: after,
    }));
    candidate.unverified = writtenRoutesOf(candidate)
      .filter(({ match, id }) => match === "regex" && !result.reached.has(id))
      .map((route) => route.host + route.written);
    const lost = result.certificates.find(({ before }) => before !== `${namespace}/${name}`);
    const mayRetry = !lost && candidate.style === "standard" && candidate.existingRoutes.length === 0;
    if (mayRetry && (problem || result.differences.length > 0)) {
      candidate.style = "annotations";
      checked.delete(candidate);
      continue;
    }
    checked.set(candidate, { ...result, state: stateOf(candidate) });
    const objection = lost
      ? `The Gateway's listener for ${lost.host} ${lost.after ? `serves ${lost.after} instead of` : "does not serve"} the Secret ${lost.before}. Remove that listener, or use the same Secret in both.`
      : findObjection(candidate, problem, allowDifferences);
    if (objection !== undefined) candidate.reasons.push(objection);
  }
  return pending.every((each) => checked.has(each) && each.reasons.length === 0);
}

function generalNotes({ installation }: ConversionOptions, output: Output): string[] {
  const { objects, usesDefaultCertificate, gateway } = output;
  const { target, existing, isFromFiles } = installation;
  const { namespace, name } = installation.context.defaultCertificate;
  return [
    usesDefaultCertificate &&
      !installation.hasDefaultCertificate &&
      `The listener https needs the default certificate ${namespace}/${name}, which is not in the input. Correct its name if necessary.`,
    objects.some(({ kind }) => kind === "ListenerSet") &&
      isFromFiles &&
      "ListenerSets need Gateway API 1.5. With an older version, pass --listeners gateway.",
    objects.length > 0 &&
      existing.gateway !== undefined &&
      `The Gateway ${target.namespace}/${target.name} exists, and the routes are added to it.`,
    objects.some(({ kind }) => kind === "Gateway") &&
      existing.gateway !== undefined &&
      isFromFiles &&
      `This changes that Gateway, and the files have ${existing.routes.length} of its routes. Others were not checked, and may attach to a new listener without their guards. Pass them and their policies with -f too.`,
    objects.length > 0 &&
      existing.gateway === undefined &&
      isFromFiles &&
      `The input has no Gateway ${target.namespace}/${target.name}. If an earlier run created it, pass that run's output with -f too.`,
    ...gateway.labelSelectors.map((each) => `${each} selects namespaces by label. Give the new ones that label.`),
    ...output.notes,
    objects.flatMap(hostnamesOf).some((host) => host.startsWith("*.")) &&
      "A route's wildcard also matches hosts with several labels, such as a.b.example.com.",
  ].filter((note) => note !== false);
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
      const [hosts, completeHosts] = [rules, complete].map((some) => some.map(({ host = "" }) => host));
      return { ingress, hosts: hosts!, completeHosts: completeHosts!, state: "skipped" };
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
  return {
    objects,
    steps: planSteps({ target, existing, knowsCertificates, objects, file: options.file, ingresses: states }, move),
    ingresses: converter.candidates.map(({ ingress: { metadata }, reasons, differences, unverified, notes }) => {
      const converted = reasons.length === 0;
      return {
        namespace: metadata.namespace ?? "",
        name: metadata.name,
        converted,
        reasons,
        differences,
        unverified,
        notes: converted ? notes : [],
      };
    }),
    requests: results.reduce((sum, { requests }) => sum + requests, 0),
    notes: [
      ...options.installation.assumed.map((each) => `The comparison assumes ${each}.`),
      ...generalNotes(options, output),
      ...noteOnSNI(results),
      ...notes,
      ...move.notes,
    ],
  };
}
