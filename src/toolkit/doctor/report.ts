/** Runs the checks and formats their findings. */
import { messageOf, UsageError } from "../../common/errors.ts";
import { checkCertificates, listCertificateNotes } from "./checks/certificates.ts";
import { checkClasses } from "./checks/classes.ts";
import { checkConfig, checkQuarantine } from "./checks/config.ts";
import { checkCrds } from "./checks/crds.ts";
import { checkDegraded } from "./checks/degraded.ts";
import { checkFleet } from "./checks/fleet.ts";
import { checkGateways } from "./checks/gateways.ts";
import { checkNodes, listNodeNotes } from "./checks/nodes.ts";
import { checkController, checkLeader, checkVersions } from "./checks/pods.ts";
import { checkRbac } from "./checks/rbac.ts";
import { checkBackends, checkInputs, checkObjects, checkWrites } from "./checks/reported.ts";
import { checkRoutes } from "./checks/routes.ts";
import { checkServices } from "./checks/services.ts";
import { checkCache, checkStore } from "./checks/shared-services.ts";
import { checkTrial, listTrialNotes } from "./checks/trial.ts";
import { checkWebhook } from "./checks/webhook.ts";
import type { Finding } from "../../diagnosis/findings/index.ts";
import { formatRows } from "../../diagnosis/client/index.ts";
import type { Basis } from "../../diagnosis/explain/basis.ts";
import type { Release } from "./release.ts";

const CHECKS: Readonly<Record<string, (release: Release) => AsyncIterable<Finding>>> = {
  crds: checkCrds,
  config: checkConfig,
  rbac: checkRbac,
  nodes: checkNodes,
  controller: checkController,
  leader: checkLeader,
  webhook: checkWebhook,
  certificates: checkCertificates,
  fleet: checkFleet,
  versions: checkVersions,
  trial: checkTrial,
  classes: checkClasses,
  quarantine: checkQuarantine,
  store: checkStore,
  cache: checkCache,
  degraded: checkDegraded,
  services: checkServices,
  gateways: checkGateways,
  objects: checkObjects,
  inputs: checkInputs,
  writes: checkWrites,
  backends: checkBackends,
  routes: checkRoutes,
};

/** Text output shows this many findings of one code. */
const MAX_SHOWN = 10;

/** A finding as `-o json` prints it. */
interface ReportedFinding extends Omit<Finding, "cause"> {
  readonly check: string;
  readonly message: string;
}

export interface Report {
  /** True if every check finished and none found an error. */
  readonly healthy: boolean;
  /** True if every check finished. */
  readonly complete: boolean;
  readonly namespace: string;
  readonly checks: readonly string[];
  readonly findings: readonly ReportedFinding[];
  /** Hints that affect neither `healthy` nor `--strict`. */
  readonly notes: readonly Omit<ReportedFinding, "severity" | "check">[];
  readonly incomplete: readonly { readonly check: string; readonly reason: string }[];
  /** Only for a tenant's namespace. `notes` has what was assumed and left out. */
  readonly prediction?: {
    readonly basis: Basis;
    readonly notes: readonly string[];
    readonly notChecked: readonly string[];
  };
}

export const toReported = (check: string, { severity, code, object, cause, fix }: Finding): ReportedFinding => ({
  check,
  severity,
  code,
  object,
  message: cause,
  fix,
});

export function withVerdict(report: Omit<Report, "healthy" | "complete">): Report {
  const complete = report.incomplete.length === 0;
  const healthy = complete && report.findings.every(({ severity }) => severity !== "error");
  return { healthy, complete, ...report };
}

/** A check that fails keeps its findings so far, and does not stop the others. */
export async function diagnose(release: Release): Promise<Report> {
  const results = await Promise.all(
    Object.entries(CHECKS).map(async ([check, run]) => {
      const findings: ReportedFinding[] = [];
      try {
        for await (const finding of run(release)) findings.push(toReported(check, finding));
        return { findings, incomplete: [] };
      } catch (error) {
        if (error instanceof UsageError) throw error;
        const reason = release.signal.aborted ? "timed out; raise --timeout" : messageOf(error);
        return { findings, incomplete: [{ check, reason }] };
      }
    }),
  );
  const findings = results.flatMap((result) => result.findings);
  const incomplete = results.flatMap((result) => result.incomplete);
  // Notes must not affect the result, so a failed read only leaves them out.
  const hints = [
    ...(await listNodeNotes(release).catch(() => [])),
    ...(await listCertificateNotes(release).catch(() => [])),
    ...(await listTrialNotes(release).catch(() => [])),
  ];
  const notes = hints.map(({ code, object, cause, fix }) => ({ code, object, message: cause, fix }));
  return withVerdict({ namespace: release.namespace, checks: Object.keys(CHECKS), findings, notes, incomplete });
}

/** Removes control characters. Messages can quote tenants' objects, which must not inject terminal escapes. */
const printable = (text: string): string => text.replaceAll(/[^\P{Cc}\n]/gu, " ").replaceAll("\n", "\n    ");

const count = (amount: number, noun: string): string => `${amount} ${noun}${amount === 1 ? "" : "s"}`;

export const formatReport = (report: Report): string =>
  formatPrediction(report) + formatNotes(report) + formatFindings(report);

function formatPrediction({ prediction }: Report): string {
  if (prediction === undefined) return "";
  return `${formatRows({ "Based on": prediction.basis.description, "Not checked": prediction.notChecked })}\n`;
}

function formatNotes({ notes }: Report): string {
  const blocks = notes
    .slice(0, MAX_SHOWN)
    .map(
      ({ code, object, message, fix }) => `note ${code}: ${printable(object)}\n  ${printable(message)}\n  fix: ${fix}`,
    );
  if (notes.length > MAX_SHOWN) blocks.push(`${notes.length - MAX_SHOWN} more notes; -o json lists all`);
  return blocks.map((block) => `${block}\n\n`).join("");
}

function formatFindings({ checks, findings, incomplete, namespace }: Report): string {
  if (findings.length + incomplete.length === 0) {
    return `No problems found in namespace ${namespace} (${count(checks.length, "check")}).\n`;
  }
  const errors = findings.filter(({ severity }) => severity === "error");
  const warnings = findings.filter(({ severity }) => severity === "warning");
  const blocks: string[] = [];
  for (const [code, group] of Map.groupBy([...errors, ...warnings], (finding) => finding.code)) {
    for (const { severity, object, message, fix } of group.slice(0, MAX_SHOWN)) {
      blocks.push(`${severity} ${code}: ${printable(object)}\n  ${printable(message)}\n  fix: ${printable(fix)}`);
    }
    if (group.length > MAX_SHOWN) blocks.push(`${group.length - MAX_SHOWN} more of ${code}; -o json lists all`);
  }
  for (const [reason, group] of Map.groupBy(incomplete, (each) => each.reason)) {
    blocks.push(`not checked: ${group.map(({ check }) => check).join(", ")}\n  ${printable(reason)}`);
  }
  const totals = [count(errors.length, "error"), count(warnings.length, "warning")];
  if (incomplete.length > 0) totals.push(count(incomplete.length, "incomplete check"));
  return `${[...blocks, totals.join(", ")].join("\n\n")}\n`;
}
