/**
 * The annotation libraries declare how well they support each annotation. This file corrects that status with the
 * Events that rendering the actual objects produced.
 */
import type { KubeObject } from "../../../engine/stores/index.ts";
import type { Finding, Input, Rules, Subject, Verdict } from "./types.ts";

/** From best to worst. */
export const VERDICTS: readonly Verdict[] = ["same", "different", "unverified", "lost", "blocked", "exposed"];

export interface Notice {
  readonly reason: string;
  readonly message: string;
  readonly severity?: "error";
}

export const closesRoute = ({ reason, severity }: Notice, { blockingReasons }: Rules["events"]): boolean =>
  severity === "error" || blockingReasons.includes(reason);

export const describeObject = ({ kind, namespace, name }: Pick<Subject, "kind" | "namespace" | "name">): string =>
  `${kind} ${namespace}/${name}`;

export const subjectOf = ({ kind, metadata }: KubeObject, findings: readonly Finding[]): Subject => ({
  kind,
  namespace: metadata.namespace ?? "",
  name: metadata.name,
  findings,
});

export const unreadSetting = (object: string, key: string, cause = "This setting is not translated"): Finding => ({
  object,
  key,
  status: "unverified",
  message: `${cause}.`,
  security: false,
  unread: true,
});

/** A controller's setting that nothing has read may protect every route, so it fails the check until it is accepted. */
export function failUnread(finding: Finding): Finding {
  const advice = "It may protect routes. Carry over what you need, then pass its key to --accept.";
  return finding.unread ? { ...finding, impact: "exposed", message: `${finding.message} ${advice}` } : finding;
}

export const uniqueFindings = (findings: readonly Finding[]): Finding[] => [
  ...new Map(findings.map((finding) => [JSON.stringify(finding), finding])).values(),
];

export function worstVerdict(findings: readonly Finding[]): Verdict {
  const counted = new Set(
    findings.map(({ accepted, impact, status }) => (accepted ? "different" : (impact ?? status))),
  );
  return VERDICTS.findLast((verdict) => counted.has(verdict)) ?? "same";
}

function classify(base: Finding, notice: Notice, { events }: Rules, input: Input): Finding {
  const { reason, message } = notice;
  if (events.sharedReasons.includes(reason)) return { ...base, status: "different", message };
  const { kind, namespace, name = "" } = new RegExp(events.missingReference).exec(message)?.groups ?? {};
  if (kind !== undefined && !input.knows(kind, namespace, name)) {
    return { ...base, status: "unverified", message: `${kind} ${name} is not in the input. ${base.message}`.trim() };
  }
  const lost = { ...base, status: "lost", message } as const;
  if (closesRoute(notice, events)) return { ...lost, impact: "blocked" };
  return base.security ? { ...lost, impact: "exposed" } : lost;
}

/** `notices` holds the Events by object. The message of an annotation's Event starts with its key. */
export function applyEvents(
  subject: Subject,
  notices: ReadonlyMap<string, readonly Notice[]>,
  rules: Rules,
  input: Input,
): Finding[] {
  const id = describeObject(subject);
  const { ignoredReasons, reroutingReasons } = rules.events;
  const noticesOf = (object: string): readonly Notice[] =>
    notices.get(object)?.filter(({ reason }) => !ignoredReasons.includes(reason)) ?? [];
  const own = noticesOf(id);
  const explained = new Set<Notice>();
  const findings = subject.findings.flatMap((finding) => {
    const prefix = `${finding.key}: `;
    const matching = noticesOf(finding.object).filter(({ message }) => message.startsWith(prefix));
    for (const notice of matching) explained.add(notice);
    if (matching.length === 0 || finding.ignored) return [finding];
    return matching.map((notice) =>
      classify(finding, { ...notice, message: notice.message.slice(prefix.length) }, rules, input),
    );
  });
  const isProtected = subject.findings.some(({ security }) => security);
  for (const notice of own.filter((each) => !explained.has(each))) {
    const security = isProtected && reroutingReasons.includes(notice.reason);
    findings.push(
      classify({ object: id, key: notice.reason, status: "lost", message: "", security }, notice, rules, input),
    );
  }
  return uniqueFindings(findings);
}

/**
 * The finding for an object that fails to render. `--accept` cannot waive it, because the object's other findings are
 * incomplete.
 */
export const renderFailure = (subject: Subject, problem: string): Finding => ({
  object: describeObject(subject),
  key: "RenderFailed",
  status: "lost",
  impact: "blocked",
  security: false,
  message: `It cannot be rendered, so its values were not checked. Cause: ${problem}`,
});

/** Marks a finding as lost if its library is disabled. `applyUnreadGuards` corrects those that close their route. */
export function applyLibraries(finding: Finding, enabled: readonly string[]): Finding {
  const { library, security } = finding;
  if (library === undefined || enabled.includes(library)) return finding;
  const message = `The values do not enable the library ${library}.`;
  return { ...finding, status: "lost", message, ...(security && { impact: "exposed" }) };
}
