/** The text form of an explanation. */
import { STAND_IN_ISSUER } from "../../common/stand-in-issuer.ts";
import type { Explanation } from "../explain/index.ts";
import type { ClientView } from "./client-explanation.ts";

const MAX_ITEMS = 10;
const LABEL_WIDTH = 13;

const join = (...parts: (string | undefined)[]): string => parts.filter(Boolean).join(", ");
const withFix = (problem: string, fix: string): string[] => [problem, `  Fix: ${fix}`];

function limit(lines: readonly string[]): readonly string[] {
  if (lines.length <= MAX_ITEMS) return lines;
  return [...lines.slice(0, MAX_ITEMS), `and ${lines.length - MAX_ITEMS} more; -o json lists all`];
}

const FAILURES = {
  down: "fails its health check",
  ejected: "is ejected",
  refusing: "refuses connections",
  unreachable: "does not answer connection attempts",
} as const;

function describeTarget({ backend }: Explanation): string {
  const [first, ...others] = backend?.endpoints.filter(({ state, failure }) => state === "ready" && !failure) ?? [];
  const alternatives = others.length === 0 ? "" : ` or ${others.length} more`;
  return `${first?.address ?? "a pod"}${alternatives}; the pod was not contacted`;
}

function describeOutcome(explanation: Explanation): string {
  const { outcome, status, conditions } = explanation;
  const text = {
    forwarded: `The request is forwarded to ${describeTarget(explanation)}`,
    passthrough: `The connection is passed unchanged to ${describeTarget(explanation)}`,
    answered: `HAProxy answers ${status}`,
    closed: "No response",
  }[outcome];
  return conditions.length > 0 ? `${text} (conditional)` : text;
}

function describeStep({ name, description, fields, answered, sources }: Explanation["steps"][number]): string[] {
  const settings = Object.entries(fields).map(([field, value]) => ` ${field}=${value}`);
  const response = answered === undefined ? "" : `: answers ${answered}`;
  const origins = sources.length > 0 ? sources : ["the object's spec or a default"];
  return [
    `${description ?? name}${response}`,
    `  ${name}${settings.join("")}`,
    ...origins.map((each) => `  from ${each}`),
  ];
}

function describeEndpoint(endpoint: NonNullable<Explanation["backend"]>["endpoints"][number]): string {
  const { name, address, state, failure, preferredIn, slowStart } = endpoint;
  const parts = [`${address} ${state} (${name})`];
  if (failure !== undefined) parts.push(`but ${FAILURES[failure]}`);
  if (preferredIn !== undefined) parts.push(`preferred in ${preferredIn.join(" and ").replaceAll(":", " ")}`);
  if (slowStart !== undefined) parts.push(`slow start ${slowStart}`);
  return parts.join(", ");
}

function describeRedirects({ redirects = [], destination }: Partial<ClientView>): readonly string[] {
  const lines = redirects.map(({ status, location, object, sources }) => {
    const source = sources.join(" and ") || object;
    return `${status} to ${location}${source === undefined ? "" : `, from ${source}`}`;
  });
  if (destination === undefined) return limit(lines);
  const failure = destination.findings.find(({ severity }) => severity === "error");
  return [...limit(lines), failure === undefined ? "then to a pod" : `then ${failure.object}: ${failure.cause}`];
}

const CERTIFICATE_SOURCES: Readonly<Record<string, string>> = {
  listed: "which lists the name",
  covering: "whose certificate covers its rule",
  alias: "which has the name as an alias",
  wildcard: "which lists the wildcard",
  valid: "because clients would reject the first choice",
};

function describeTls({ name, certificate, settings, passthrough }: NonNullable<ClientView["tls"]>): string[] {
  if (certificate === undefined) return [`${name} is passed through for ${passthrough?.object}`];
  const provider =
    certificate.object && `the certificate of ${certificate.object}, ${CERTIFICATE_SOURCES[certificate.source]}`;
  return [
    `${name} gets ${provider ?? "the default certificate"}`,
    ...(settings === undefined ? [] : [`with the ${settings.source}'s settings from ${settings.object}`]),
  ];
}

function describeCertificate(certificate: NonNullable<(Explanation & ClientView)["certificate"]>): string {
  const { secret, file, issuer, names, notBefore, notAfter } = certificate;
  const source = secret === undefined ? file : `Secret ${secret}`;
  if (issuer === STAND_IN_ISSUER) return join(source, "a placeholder");
  return join(source, ...names, `valid from ${notBefore} until ${notAfter}`);
}

export function formatExplanation(explanation: Explanation & Partial<ClientView>): string {
  const { cause, listener, certificate, rule, forwarded, backend } = explanation;
  const { client, findings = [], possibleFailures = [] } = explanation;
  const result = describeOutcome(explanation);
  const isRejected = certificate?.finding?.severity === "error";
  const note = certificate?.note;
  // The row "Cause" already shows one of the findings.
  const others = findings.filter((finding) => cause?.message.endsWith(finding.cause) !== true);
  return formatRows({
    Result: isRejected ? ["Clients reject the certificate", `Without verification: ${result}`] : result,
    Cause: cause?.message,
    Fix: cause?.fix,
    Findings: others.flatMap(({ object, cause: text, fix }) => withFix(`${object}: ${text}`, fix)),
    Redirects: describeRedirects(explanation),
    Conditions: explanation.conditions,
    Client: join(client.address, client.scheme, client.isProxyTrusted ? "through a trusted proxy" : undefined),
    "Logged by": client.loggedBy?.map((name) => `client list ${name}, which would reject the client without logOnly`),
    Listener: join(listener.owner, listener.frontend && `frontend ${listener.frontend}, pod port ${listener.podPort}`),
    "Also on": limit(explanation.alsoServedBy.map((owner) => `${owner}; select a Gateway with --gateway`)),
    Certificate: certificate && describeCertificate(certificate),
    TLS: explanation.tls && describeTls(explanation.tls),
    Note: note && withFix(`${note.object}: ${note.cause}`, note.fix),
    Rule: rule && join(rule.object, rule.match),
    "Other rules": limit(explanation.lostRules.map(({ object, match, reason }) => `${join(object, match)}: ${reason}`)),
    Steps: explanation.steps.flatMap(describeStep),
    "Pod gets": forwarded && `${forwarded.target} with Host ${forwarded.host}`,
    Backend: backend && join(backend.name, backend.source && `from ${backend.source}`),
    Endpoints: limit(backend?.endpoints.map(describeEndpoint) ?? []),
    "If you get": possibleFailures.flatMap(({ status, message, fix }) => withFix(`${status}: ${message}`, fix)),
    Events: limit(explanation.events.map(({ object, reason, message }) => `${reason} ${object}: ${message}`)),
    "Based on": explanation.basis?.description,
    "Not checked": explanation.notChecked,
  });
}

/** Formats labels with their lines. Empty rows are left out. */
export function formatRows(rows: Readonly<Record<string, string | readonly string[] | undefined>>): string {
  const lines = Object.entries(rows).flatMap(([label, value = []]) => {
    return [value].flat().map((line, index) => (index === 0 ? `${label}:` : "").padEnd(LABEL_WIDTH) + line);
  });
  // Remove control characters, so that objects cannot inject terminal escapes.
  return lines.map((line) => `${line.replaceAll(/\p{Cc}/gu, " ")}\n`).join("");
}
