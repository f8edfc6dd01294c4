/**
 * Decides which hosts move, which Ingresses can then be deleted, and which objects hand the hosts over.
 *
 * For example, a converted Ingress has a.example.com and b.example.com, and an unconverted one has b.example.com too.
 * Only a.example.com moves, and neither Ingress can be deleted.
 */
import { coversHost } from "../../../../diagnosis/route-table/index.ts";
import { nameOf } from "../../../../diagnosis/explain/index.ts";
import type { KubeObject } from "../../../../engine/stores/index.ts";
import { hostnamesOf } from "../existing.ts";

export const HAND_OVER = "gateway.haproxy-haptic.org/hand-over";

export interface IngressState {
  readonly ingress: KubeObject;
  /** With aliases and redirecting hosts. "" stands for rules without a host. */
  readonly hosts: readonly string[];
  /** The hosts for which it has a rule for `/`. */
  readonly completeHosts: readonly string[];
  /** `skipped` is one of another class or namespace, which no request was compared with. */
  readonly state: "converted" | "unconverted" | "skipped";
}

export interface Move {
  readonly hosts: readonly string[];
  readonly deleted: readonly KubeObject[];
  /** Why other hosts and Ingresses stay. */
  readonly notes: readonly string[];
}

const describe = (host: string): string => (host === "" ? "Rules without a host" : `The host ${host}`);

/** Whether the rules for `name` get the requests that match no path of `host`. */
const isFallbackFor = (name: string, host: string): boolean => name !== host && coversHost(name, host, "one label");

/** `kept` and `held` have the Ingresses and hosts that must stay, each with the side effect that this avoids. */
export function planMove(
  all: readonly IngressState[],
  kept: ReadonlyMap<KubeObject, string>,
  held: ReadonlyMap<string, string>,
): Move {
  const converted = all.filter(({ state }) => state === "converted");
  const others = all.filter(({ state }) => state !== "converted");
  const complete = new Set(converted.flatMap(({ completeHosts }) => completeHosts));
  const notes: string[] = [];
  for (const [ingress, effect] of kept) {
    notes.push(
      `Keep ${nameOf(ingress)}: a remaining host relies on its paths or its certificate. Without it: ${effect}.`,
    );
  }
  for (const [host, effect] of held) {
    notes.push(
      `${describe(host)} cannot move, because of this effect: ${effect}. Check the other objects for that host.`,
    );
  }
  const convertedHosts = new Set(converted.flatMap((each) => each.hosts));
  const hosts = [...convertedHosts].sort().filter((host) => {
    const isUsed = (name: string): boolean => name === host || (!complete.has(host) && isFallbackFor(name, host));
    const blocker = others.find((each) => each.hosts.some(isUsed));
    if (blocker === undefined) return !held.has(host);
    const advice = blocker.state === "skipped" ? "Select it too, or give it another host" : "Convert that one first";
    notes.push(`${describe(host)} cannot move, because ${nameOf(blocker.ingress)} is not converted. ${advice}.`);
    return false;
  });

  const moving = new Set(hosts);
  const deleted = converted.filter((each) => !kept.has(each.ingress) && each.hosts.every((host) => moving.has(host)));
  return { hosts, deleted: deleted.map(({ ingress }) => ingress), notes };
}

/**
 * The value of the hand-over annotation for each object that needs it. Each namespace with an Ingress on a host
 * consents on one of its routes for that host, or else on the Ingress.
 */
export function planConsents(
  hosts: readonly string[],
  all: readonly IngressState[],
  routes: readonly KubeObject[],
): Map<KubeObject, string> {
  const listedOn = ({ metadata }: KubeObject): string[] => metadata.annotations?.[HAND_OVER]?.match(/[^,\s]+/g) ?? [];
  const entries = routes.flatMap((route) => hostnamesOf(route).map((host) => ({ route, host })));
  const routesOn = Map.groupBy(entries, ({ route, host }) => `${route.metadata.namespace} ${host}`);
  const values = new Map<KubeObject, Set<string>>();
  for (const host of hosts) {
    for (const { ingress, hosts: own } of all) {
      if (!own.some((name) => name === host || (name !== "" && isFallbackFor(name, host)))) continue;
      const holders = routesOn.get(`${ingress.metadata.namespace} ${host}`)?.map(({ route }) => route) ?? [ingress];
      const word = host === "" ? "*" : host;
      if (holders.some((each) => listedOn(each).includes(word))) continue;
      const holder = holders[0]!;
      const words = values.get(holder) ?? new Set(listedOn(holder));
      values.set(holder, words.add(word));
    }
  }
  return new Map([...values].map(([object, words]) => [object, [...words].join(",")]));
}
