/** Checks the routes of one namespace in a prediction, for someone who may not read the release. */
import type { JsonMap } from "../../engine/config/index.ts";
import { listRejections, nameOf, needsCluster, type Subject } from "../../diagnosis/explain/index.ts";
import { distinctFindings, error, type Finding, fromWarning } from "../../diagnosis/findings/index.ts";
import { assessRow } from "../../diagnosis/health/index.ts";
import { buildTable } from "../../diagnosis/routes/index.ts";
import { findDoubt, isRouteKind, type Prediction } from "../deployment/index.ts";
import { type Report, toReported, withVerdict } from "./report.ts";

/** The findings that the live page would show for the namespace's objects. */
async function predictFindings({ outcome }: Subject, settings: JsonMap, namespace: string): Promise<Finding[]> {
  const { plan, effects } = outcome.result!;
  const render = {
    plan,
    settings,
    faults: [],
    state: "rendered",
    inputs: undefined,
    loadEffects: async () => effects,
  } as const;
  const { rows } = await buildTable(render, effects, Date.now());
  const rejected = listRejections(outcome).map(fromWarning);
  const all = distinctFindings([...rejected, ...rows.flatMap((row) => assessRow(row, render).findings)]);
  const own = all.filter(({ object, code }) => object.includes(` ${namespace}/`) && !needsCluster({ reason: code }));
  // A fixed 5xx response may be intended.
  return own.map((finding) => (finding.code === "ErrorResponse" ? { ...finding, severity: "warning" } : finding));
}

export async function diagnoseNamespace(subject: Subject, settings: JsonMap, prediction: Prediction): Promise<Report> {
  const { namespace, basis, notes, objects, undecided } = prediction;
  const certain: Finding[] = [];
  const unchecked = undecided.map(({ object, reason }) => `${nameOf(object)} is left out, because ${reason}.`);
  const undecidedNames = new Set(undecided.map(({ object }) => nameOf(object)));
  for (const finding of await predictFindings(subject, settings, namespace)) {
    if (undecidedNames.has(finding.object)) continue;
    const doubt = findDoubt(prediction, finding);
    if (doubt === undefined) certain.push(finding);
    else unchecked.push(`This may not be real, because ${doubt}. ${finding.object}: ${finding.cause}`);
  }
  if (!objects.some(({ kind }) => isRouteKind(kind))) {
    const cause = "It has no Ingress or route of this release that you may read.";
    const fix = "Pass the namespace of your routes, or that of the release, with -n.";
    certain.push(error("NoRoutes", `Namespace ${namespace}`, cause, fix));
  }
  const reported = distinctFindings(prediction.reported).filter(
    ({ object, code }) => !certain.some((each) => each.object === object && each.code === code),
  );
  return withVerdict({
    namespace,
    checks: ["predicted", "reported"],
    findings: [
      ...certain.map((finding) => toReported("predicted", finding)),
      ...reported.map((finding) => toReported("reported", finding)),
    ],
    notes: [],
    incomplete: unchecked.map((reason) => ({ check: "predicted", reason })),
    prediction: { basis, notes, notChecked: subject.facts?.notChecked ?? [] },
  });
}
