/** Summarizes who can use a route, for an audit. */
import { bestOf, type Check, type Gate, judgeOpenness, type Openness } from "./checks.ts";
import { mergeNetworks, toCidr } from "./maps/address-lists.ts";

export interface AccessCheck {
  readonly kind: Exclude<Check["kind"], "request" | "elsewhere">;
  /** Such as `basic auth`. It has no credential. */
  readonly label: string;
  /** For a route's own address list, as CIDR ranges. */
  readonly networks?: readonly string[];
  /** The header from which the list takes the client's address. */
  readonly header?: string;
}

export interface Access {
  /**
   * `yes` if, on any of its ports, the route needs no credentials and has no allow list narrower than all of IPv4 or
   * IPv6. Block lists and limits do not count. `no` also if it refuses everyone, as with an invalid guard.
   */
  readonly open: Openness;
  /** Those of the most open port. A client must pass one check of each inner list. */
  readonly checks: readonly (readonly AccessCheck[])[];
}

const MAX_NETWORKS = 3;

function summarize(check: Check): AccessCheck[] {
  if (check.kind === "request" || check.kind === "elsewhere") return [];
  const { kind, label } = check;
  // The operator's lists can be very long, and their names stand for them.
  if (!("list" in check) || check.list === undefined || check.name === "client_list") return [{ kind, label }];
  const { list, header } = check;
  return [{ kind, label, networks: mergeNetworks(list).map(toCidr), ...(header !== undefined && { header }) }];
}

/** Takes the gates of each of the route's ports. */
export function summarizeAccess(gatesByPort: readonly (readonly Gate[])[]): Access {
  // A port that only redirects to HTTPS says nothing about access, unless the route has no other.
  const serving = gatesByPort.filter((gates) => !gates.some(([check]) => check?.kind === "elsewhere"));
  const compared =
    serving.length > 0 ? serving : gatesByPort.map((gates) => gates.filter(([check]) => check?.kind !== "elsewhere"));
  const answers = compared.map(judgeOpenness);
  const open = bestOf(answers);
  const checks = (compared[answers.indexOf(open)] ?? []).map((gate) => gate.flatMap(summarize));
  // A handshake and a step may both require a client certificate.
  const distinct = new Map(checks.filter(({ length }) => length > 0).map((gate) => [JSON.stringify(gate), gate]));
  return { open, checks: [...distinct.values()] };
}

function describeCheck({ label, networks = [], header }: AccessCheck): string {
  const more = networks.length > MAX_NETWORKS ? `and ${networks.length - MAX_NETWORKS} more` : "";
  return [label, ...networks.slice(0, MAX_NETWORKS), more, header && `by ${header}`].filter(Boolean).join(" ");
}

/** One text for each requirement, such as `allow list 10.0.0.0/8 or basic auth`. */
export const describeChecks = ({ checks }: Access): string[] =>
  checks.map((gate) => gate.map(describeCheck).join(" or "));
