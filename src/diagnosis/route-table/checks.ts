/** What stands between a client and a route's backend, and its verdict on a client without credentials. */
import { isIP } from "node:net";
import { cached } from "../../engine/plan/index.ts";
import { type AddressList, containsAll, fromCidr, mergeNetworks } from "./maps/address-lists.ts";
import type { NormalRequest } from "./request.ts";

/** `answered`: HAProxy sends a redirect or a successful response of its own. */
export type Outcome = "served" | "answered" | "refused" | "unknown";

export type Openness = "yes" | "no" | "unknown";

interface Named {
  /** The name of the step, or of the setting that acts like one. */
  readonly name: string;
  /** Such as `basic auth`. It has no credential. */
  readonly label: string;
  /** The operator has put it in front of all routes. */
  readonly isGlobal?: boolean;
}

export interface ListCheck extends Named {
  readonly kind: "allow list" | "block list";
  /** Undefined if the table cannot tell which clients are listed. */
  readonly list: AddressList | undefined;
  /** The header that has the address, if it is not the client's own. */
  readonly header?: string | undefined;
}

/** Depends on the request, and not on who sends it. */
interface RequestCheck extends Named {
  readonly kind: "request";
  readonly decide: (request: NormalRequest) => Outcome;
}

interface FixedCheck extends Named {
  /** `own rule` is a rule or step of a user's. `closed` refuses everyone, and `elsewhere` sends everyone to another port. */
  readonly kind: "credentials" | "auth service" | "own rule" | "closed" | "elsewhere";
  /** For a user's step: its catalog entry says that it reads a credential or asks a service. */
  readonly identifiesClient?: boolean;
}

export type Check = ListCheck | RequestCheck | FixedCheck;

/** A request passes if one of these checks lets it. Only `satisfy: any` gives a gate several. */
export type Gate = readonly Check[];

export interface Verdict {
  readonly outcome: Outcome;
  /** The check that ended the request, or whose answer is unknown. */
  readonly check?: Check | undefined;
}

const FIXED_OUTCOMES = {
  credentials: "refused",
  closed: "refused",
  elsewhere: "answered",
  "auth service": "unknown",
  "own rule": "unknown",
} as const;

function decideByAddress({ kind, list, header }: ListCheck, request: NormalRequest): Outcome {
  const claimed = request
    .header(header ?? "")
    .at(-1)
    ?.split(",")
    .at(-1)!
    .trim();
  const address = claimed ?? request.client ?? "";
  if (list === undefined || isIP(address) === 0) return "unknown";
  const client = [fromCidr(address)];
  const isListed = containsAll(list.networks, client) && !containsAll(list.exceptions, client);
  return isListed === (kind === "allow list") ? "served" : "refused";
}

function decide(check: Check, request: NormalRequest): Outcome {
  if (check.kind === "request") return check.decide(request);
  return "list" in check ? decideByAddress(check, request) : FIXED_OUTCOMES[check.kind];
}

export function judgeRequest(gates: readonly Gate[], request: NormalRequest): Verdict {
  for (const gate of gates) {
    const verdicts = gate.map((check) => ({ check, outcome: decide(check, request) }));
    if (verdicts.some(({ outcome }) => outcome === "served")) continue;
    return verdicts.find(({ outcome }) => outcome === "unknown") ?? verdicts[0]!;
  }
  return { outcome: "served" };
}

export const bestOf = (answers: readonly Openness[]): Openness =>
  (["yes", "unknown"] as const).find((each) => answers.includes(each)) ?? "no";

const worstOf = (answers: readonly Openness[]): Openness =>
  (["no", "unknown"] as const).find((each) => answers.includes(each)) ?? "yes";

const mergeWithoutExceptions = cached(({ networks }: AddressList) => mergeNetworks({ networks, exceptions: [] }));

/** `family` is the network of all IPv4 or all IPv6 addresses. The exceptions of an allow list count as a block list. */
function admitsAll(check: Check, family: string): Openness {
  if (check.kind === "request" || check.kind === "block list") return "yes";
  if (!("list" in check)) return FIXED_OUTCOMES[check.kind] === "unknown" ? "unknown" : "no";
  if (check.list === undefined) return "unknown";
  return mergeWithoutExceptions(check.list).includes(family) ? "yes" : "no";
}

const FAMILIES = ["4", "6"];

/** Whether all of IPv4 or all of IPv6 passes without credentials. Block lists and limits do not count. */
export function judgeOpenness(gates: readonly Gate[]): Openness {
  const passes = (gate: Gate, family: string): Openness => bestOf(gate.map((check) => admitsAll(check, family)));
  return bestOf(FAMILIES.map((family) => worstOf(gates.map((gate) => passes(gate, family)))));
}

function selectsClients(check: Check): boolean {
  if (check.kind === "own rule") return check.identifiesClient === true;
  return (
    check.kind === "credentials" ||
    check.kind === "auth service" ||
    (check.kind === "allow list" && check.isGlobal !== true)
  );
}

/** The address families from which no guard of the route itself admits only some clients. An auth service is taken to. */
export function listUnrestrictedFamilies(gates: readonly Gate[]): string[] {
  const guards = gates.filter((gate) => gate.some(selectsClients));
  return FAMILIES.filter((family) => guards.every((gate) => gate.some((check) => admitsAll(check, family) === "yes")));
}
