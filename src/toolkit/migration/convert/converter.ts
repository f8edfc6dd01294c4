/**
 * Keeps the state of each Ingress as a candidate, and builds the objects for those that can be converted: the Gateway
 * with its listeners, and each candidate's routes and policies. A candidate with a reason against it is left out, and
 * so are all that share a host with it.
 */
import { coversHost } from "../../../diagnosis/route-table/index.ts";
import { type KubeObject, objectId } from "../../../engine/stores/index.ts";
import { listWarnings, nameOf } from "../../../diagnosis/explain/index.ts";
import { classOf } from "../check/input.ts";
import type { Draft } from "./draft.ts";
import { gatewaySpecOf, isRoute } from "./existing.ts";
import { noteOnAuthCertificate } from "./external-auth.ts";
import { covers, GatewayBuilder, type GatewayOptions, intersects, MAX_PARENT_REFS } from "./gateway.ts";
import type { Installation, Rendered } from "./installation.ts";
import { locationsOf } from "./locations.ts";
import { checkPath, matchesOf, type PathMatch } from "./matches.ts";
import { isCertificateAnnotation } from "./move/certificates.ts";
import { chooseDNSTarget, isDNSAnnotation, routeAnnotationsOf } from "./move/dns.ts";
import { passesThrough } from "./passthrough.ts";
import { mergeDrafts, Names, SharedPolicies, toObjects } from "./routes.ts";
import { hostsOf, isRoot, redirectingHosts, redirectsToHTTPS, RuleConverter } from "./rules.ts";
import { noteOnGzip } from "./snippets.ts";
import { referenceId, specOf } from "./objects.ts";
import { type Difference, type HostCertificate, type IngressRoute, type Style, Unconvertible } from "./types.ts";
import { reasonsForUnread } from "./unread.ts";

export interface Candidate {
  readonly ingress: KubeObject;
  /** The paths that it wins. */
  readonly routes: readonly IngressRoute[];
  readonly hosts: readonly string[];
  /** The Gateway's routes for these hosts. If there are any, they are compared, and no others are printed. */
  readonly existingRoutes: readonly KubeObject[];
  style: Style;
  /** Empty while it can be converted. */
  readonly reasons: string[];
  differences: readonly Difference[];
  /** Its paths that no request has reached. */
  unverified: readonly string[];
  readonly notes: string[];
}

export interface Output {
  readonly objects: readonly KubeObject[];
  readonly byCandidate: ReadonlyMap<Candidate, readonly KubeObject[]>;
  readonly gateway: GatewayBuilder;
  readonly usesDefaultCertificate: boolean;
  /** The changes of DNS records and certificates that `allowDifferences` accepted. */
  readonly notes: readonly string[];
}

interface TLSPlan extends Pick<GatewayOptions, "passthroughHosts" | "certificates"> {
  readonly usesDefaultCertificate: boolean;
  /** The candidates with a host that may now get its certificate from an Ingress that is not converted. */
  readonly doubts: readonly { readonly member: Candidate; readonly problem: string }[];
}

const DNS_ADVICE = "Convert it in a later run with another --gateway, or pass --allow-differences.";
const CERTIFICATE_ADVICE =
  "Add the IngressClasses of both to the input, give the host a Secret of its own, or pass --allow-differences.";
/** Events that say nothing about the conversion. */
export const IRRELEVANT = /^Certificate(Expiring|Expired|HostMismatch)$/;
/** Annotations that record how an object was applied. */
const BOOKKEEPING = /^(kubectl\.kubernetes\.io|meta\.helm\.sh|argocd\.argoproj\.io)\/|^kubernetes\.io\/ingress\.class$/;

const needsRoutes = ({ reasons, existingRoutes }: Candidate): boolean => reasons.length + existingRoutes.length === 0;

/** Of the routes for one path, the oldest serves. A rule for `/` wins over a default backend. */
function winnersOf(routes: readonly IngressRoute[]): IngressRoute[] {
  const rankOf = ({ match, rank }: IngressRoute): string => (match === "default" ? `~${rank}` : rank);
  const keyOf = ({ host, match, path }: IngressRoute): string =>
    match === "prefix" || match === "default" ? `${host} ${path.replace(/\/$/, "")}` : `${host} ${match} ${path}`;
  const older = (a: IngressRoute, b: IngressRoute): IngressRoute => (rankOf(b) < rankOf(a) ? b : a);
  const winners = Map.groupBy(routes, keyOf)
    .values()
    .map((rivals) => rivals.reduce(older));
  return [...winners].sort((a, b) => (`${a.host} ${a.path}` < `${b.host} ${b.path}` ? -1 : 1));
}

export class Converter {
  readonly candidates: readonly Candidate[];
  /** The routes whose host is a wildcard or absent. */
  readonly wildcards: readonly IngressRoute[];
  readonly #installation: Installation;
  readonly #certificates: readonly HostCertificate[];
  readonly #rules: RuleConverter;
  readonly #byHost: ReadonlyMap<string, readonly IngressRoute[]>;
  readonly #matches: ReadonlyMap<IngressRoute, PathMatch>;

  /** `foreign` matches the annotations of controllers that no library reads. */
  constructor(installation: Installation, { outcome, inventory }: Rendered, foreign: RegExp) {
    const { routes, certificates, slashRedirects, unread } = inventory;
    const winners = winnersOf([...routes, ...locationsOf(winnersOf(routes), installation.context)]);
    this.#installation = installation;
    this.#certificates = certificates;
    this.#byHost = Map.groupBy(winners, ({ host }) => host);
    this.#rules = new RuleConverter(installation, this.#byHost, new Set(slashRedirects));
    this.#matches = new Map(this.#byHost.values().flatMap((same) => matchesOf(same)));
    this.wildcards = winners.filter(({ host }) => /^(\*|$)/.test(host));
    const byIngress = Map.groupBy(winners, ({ ingress }) => ingress);
    const names = new Set(installation.ingresses.map(nameOf));
    const warnings = Map.groupBy(listWarnings(outcome, names), ({ object }) => object);
    const isolated = new Set(outcome.isolated.map(({ object }) => nameOf(object)));

    this.candidates = installation.ingresses.map((ingress) => {
      const own = byIngress.get(objectId(ingress)) ?? [];
      const relevant = (warnings.get(nameOf(ingress)) ?? []).filter(({ reason }) => !IRRELEVANT.test(reason));
      const events = relevant.map(({ message }) => message);
      const isBroken = isolated.has(nameOf(ingress)) || own.some(({ isClosed }) => isClosed);
      const ignored = (unread[objectId(ingress)] ?? []).filter(({ key }) => !BOOKKEEPING.test(key));
      const isStrict = installation.context.nginxIngress?.strictClasses?.includes(classOf(ingress)) === true;
      const reasons = reasonsForUnread(ignored, foreign, isStrict);
      const lacksInput =
        installation.isFromFiles && relevant.some(({ reason }) => reason === "AnnotationReferenceUnresolved");
      const advice = lacksInput
        ? "It cannot be served from these files. If the cluster has what it names, add that to the input."
        : "It is not served as it is, so repair it first.";
      if (isBroken) reasons.push([advice, ...events].join(" "));
      const ruleHosts = specOf(ingress).rules?.map(({ host = "" }) => host) ?? [""];
      const hosts = [...new Set([...ruleHosts, ...own.flatMap(hostsOf)])];
      return {
        ingress,
        routes: own,
        hosts,
        existingRoutes: installation.existing.routesFor(hosts),
        style: "standard",
        reasons,
        differences: [],
        unverified: [],
        notes: [...events, ...listNotes(own, ignored)],
      };
    });
  }

  /** Builds the objects for all candidates without a reason against it, and adds the reasons that it finds. */
  build(allowDifferences: boolean): Output {
    const drafts = new Map(this.candidates.map((each) => [each, needsRoutes(each) ? this.#draftsOf(each) : []]));
    this.#excludeNeighbors();
    const included = this.candidates.filter(needsRoutes);
    const { target, existing, context, ingresses } = this.#installation;
    const dns = chooseDNSTarget(included, existing);
    const { passthroughHosts, certificates, usesDefaultCertificate, doubts } = this.#planTLS(included);
    const roots = included.flatMap(({ routes }) => routes.filter(isRoot));
    const { namespace, name } = context.defaultCertificate;
    const gateway = new GatewayBuilder({
      target,
      existing,
      annotations: dns.annotations,
      ports: context.publicPorts,
      certificates,
      passthroughHosts,
      completeHosts: new Set(roots.flatMap(hostsOf)),
      defaultCertificate: usesDefaultCertificate ? { namespace, name } : undefined,
    });
    const names = new Names(ingresses.map(objectId), existing.keys);
    const shared = new SharedPolicies(target.name, names);
    const byCandidate = new Map<Candidate, KubeObject[]>();
    for (const candidate of included) {
      const converted = toObjects(candidate.ingress, drafts.get(candidate)!, names, shared, gateway);
      const objects = converted.map((object) => withDNS(object, candidate));
      byCandidate.set(candidate, objects);
    }

    if (!allowDifferences) {
      for (const { member, problem } of dns.problems) member.reasons.push(`${problem} ${DNS_ADVICE}`);
      for (const { member, problem } of doubts) member.reasons.push(`${problem} ${CERTIFICATE_ADVICE}`);
    }
    rejectMisfits(byCandidate);
    // The listeners and names depend on all candidates, so start again if one has dropped out.
    if (!included.every(needsRoutes)) return this.build(allowDifferences);

    const routes = [...new Set([...byCandidate.values()].flat())];
    for (const each of this.candidates) {
      if (each.reasons.length === 0 && each.existingRoutes.length > 0) byCandidate.set(each, [...each.existingRoutes]);
    }
    const problems = [...dns.problems, ...doubts].map(({ problem }) => problem);
    const objects = routes.length === 0 ? [] : [...gateway.build(), ...routes];
    return { objects, byCandidate, gateway, usesDefaultCertificate, notes: [...new Set(problems)] };
  }

  #planTLS(included: readonly Candidate[]): TLSPlan {
    const passthroughHosts = included.flatMap(({ ingress, routes }) => {
      const hosts = routes.filter(passesThrough).flatMap(hostsOf);
      return hosts.map((host) => ({ namespace: ingress.metadata.namespace!, host }));
    });
    const isDecrypted = (host: string): boolean => !passthroughHosts.some((each) => each.host === host);
    const certificates = this.#certificatesOf(included).filter(({ host }) => isDecrypted(host));
    const lacksCertificate = (host: string): boolean =>
      isDecrypted(host) && !certificates.some((each) => covers(each.host, host));
    const needsDefault = included.some(({ ingress, routes }) => {
      const secure = specOf(ingress).tls === undefined ? routes.filter(redirectsToHTTPS) : routes;
      return secure.flatMap(hostsOf).some(lacksCertificate);
    });
    const uncovered = included.flatMap((member) => {
      const hosts = allHostsOf(member).filter(lacksCertificate);
      return hosts.map((host) => ({ member, host }));
    });
    const usesDefaultCertificate = needsDefault || (this.#installation.hasDefaultCertificate && uncovered.length > 0);
    const doubts = uncovered.flatMap(({ member, host }) => this.#doubtCertificate(member, host));
    return { passthroughHosts, certificates, usesDefaultCertificate, doubts };
  }

  #doubtCertificate(member: Candidate, host: string): TLSPlan["doubts"] {
    const lender = this.#installation.neighbors.findPossibleLender(host);
    if (lender === undefined || host === "") return [];
    const source = `${nameOf(lender)}, whose class ${JSON.stringify(classOf(lender))} may have the same controller`;
    return [{ member, problem: `${host} may get its certificate from ${source}. The Gateway would not serve it.` }];
  }

  #draftsOf(candidate: Candidate): Draft[] {
    try {
      for (const route of candidate.routes) checkPath(route);
      return mergeDrafts(
        candidate.routes.flatMap((route) => this.#rules.convert(route, this.#matches.get(route)!, candidate.style)),
      );
    } catch (error) {
      if (!(error instanceof Unconvertible)) throw error;
      candidate.reasons.push(error.message);
      return [];
    }
  }

  /** A host moves as a whole. Without one of its Ingresses, that one's paths would fall to the routes of the others. */
  #excludeNeighbors(): void {
    const uses = this.candidates.flatMap((each) => each.hosts.map((host) => ({ host, each })));
    const users = Map.groupBy(uses, ({ host }) => host);
    const excluded = new Set(this.candidates.filter(({ reasons }) => reasons.length > 0));
    for (const { ingress, hosts } of excluded) {
      for (const { host, each } of hosts.flatMap((name) => users.get(name)!)) {
        if (excluded.has(each)) continue;
        const shared = host === "" ? "rules without a host" : `the host ${host}`;
        each.reasons.push(
          `It shares ${shared} with ${nameOf(ingress)}, which is not converted. Convert that one first.`,
        );
        excluded.add(each);
      }
    }
  }

  /** An alias or a redirecting host gets the certificate of its main host, if that covers it. */
  #certificatesOf(included: readonly Candidate[]): HostCertificate[] {
    const hosts = [...new Set(included.flatMap(allHostsOf))].filter((host) => host !== "");
    const relevant = this.#certificates.filter((each) => hosts.some((host) => intersects(each.host, host)));
    const used = new Map(relevant.map((each) => [each.host, each]));
    for (const route of included.flatMap(({ routes }) => routes)) {
      const main = used.get(route.host);
      for (const host of [...hostsOf(route), ...redirectingHosts(route)]) {
        if (!used.has(host) && main?.names.some((name) => coversHost(name, host, "one label"))) {
          used.set(host, { ...main, host });
        }
      }
    }
    const uses = included.flatMap((candidate) => {
      const tls = specOf(candidate.ingress).tls ?? [];
      return tls.map(({ secretName }) => ({ candidate, id: `${candidate.ingress.metadata.namespace}/${secretName}` }));
    });
    const bySecret = Map.groupBy(uses, ({ id }) => id);
    const withOwner = (certificate: HostCertificate): HostCertificate => {
      const users = bySecret.get(referenceId(certificate.secrets[0]!));
      const owner = users?.find(({ candidate }) => allHostsOf(candidate).includes(certificate.host));
      return { ...certificate, owner: owner?.candidate.ingress.metadata.name };
    };
    const owned = [...used.values()].map(withOwner);
    return owned.sort((a, b) => (a.host < b.host ? -1 : 1));
  }
}

export const allHostsOf = ({ hosts, routes }: Candidate): string[] => [...hosts, ...routes.flatMap(redirectingHosts)];

/** `ignored` are the Ingress's annotations that no library reads. */
function listNotes(routes: readonly IngressRoute[], ignored: readonly { readonly key: string }[]): string[] {
  const writers = [noteOnCanary, noteOnGzip, noteOnAuthCertificate];
  const notes = [...new Set(writers.flatMap((write) => routes.flatMap(write)))];
  for (const { key } of ignored) {
    const isCarriedOver = isCertificateAnnotation(key) || (isDNSAnnotation(key) && routes.length > 0);
    if (!isCarriedOver) notes.push(`${key}: it was not copied. Add it to the routes if a tool needs it.`);
  }
  return notes;
}

/** Gateway API does not let a backend without pods pass its share on. */
function noteOnCanary({ canary, backend }: IngressRoute): string[] {
  if (!canary) return [];
  return [
    `While the canary's Service ${canary.path.backend.service?.name} has no ready pod, its requests get 503. ` +
      `The Ingress sent them to ${backend?.service?.name}. Take the canary out of the route before you scale it to zero.`,
  ];
}

function withDNS(object: KubeObject, { ingress }: Candidate): KubeObject {
  const added = routeAnnotationsOf(ingress);
  if (!isRoute(object) || Object.keys(added).length === 0) return object;
  return { ...object, metadata: { ...object.metadata, annotations: { ...object.metadata.annotations, ...added } } };
}

/** Adds a reason to the candidates whose objects the Gateway cannot take. */
function rejectMisfits(byCandidate: Output["byCandidate"]): void {
  for (const [candidate, objects] of byCandidate) {
    if (objects.some((each) => (gatewaySpecOf(each).parentRefs?.length ?? 0) > MAX_PARENT_REFS)) {
      candidate.reasons.push(
        `Its route would need more than ${MAX_PARENT_REFS} parents. Give the hosts below it a rule for /, or pass --listeners gateway.`,
      );
    }
  }
}
