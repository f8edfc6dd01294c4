/**
 * The report renders with all dialects, to tell what each annotation would do. A guard whose library the values leave
 * off closes its route instead, which only a render with exactly those libraries shows.
 */
import { describeObject, type Notice } from "./findings.ts";
import { loadWithRules, type Options, render } from "./rendering.ts";
import type { Finding, Input, Rules, Subject } from "./types.ts";
import { get, type Settings } from "./values.ts";

export const UNREAD_REASON = "AnnotationLibraryDisabled";
const CLASS_SNIPPET = "util-ingress-class";

/** Whether an annotation has the name of a guard in `extraContext.unreadGuards`, and may lack its library. */
export function mayBeUnread(subjects: readonly Subject[], guards: object, { libraries }: Settings): boolean {
  return subjects
    .flatMap(({ findings }) => findings)
    .some(
      ({ key, library = "" }) =>
        key.slice(key.indexOf("/") + 1).toLowerCase() in guards && !libraries.includes(library),
    );
}

/** The Events about unread guards, by object. */
export async function renderUnreadGuards(
  input: Input,
  rules: Rules,
  options: Options,
): Promise<ReadonlyMap<string, readonly Notice[]>> {
  const spec = {
    templatingSettings: get(rules.spec, "templatingSettings"),
    templateSnippets: { [CLASS_SNIPPET]: get(rules.spec, `templateSnippets.${CLASS_SNIPPET}`) },
  };
  const loaded = loadWithRules(input, { ...rules, spec, dialects: [] }, options, {});
  const { result } = await render(loaded, rules, input, [...new Set(input.objects.map(({ object }) => object.kind))]);
  const events = result.effects.events.values().filter(({ reason }) => reason === UNREAD_REASON);
  return Map.groupBy(events, ({ object }) => describeObject(object));
}

function withoutExposure(finding: Finding): Finding {
  const { impact, ...harmless } = finding;
  return impact === "exposed" ? harmless : finding;
}

/** `notices` are those of the finding's subject. Each names its annotations, after the object that has them. */
function applyNotice(finding: Finding, notices: readonly Notice[]): Finding {
  const naming = notices.filter(({ message }) => message.split(/[:,] /).includes(finding.key));
  const closing = naming.find(({ severity }) => severity === "error");
  if (closing !== undefined) {
    const { object, key } = finding;
    const problem = closing.message.slice(closing.message.indexOf(": ", closing.message.indexOf(key)) + 2);
    // If the old controller ignored the annotation, its owner will rather remove it than enable the library.
    const message =
      finding.status === "different" && finding.library === undefined ? `${finding.message} Here ${problem}` : problem;
    return { object, key, status: "lost", impact: "blocked", security: true, message };
  }
  // Another guard of the same kind keeps clients out.
  return naming.length > 0 ? withoutExposure(finding) : finding;
}

export function applyUnreadGuards(subject: Subject, notices: ReadonlyMap<string, readonly Notice[]>): Subject {
  const own = notices.get(describeObject(subject)) ?? [];
  const findings = subject.findings.map((finding) => applyNotice(finding, own));
  // A guard of the subject itself closes all its paths, so no other lost annotation exposes one.
  const isClosed = own.some(
    ({ severity, message }) => severity === "error" && findings.some(({ key }) => message.startsWith(key)),
  );
  const hasReplacedPassword = (typeKey: string): boolean =>
    findings.some(({ key, impact }) => key === typeKey.replace(/type$/, "secret") && impact === undefined);
  const isHarmless = ({ key, library }: Finding): boolean =>
    own.length > 0 && library !== undefined && (isClosed || (key.endsWith("/auth-type") && hasReplacedPassword(key)));
  return { ...subject, findings: findings.map((each) => (isHarmless(each) ? withoutExposure(each) : each)) };
}
