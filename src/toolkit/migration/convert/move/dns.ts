/** Puts the annotations of external-dns where it reads them: `target` on the Gateway, and the others on routes. */
import type { KubeObject } from "../../../../engine/stores/index.ts";
import type { Existing } from "../existing.ts";

/** external-dns reads one of these, which depends on its version and its flags. */
export const DNS_PREFIXES = ["external-dns.alpha.kubernetes.io/", "external-dns.kubernetes.io/"] as const;
const PREFIX = /^external-dns\.(alpha\.)?kubernetes\.io\//;

type Annotation = readonly [key: string, value: string];

export const isDNSAnnotation = (key: string): boolean => PREFIX.test(key);
const isTarget = ([key]: Annotation): boolean => key.replace(PREFIX, "") === "target";
/** It takes the target from another object. A literal target overrides it, and a route cannot have it. */
const isTargetFrom = ([key]: Annotation): boolean => key.replace(PREFIX, "") === "target-from";
const annotationsOf = ({ metadata }: KubeObject): Annotation[] =>
  Object.entries(metadata.annotations ?? {}).filter(([key]) => isDNSAnnotation(key));
const targetAnnotationsOf = (object: KubeObject): Annotation[] => annotationsOf(object).filter(isTarget);

/** The quoted target, or both if the two prefixes disagree. */
export function targetOf(object: KubeObject): string | undefined {
  const values = new Set(targetAnnotationsOf(object).map(([, value]) => JSON.stringify(value)));
  return values.size === 0 ? undefined : [...values].join(" or ");
}

export function routeAnnotationsOf(ingress: KubeObject): Record<string, string> {
  const own = annotationsOf(ingress).filter((each) => !isTarget(each) && !isTargetFrom(each));
  return Object.fromEntries(
    own.map(([key, value]) => [key.replace(/\/ingress-(?=hostname-source$)/, "/gateway-"), value]),
  );
}

interface Member {
  readonly ingress: KubeObject;
  readonly hosts: readonly string[];
}

/**
 * A Gateway has one target for all its hosts. One that is in use keeps its own, and a new one gets that of most hosts.
 * Returns the annotations to add to it, and the problem of each member whose record would change.
 */
export function chooseDNSTarget<T extends Member>(members: readonly T[], { gateway, routes }: Existing) {
  const byHost = new Map<string, string | undefined>();
  for (const { ingress, hosts } of members) {
    for (const host of hosts) if (host !== "") byHost.set(host, byHost.get(host) ?? targetOf(ingress));
  }
  const [[common] = []] = [...Map.groupBy(byHost.values(), (each) => each).values()].sort(
    (a, b) => b.length - a.length,
  );
  const current = gateway && targetOf(gateway);
  const chosen = current ?? (routes.length > 0 ? undefined : common);
  const problems = members.flatMap((member) => {
    if (targetOf(member.ingress) === undefined && annotationsOf(member.ingress).some(isTargetFrom)) {
      const cause = "external-dns does not read target-from on a route, so its record would change.";
      return { member, problem: `${cause} Replace it with the annotation target.` };
    }
    const host = member.hosts.find((each) => byHost.has(each) && byHost.get(each) !== chosen);
    if (host === undefined) return [];
    const problem = `The external-dns target of ${host} is ${byHost.get(host) ?? "none"}, but the Gateway's is ${chosen ?? "none"}, so its record would change.`;
    return { member, problem };
  });
  const sources = current === undefined ? members.filter(({ ingress }) => targetOf(ingress) === chosen) : [];
  return { annotations: Object.fromEntries(sources.flatMap(({ ingress }) => targetAnnotationsOf(ingress))), problems };
}
