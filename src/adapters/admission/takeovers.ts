/**
 * Finds the served requests that a proposed object takes from other namespaces, by comparing what the templates publish
 * with and without it. The base library's route/claims.yaml describes the values.
 */
import type { RenderTransaction } from "../../engine/render/types.ts";
import type { Proposal } from "./proposal.ts";
import type { Trial } from "./trial.ts";

/** Requests that a namespace serves. Without a path, it stands for the handshake of the host. */
interface Claim {
  readonly namespace: string;
  readonly host: string;
  readonly path?: string;
  readonly exactPath?: string;
  /** `name` is the kind of guard. Guards with the same `id` let the same requests through. */
  readonly guards?: readonly { readonly name: string; readonly id: string }[] | null;
  /** The namespaces that may take them, or `*`. */
  readonly consents?: readonly string[] | null;
  /** `KIND/NAMESPACE/NAME` of the objects that may withdraw them. */
  readonly parents?: readonly string[];
  /** Taking them is no takeover. */
  readonly yields?: boolean;
  /** Taking them needs consent. */
  readonly isProtected?: boolean;
  readonly isTLSOnly?: boolean;
  /** The route refuses all requests, so its guards are unknown. */
  readonly isClosed?: boolean;
  /** Covers the annotations that could replace an inherited guard. */
  readonly annotationsHash?: string;
  /** In a loss to a closed route, the key of that route's claim. */
  readonly closedTaker?: string;
}

interface Loss extends Claim {
  /** The key of the claim that loses. */
  readonly claim: string;
  /** The keys of the losses that would include this one. */
  readonly within: readonly string[];
}

interface Handshake extends Claim {
  readonly value: string;
}

export interface Takeovers {
  readonly warnings: readonly string[];
  readonly denial: string | undefined;
}

const MAX_HOSTS = 4;
const MAX_PATHS = 5;
const CLOSED_ADVICE =
  "The route would answer 503, so its access checks cannot be compared. If it lacks a Secret or a policy, create that first.";
const consentOf = (namespace = ""): string =>
  `The object that serves it can consent by listing ${namespace} in its annotation hosts.haproxy-haptic.org/allow-takeover.`;

const claimIn = (state: RenderTransaction, key: string): Claim | undefined =>
  state.published("routes", "request-claims", key) as Claim | undefined;
const lossIn = (state: RenderTransaction, key: string): Loss | undefined =>
  state.published("takeovers", "losses", key) as Loss | undefined;

/** Whether a served route closes without a change to its annotations, so that it will open with the same guards. */
function isOnlyClosing({ base, transaction }: Trial, key: string): boolean {
  const before = claimIn(base, key);
  const after = claimIn(transaction, key);
  if (before === undefined || after === undefined || before.isClosed === true) return false;
  return before.namespace === after.namespace && before.annotationsHash === after.annotationsHash;
}

/** What was served before the trial, and now goes elsewhere or has another handshake. */
export function listLostClaims(trial: Trial): Claim[] {
  const { base, transaction } = trial;
  const replaced = transaction.changedKeys("routes", "request-claims").flatMap((key) => {
    const before = claimIn(base, key);
    if (before === undefined || lossIn(base, `${before.namespace} ${key}`) !== undefined) return [];
    const after = claimIn(transaction, key);
    if (after?.namespace === before.namespace) return [];
    const kept = new Set(after?.guards?.map(({ id }) => id));
    return { ...before, guards: before.guards?.filter(({ id }) => !kept.has(id)) ?? [] };
  });
  const narrowed = transaction.changedKeys("takeovers", "losses").flatMap((key) => {
    const loss = lossIn(transaction, key);
    if (loss === undefined || claimIn(base, loss.claim)?.namespace !== loss.namespace) return [];
    if (loss.closedTaker && isOnlyClosing(trial, loss.closedTaker)) return [];
    return [key, ...loss.within].some((each) => lossIn(base, each) !== undefined) ? [] : loss;
  });
  const handshakes = transaction.changedKeys("takeovers", "handshakes").flatMap((key) => {
    const [before, after] = [base, transaction].map(
      (state) => state.published("takeovers", "handshakes", key) as Handshake | undefined,
    );
    if (before?.value === after?.value) return [];
    return { ...(after ?? before)!, isProtected: after?.isProtected === true && before?.isProtected !== true };
  });
  const passthroughs = transaction.changedKeys("takeovers", "passthroughs").flatMap((key) => {
    const [before, after] = [base, transaction].map(
      (state) => state.published("takeovers", "passthroughs", key) as Claim | undefined,
    );
    return before?.isTLSOnly === false && after?.isTLSOnly === true ? after : [];
  });
  return [...replaced, ...narrowed, ...passthroughs, ...handshakes].filter(({ yields }) => yields !== true);
}

function abridge(items: readonly string[], limit: number): string {
  const distinct = [...new Set(items)];
  return distinct.slice(0, limit).join(", ") + (distinct.length > limit ? ` and ${distinct.length - limit} more` : "");
}

/** Names no object of another namespace, and no value of a guard. */
function describeHost(host: string, claims: readonly Claim[]): string {
  const requests = claims.filter(({ path }) => path !== undefined);
  const handshake = "a different certificate or different TLS settings";
  if (requests.length === 0) return `This change gives another namespace's host "${host}" ${handshake}.`;
  const paths = requests.map(({ path = "", exactPath }) => exactPath || path.replace(/(?<=.)\/$/, ""));
  const guards = [...new Set(requests.flatMap((claim) => claim.guards ?? []).map(({ name }) => name))];
  const subject = requests.every(({ isTLSOnly }) => isTLSOnly) ? "the TLS connections for " : "";
  const effect = guards.length > 0 ? ` These access checks stop applying: ${guards.join(", ")}.` : "";
  const also = requests.length < claims.length ? ` The host also gets ${handshake}.` : "";
  return `This change takes ${subject}${abridge(paths, MAX_PATHS)} on "${host}" from another namespace.${effect}${also}`;
}

function describe(claims: readonly Claim[]): string[] {
  const weight = ({ guards, path }: Claim): number => (guards?.length ? 2 : Number(path !== undefined));
  const worstFirst = claims.toSorted((a, b) => weight(b) - weight(a));
  const hosts = [...Map.groupBy(worstFirst, ({ host }) => host)];
  const rest = hosts.slice(MAX_HOSTS).map(([host]) => host);
  return [
    ...hosts.slice(0, MAX_HOSTS).map(([host, lost]) => describeHost(host, lost)),
    ...(rest.length > 0 ? [`It also affects ${abridge(rest, MAX_HOSTS)}.`] : []),
  ];
}

/** The trial must hold no other proposal. */
export function findTakeovers({ request: { object } }: Proposal, trial: Trial): Takeovers {
  const { namespace, name } = object.metadata;
  const lost = listLostClaims(trial).filter((claim) => claim.namespace !== namespace);
  const isAllowed = ({ isProtected, consents, parents }: Claim): boolean =>
    isProtected !== true ||
    consents?.some((each) => each === "*" || each === namespace) === true ||
    parents?.includes(`${object.kind}/${namespace}/${name}`) === true;
  const refused = lost.filter((claim) => !isAllowed(claim));
  const advice = refused.some(({ closedTaker }) => closedTaker) ? [CLOSED_ADVICE] : [];
  return {
    warnings: describe(lost).map((text) => `Takeover: ${text}`),
    denial: refused.length > 0 ? [...describe(refused), ...advice, consentOf(namespace)].join("\n") : undefined,
  };
}
