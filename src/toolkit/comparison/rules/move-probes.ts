/**
 * Selects the requests for hosts that move from an Ingress to a Gateway. Their settings cannot be compared, so requests
 * must show more: the rule `/app` also gets `/app/`, `/appx` and `/APP`, and requests with other clients and SNI.
 */
import { withoutDuplicates } from "../object-changes.ts";
import type { Listener, Probe } from "../traffic/probe.ts";
import { exampleHost, requestsFor } from "../traffic/requests.ts";
import { addressIn } from "../../../diagnosis/route-table/index.ts";
import { authorize, behaviorProbes, networksOf, originOf, pathsOf, plainProbe } from "./probes.ts";
import { coversHost, type Rule, type RuleIndex } from "./rules.ts";
import { hasKind, ofKind, valueOf } from "./setting.ts";

/** An object's hosts, each with the scheme that gets most requests. */
export interface Site {
  readonly object: string;
  readonly hosts: readonly { readonly host: string; readonly scheme: Listener["scheme"] }[];
}

const MAX_ALTERNATIVES = 4;
const MAX_NETWORKS = 64;

/** The names of the Services between which the rule chooses at random. */
function listWeightedServices({ settings }: Rule): string[] {
  if (!ofKind(settings, "canary").some((each) => Number(valueOf(each, "weight")) > 0)) return [];
  const backends = settings.filter(({ label }) => /^(canary )?backend$/.test(label));
  return backends.map((each) => valueOf(each, "Service").replaceAll(/.*\/|:.*/g, ""));
}

/** Only a request with credentials reports its guards. */
const withCredentials = (rule: Rule, probe: Probe): Probe => authorize({ ...rule, needsCredentials: true }, probe);

/** The path and similar ones, which must not fall to another rule than before. */
function probesAroundPath(rule: Rule, plain: Probe): Probe[] {
  const { target } = plain;
  const origin = originOf(rule);
  const [first, below, ...others] = requestsFor(target, origin);
  const mayBeAmbiguous = hasKind(rule.settings, /^nginx_(server|location)$/) && !rule.specialPaths.includes(target);
  const anonymous = [first!, ...others].map((request) => ({ ...plain, ...request, mayBeAmbiguous }));
  const withOtherSlash = target.endsWith("/") ? target.slice(0, -1) || "/" : `${target}/`;
  const similarPaths = [target, below!.target, `${target}x`, target.toUpperCase(), withOtherSlash];
  const similar = similarPaths.map((path) => withCredentials(rule, { ...plain, target: path }));
  return [...anonymous, ...similar, withCredentials(rule, { ...plain, scheme: "http", headers: { origin } })];
}

function variantsOf(rule: Rule, plain: Probe, serverNames: readonly string[]): Probe[] {
  const trusted = withCredentials(rule, { ...plain, weighted: listWeightedServices(rule) });
  const probes = behaviorProbes({ ...rule, needsCredentials: true }, trusted);
  for (const network of networksOf(rule).slice(0, MAX_NETWORKS)) {
    // The network beside a listed one, whose last bit differs, may be an exception from the list.
    for (const lastBit of ["0", "1"]) {
      const client = addressIn(network.replace(/[01]$/, lastBit));
      probes.push({ ...trusted, client, variant: `from ${client}` });
    }
  }
  for (const serverName of serverNames) {
    probes.push({ ...trusted, serverName, guardOnly: true, variant: serverName ? `SNI ${serverName}` : "no SNI" });
  }
  return probes;
}

function probesOfHost(object: string, { host, scheme }: Site["hosts"][number], rules: RuleIndex): Probe[] {
  const serving = rules.all.filter((rule) => rule.listener.scheme === scheme && coversHost(rule, host));
  const own = serving.filter((rule) => rule.host === host && rule.object === object);
  const weighted = serving.flatMap(listWeightedServices);
  const probeFor = (rule: Rule, path?: string): Probe => {
    const { port: _, ...plain } = plainProbe(rule, path);
    return { ...plain, scheme, host: exampleHost(host), weighted };
  };
  // A load balancer in front may send no name, or that of another host with the same certificate.
  const sibling = rules.siblingOf(host);
  const serverNames = scheme === "http" ? [] : ["", ...(sibling ? [exampleHost(sibling)] : [])];
  const ofOwnRules = own.flatMap((rule) => {
    const paths = pathsOf(rule).slice(0, MAX_ALTERNATIVES);
    const around = [...paths, ...rule.specialPaths].flatMap((path) => probesAroundPath(rule, probeFor(rule, path)));
    const varied = [paths[0], ...rule.specialPaths].map((path) => probeFor(rule, path));
    return [...around, ...varied.flatMap((probe) => variantsOf(rule, probe, serverNames))];
  });
  // A host without a rule, such as one that only redirects, still gets requests.
  const anyRule = own[0] ?? serving[0] ?? rules.all[0]!;
  const ofRoot = probesAroundPath(anyRule, probeFor(anyRule, "/"));
  const wildcards = serving.filter((rule) => rule.host !== host);
  const ofWildcards = wildcards.flatMap((rule) => probesAroundPath(rule, probeFor(rule)));
  return [...ofOwnRules, ...[...ofRoot, ...ofWildcards].filter(({ method }) => method === "GET")];
}

export function moveProbes({ object, hosts }: Site, rules: RuleIndex): Probe[] {
  return withoutDuplicates(hosts.flatMap((host) => probesOfHost(object, host, rules)));
}
