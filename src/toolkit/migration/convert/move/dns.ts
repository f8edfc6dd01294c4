/** Puts the annotations of external-dns where it reads them: `target` on the Gateway, and the others on routes. */
import type { KubeObject } from "../../../../engine/stores/index.ts";
import type { Existing } from "../existing.ts";

const PREFIX = /^external-dns\.(alpha\.)?kubernetes\.io\//;

type Annotation = readonly [key: string, value: string];

export const isDNSAnnotation = (key: string): boolean => PREFIX.test(key);
const isTarget = ([key]: Annotation): boolean => key.replace(PREFIX, "") === "target";
const annotationsOf = ({ metadata }: KubeObject): Annotation[] =>
  Object.entries(metadata.annotations ?? {}).filter(([key]) => isDNSAnnotation(key));

export const targetOf = (object: KubeObject): Annotation | undefined => annotationsOf(object).find(isTarget);

export function routeAnnotationsOf(ingress: KubeObject): Record<string, string> {
  const own = annotationsOf(ingress).filter((each) => !isTarget(each));
  return Object.fromEntries(
    own.map(([key, value]) => [key.replace(/\/ingress-(?=hostname-source$)/, "/gateway-"), value]),
  );
}

/** The prefixes in use. external-dns reads one, which depends on its version. */
export function prefixesOf(ingresses: readonly KubeObject[]): string[] {
  const used = new Set(ingresses.flatMap(annotationsOf).map(([key]) => PREFIX.exec(key)![0]));
  return used.size > 0 ? [...used] : ["external-dns.alpha.kubernetes.io/", "external-dns.kubernetes.io/"];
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
  const byHost = new Map<string, Annotation | undefined>();
  for (const { ingress, hosts } of members) {
    for (const host of hosts) if (host !== "") byHost.set(host, byHost.get(host) ?? targetOf(ingress));
  }
  const [[common] = []] = [...Map.groupBy(byHost.values(), (each) => each?.[1]).values()].sort(
    (a, b) => b.length - a.length,
  );
  const current = gateway && targetOf(gateway);
  const chosen = current ?? (routes.length > 0 ? undefined : common);
  const show = (target: Annotation | undefined): string => (target ? JSON.stringify(target[1]) : "none");
  const problems = members.flatMap((member) => {
    const host = member.hosts.find((each) => byHost.has(each) && byHost.get(each)?.[1] !== chosen?.[1]);
    if (host === undefined) return [];
    const problem = `The external-dns target of ${host} is ${show(byHost.get(host))}, but the Gateway's is ${show(chosen)}, so its record would change.`;
    return { member, problem };
  });
  return { annotations: Object.fromEntries(chosen === undefined || current ? [] : [chosen]), problems };
}
