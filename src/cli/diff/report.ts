/** Formats the result of `haptic diff`. */
import { type Op, redactOperations, describeCause, describeHint, describeReason } from "../../engine/plan/index.ts";
import type { PlanDiff, PlanFile } from "../../engine/plan/types.ts";

/** The difference for one version of HAProxy. */
export interface VersionDiff {
  readonly haproxy: string;
  readonly diff: PlanDiff;
}

/** The maximum number of operations in the text output. */
const MOST_OPS = 40;

const WORDS: Readonly<Record<PlanDiff["verdict"], string>> = {
  noop: "nothing changes",
  runtime: "changes at run time",
  file_only: "files change; HAProxy need not be told",
  reload: "reloads",
};

/** Groups versions with the same result. */
export function diffText(diffs: readonly VersionDiff[]): string {
  const groups = new Map<string, { readonly versions: string[]; readonly text: string }>();
  for (const { haproxy, diff } of diffs) {
    const text = bodyOf(diff);
    const group = groups.get(text);
    if (group === undefined) groups.set(text, { versions: [haproxy], text });
    else group.versions.push(haproxy);
  }
  return [...groups.values()].map(({ versions, text }) => `HAProxy ${versions.join(", ")}: ${text}`).join("\n");
}

function bodyOf({ verdict, reloads, ops, inPlaceOps, changed, removed }: PlanDiff): string {
  const lines = [WORDS[verdict]];
  // The reasons for a reload have the same wording here as in the controller's statuses, Events and logs.
  for (const reason of reloads) {
    const hint = describeHint(reason);
    lines.push(`  because ${describeCause(reason)}${hint === "" ? "" : ";"}`);
    if (hint !== "") lines.push(`          ${hint}`);
  }
  lines.push(
    ...listOf("operations", redactOperations(ops, changed)),
    ...listOf("at once, where the reload has to wait", redactOperations(inPlaceOps, changed), verdict === "reload"),
  );
  const files = [...changed.map((file) => `~ ${file.path}`), ...removed.map((path) => `- ${path}`)];
  if (files.length > 0) lines.push("  files", ...cut(files).map((line) => `    ${line}`));
  return `${lines.join("\n")}\n`;
}

function listOf(title: string, ops: readonly Op[], shown = true): string[] {
  if (ops.length === 0 || !shown) return [];
  return [`  ${title}`, ...cut(ops.map(opText)).map((line) => `    ${line}`)];
}

function cut(lines: readonly string[]): readonly string[] {
  return lines.length <= MOST_OPS
    ? lines
    : [...lines.slice(0, MOST_OPS), `and ${lines.length - MOST_OPS} more; -o json has all`];
}

/** Formats an operation: `server_add      shop_web/web-1 10.0.0.1:80 check`. */
export function opText(op: Op): string {
  const { kind, backend, server, profile, address, port, weight, state, keywords, path, key, value, cert } = op;
  const subject = path ?? (server === undefined ? backend : `${backend}/${server}`) ?? "";
  const words = [
    subject,
    profile === undefined ? "" : `from ${profile}`,
    address === undefined ? "" : `${address.includes(":") ? `[${address}]` : address}:${port}`,
    op.socket === undefined ? "" : `socket ${op.socket}`,
    weight === undefined || weight === null ? "" : `weight ${weight}`,
    state ?? "",
    ...(keywords ?? []).map(({ name, args }) => [name, ...args].join(" ")),
    key ?? "",
    value ?? "",
    cert ?? "",
    ...(op.sni_filters ?? []),
  ];
  return `${kind.padEnd(18)} ${words.filter((word) => word !== "").join(" ")}`;
}

const fileJson = ({ path, kind, size }: PlanFile): object => ({ path, kind, size });

export function diffJson({ haproxy, diff }: VersionDiff): object {
  const { verdict, reloads, ops, inPlaceOps, changed, removed } = diff;
  return {
    haproxy,
    verdict,
    reasons: reloads.map((reason) => ({ ...reason, told: describeReason(reason) })),
    operations: redactOperations(ops, changed),
    inPlaceOperations: verdict === "reload" ? redactOperations(inPlaceOps, changed) : [],
    files: { changed: changed.map(fileJson), removed },
  };
}
