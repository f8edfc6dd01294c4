/** Selects the requests for hosts that move. Settings of different forms cannot be compared, so requests must show more. */
import type { Listener, Probe } from "../traffic/probe.ts";
import { exampleHost, requestsFor } from "../traffic/requests.ts";
import { addressIn } from "./addresses.ts";
import { authorize, behaviorProbes, networksOf, originOf, pathsOf, plainProbe } from "./probes.ts";
import { coversHost, type Rule, type RuleIndex } from "./rules.ts";
import { valueOf } from "./setting.ts";

/** An object's hosts, each with the scheme that gets most requests. */
export interface Site {
  readonly object: string;
  readonly hosts: readonly { readonly host: string; readonly scheme: Listener["scheme"] }[];
}

const MAX_ALTERNATIVES = 4;
const MAX_NETWORKS = 64;

/** The names of the Services between which the rule chooses at random. */
function weightedOf({ settings }: Rule): string[] {
  if (!settings.some((each) => each.kind === "canary" && Number(valueOf(each, "weight")) > 0)) return [];
  const backends = settings.filter(({ label }) => /^(canary )?backend$/.test(label));
  return backends.map((each) => valueOf(each, "Service").replaceAll(/.*\/|:.*/g, ""));
}

/** Only a request with credentials reports its guards. */
const trust = (rule: Rule, probe: Probe): Probe => authorize({ ...rule, needsCredentials: true }, probe);

/** The path and similar ones, which must not fall to another rule than before. */
function aroundPath(rule: Rule, plain: Probe): Probe[] {
  const { target } = plain;
  const [first, below, ...others] = requestsFor(target, originOf(rule));
  const mayBeAmbiguous =
    rule.settings.some(({ kind }) => /^nginx_(server|location)$/.test(kind)) && !rule.specialPaths.includes(target);
  const twin = target.endsWith("/") ? target.slice(0, -1) || "/" : `${target}/`;
  const similar = [target, below!.target, `${target}x`, target.toUpperCase(), twin];
  return [
    ...[first!, ...others].map((request) => ({ ...plain, ...request, mayBeAmbiguous })),
    ...similar.map((each) => trust(rule, { ...plain, target: each })),
    trust(rule, { ...plain, scheme: "http", headers: { origin: originOf(rule) } }),
  ];
}

function variantsOf(rule: Rule, plain: Probe, serverNames: readonly string[]): Probe[] {
  const weighted = weightedOf(rule);
  const trusted = trust(rule, { ...plain, weighted });
  // The network beside a listed one may be an exception from the list.
  const clients = networksOf(rule)
    .slice(0, MAX_NETWORKS)
    .flatMap((network) => ["0", "1"].map((bit) => addressIn(network.replace(/[01]$/, bit))));
  return [
    ...behaviorProbes({ ...rule, needsCredentials: true }, trusted),
    ...clients.map((client) => ({ ...trusted, client, variant: `from ${client}` })),
    ...serverNames.map((name) => ({
      ...trusted,
      serverName: name,
      guardOnly: true,
      variant: name ? `SNI ${name}` : "no SNI",
    })),
  ];
}

function probesOfHost(object: string, { host, scheme }: Site["hosts"][number], rules: RuleIndex): Probe[] {
  const serving = rules.all.filter((rule) => rule.listener.scheme === scheme && coversHost(rule.host, host));
  const own = serving.filter((rule) => rule.host === host && rule.object === object);
  const weighted = serving.flatMap(weightedOf);
  const at = (rule: Rule, path?: string): Probe => {
    const { port: _, ...plain } = plainProbe(rule, path);
    return { ...plain, scheme, host: exampleHost(host), weighted };
  };
  // A load balancer in front may send no name, or that of another host with the same certificate.
  const sibling = rules.siblingOf(host);
  const serverNames = scheme === "http" ? [] : ["", ...(sibling ? [exampleHost(sibling)] : [])];
  // A host without a rule, such as one that only redirects, still gets requests.
  const any = own[0] ?? serving[0] ?? rules.all[0]!;
  const leftovers = [
    ...aroundPath(any, at(any, "/")),
    ...serving.filter((rule) => rule.host !== host).flatMap((rule) => aroundPath(rule, at(rule))),
  ];
  return [
    ...own.flatMap((rule) => [
      ...[...pathsOf(rule).slice(0, MAX_ALTERNATIVES), ...rule.specialPaths].flatMap((path) =>
        aroundPath(rule, at(rule, path)),
      ),
      ...[pathsOf(rule)[0], ...rule.specialPaths].flatMap((path) => variantsOf(rule, at(rule, path), serverNames)),
    ]),
    ...leftovers.filter(({ method }) => method === "GET"),
  ];
}

export function moveProbes({ object, hosts }: Site, rules: RuleIndex): Probe[] {
  const probes = hosts.flatMap((host) => probesOfHost(object, host, rules));
  return [...new Map(probes.map((probe) => [JSON.stringify(probe), probe])).values()];
}
