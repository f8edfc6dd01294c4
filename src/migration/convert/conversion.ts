/** Converts Ingresses, and keeps only the results that a comparison with them confirms. */
import { listWarnings, nameOf } from "../../diagnosis/explain/index.ts";
import { Comparison } from "./compare.ts";
import { type Candidate, Converter, IRRELEVANT, type Output } from "./converter.ts";
import { probesOf } from "./probes.ts";
import { Proxy, type ProxyOptions } from "./proxy.ts";
import type { Conversion, Reference } from "./types.ts";

export interface ConversionOptions extends ProxyOptions {
  readonly gateway: Reference;
  /** Matches the annotations of controllers that no library reads. */
  readonly foreign: RegExp;
  /** Keeps an Ingress whose routes differ, unless they lack a guard. */
  readonly allowDifferences: boolean;
  readonly onProgress?: (done: number, total: number) => void;
}

/** What was last compared for a candidate, and with how many requests. */
type Checked = Map<Candidate, { readonly state: string; readonly requests: number }>;

/** Compares the candidates whose objects have changed. Returns whether all of them stay as they are. */
async function checkRound(
  converter: Converter,
  output: Output,
  comparison: Comparison,
  checked: Checked,
  options: ConversionOptions,
): Promise<boolean> {
  const { installation, gateway, allowDifferences, onProgress } = options;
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

  const rendered = await installation.renderInstead(output.objects);
  const warnings = Map.groupBy(listWarnings(rendered, new Set(output.objects.map(nameOf))), ({ object }) => object);
  const proxy = await Proxy.start(rendered, options, `${gateway.namespace}/${gateway.name}`);
  let isStable = true;
  try {
    for (const [index, candidate] of pending.entries()) {
      const problems = output.byCandidate
        .get(candidate)!
        .flatMap((object) => warnings.get(nameOf(object)) ?? [])
        .filter(
          ({ reason, message }) =>
            !IRRELEVANT.test(reason) && reason !== "AnnotationUnused" && !candidate.notes.includes(message),
        );
      const probes = probesOf(candidate.routes, converter, (host) => output.gateway.servesHTTPS(host));
      candidate.differences = problems.length > 0 ? [] : await comparison.compare(proxy, probes);
      checked.set(candidate, { state: stateOf(candidate), requests: probes.length });
      onProgress?.(index + 1, pending.length);
      const { differences, reasons } = candidate;
      if (problems.length + differences.length === 0) continue;
      if (candidate.style === "standard") {
        candidate.style = "annotations";
        checked.delete(candidate);
      } else if (problems.length > 0)
        reasons.push(`Its ${problems[0]!.object} would have a problem: ${problems[0]!.message}`);
      else if (differences.some(({ isExposed }) => isExposed))
        reasons.push("Its routes would lack a guard. Convert it by hand.");
      else if (allowDifferences) continue;
      else reasons.push("Its routes would behave differently. If that is acceptable, pass --allow-differences.");
      isStable = false;
    }
  } finally {
    await proxy.close();
  }
  return isStable;
}

function generalNotes({ installation }: ConversionOptions, { objects, usesDefaultCertificate }: Output): string[] {
  const { namespace, name } = installation.context.defaultCertificate;
  const text = JSON.stringify(objects);
  return [
    usesDefaultCertificate &&
      !installation.hasDefaultCertificate &&
      `The listener https needs the default certificate ${namespace}/${name}, which is not in the input. Correct its name if necessary.`,
    objects.some(({ kind }) => kind === "ListenerSet") &&
      "A Gateway takes 64 listeners, so the certificates are in ListenerSets, which need Gateway API 1.5.",
    /"hostnames":\[[^\]]*"\*\./.test(text) &&
      "A route's wildcard also matches hosts with several labels, such as a.b.example.com.",
  ].filter((note) => note !== false);
}

/** Throws InputError or ConfigError. */
export async function convert(options: ConversionOptions): Promise<Conversion> {
  const { installation } = options;
  const rendered = await installation.renderIngresses();
  const converter = new Converter(installation, rendered, options.gateway, options.foreign);
  const checked: Checked = new Map();
  const ingresses = await Proxy.start(rendered, options);
  let output: Output;
  try {
    const comparison = new Comparison(ingresses);
    do output = converter.build();
    while (!(await checkRound(converter, output, comparison, checked, options)));
  } finally {
    await ingresses.close();
  }
  return {
    objects: output.objects,
    ingresses: converter.candidates.map(({ ingress: { metadata }, reasons, differences, notes }) => {
      const converted = reasons.length === 0;
      return {
        namespace: metadata.namespace ?? "",
        name: metadata.name,
        converted,
        reasons,
        differences,
        notes: converted ? notes : [],
      };
    }),
    requests: output.byCandidate.keys().reduce((sum, each) => sum + (checked.get(each)?.requests ?? 0), 0),
    notes: generalNotes(options, output),
  };
}
