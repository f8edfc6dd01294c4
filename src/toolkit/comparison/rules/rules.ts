/**
 * Lists the rules of a render: one for each host, path and listener, with its settings. An Ingress with the paths `/`
 * and `/api` on one host has four rules, because the HTTP and the HTTPS listener each serve both paths.
 */
import { parseRouteId } from "../../../common/route-format.ts";
import { type Observation, nameOf } from "../../../diagnosis/explain/index.ts";
import {
  coversPath,
  describeCondition,
  gatewayOfServer,
  hasFlag,
  measureSpecificity,
  ownPodPortOf,
  type Route,
  RouteTable,
  servesHost,
} from "../../../diagnosis/route-table/index.ts";
import { cached } from "../../../engine/plan/index.ts";
import type { KubeObject } from "../../../engine/stores/index.ts";
import { needsCredentials } from "../traffic/instruments.ts";
import type { Listener, Probe } from "../traffic/probe.ts";
import { snippetPaths } from "../traffic/requests.ts";
import type { Version } from "../types.ts";
import { describeValue, listRequiredHosts } from "./conditions.ts";
import { ConnectionSettings } from "./connection-settings.ts";
import { authDirectivesOf, directivesOf, pathsOfDirective } from "./nginx-snippets.ts";
import { readRoutability } from "./routability.ts";
import { RouteSettings } from "./route-settings.ts";
import { hasKind, type Setting } from "./setting.ts";

export interface Rule extends Pick<Route, "host" | "path" | "match" | "priority"> {
  /** It may hold credentials. */
  readonly source: Route;
  readonly podPort: number;
  /** Equal for rules that match the same requests, on any listener. It may hold credentials. */
  readonly matcher: string;
  /** The matcher and the listener. */
  readonly key: string;
  /** Describes the matcher, as in `shop.example.com/admin`. */
  readonly route: string;
  readonly listener: Listener;
  /** Its Gateway, on the shared address. A wildcard serves the other paths of a host only if they have the same. */
  readonly server: string | undefined;
  readonly conditions: readonly Setting[];
  /** The route's id, or without one, its backend. */
  readonly id: string;
  /** The id that a request has instead if a filter of the listener rejects it. */
  readonly filtersId: string | undefined;
  readonly backend: string;
  readonly object: string;
  readonly settings: readonly Setting[];
  /** The settings of the TLS handshake. */
  readonly handshake: readonly Setting[];
  /** The paths that its NGINX snippets name. */
  readonly specialPaths: readonly string[];
  readonly needsCredentials: boolean;
  /** `4` and `6`, for each address family from which its guards admit every anonymous client. */
  readonly openFamilies: readonly string[];
  readonly passesThrough: boolean;
  /** No request reaches a pod. */
  readonly alwaysAnswers: boolean;
  /** The object is invalid or lacks one that it names, so the rule does not have its real settings. */
  readonly isClosed: boolean;
  /** A library added it for the paths that no rule has. */
  readonly isImplicit: boolean;
}

const ERROR_BACKEND = /^(service_unavailable|internal_error)$/;

export const keyOfListener = ({ scheme, port, gateway = "" }: Listener | Probe): string =>
  `${scheme} ${port} ${gateway}`;

export const sharesListener = (a: Rule, b: Rule): boolean => keyOfListener(a.listener) === keyOfListener(b.listener);

/** Whether the rule can get requests for the host. */
export const coversHost = ({ source }: Rule, host: string): boolean => servesHost(source, host);

export const coversByPrefix = (rule: Rule, path: string): boolean => rule.match === "prefix" && coversPath(rule, path);

export const allSettingsOf = ({ settings, handshake }: Rule): Setting[] => [...settings, ...handshake];

export const forwardsToPods = (rule: Rule): boolean => !rule.isImplicit && !rule.isClosed && !rule.alwaysAnswers;

export const isGuarded = (rule: Rule): boolean => allSettingsOf(rule).some(({ isGuard }) => isGuard);

/** `Gateway NAMESPACE/NAME`, or undefined for an Ingress. */
export const gatewayOf = ({ listener, server }: Rule): string | undefined =>
  listener.gateway === undefined ? gatewayOfServer(server) : `Gateway ${listener.gateway}`;

/** Such as `shop.example.com/api (exact)`. `values` has the text that follows each condition. */
function describeMatch({ host, path, match, conditions, listener }: Route, values: readonly string[]): string {
  if (match === "stream") return `${host || "*"}:${listener?.port}`;
  const details = conditions.map((step, index) => describeCondition(step) + values[index]);
  if (match === "exact") details.unshift("exact");
  const url = `${host || "*"}${match === "regex" ? " ~ " : ""}${path}`;
  return details.length > 0 ? `${url} (${details.join(", ")})` : url;
}

function listSnippetPaths(owner: KubeObject | undefined, settings: readonly Setting[]): string[] {
  const snippets = Object.entries(owner?.metadata.annotations ?? {}).filter(([name]) => name.endsWith("-snippet"));
  const inText = snippets.flatMap(([, text]) => snippetPaths(text));
  const directives = [...directivesOf(settings), ...authDirectivesOf(settings)];
  return [...new Set([...inText, ...directives.flatMap(pathsOfDirective)])];
}

/** No request can reach a rule that a more specific listener or route hostname repeats. */
function omitShadowed(rules: readonly Rule[]): Rule[] {
  const byKey = Map.groupBy(rules, ({ key }) => key);
  const isShadowed = ({ key, server, source }: Rule): boolean =>
    byKey
      .get(key)!
      .some(
        (other) =>
          other.server === server && (measureSpecificity(other.source) ?? 0) > (measureSpecificity(source) ?? Infinity),
      );
  return rules.filter((rule) => !isShadowed(rule));
}

export const tableOf = cached(({ outcome, extraContext }: Version) =>
  RouteTable.of(outcome.result!.plan, extraContext),
);

/** `gateways` names the Gateway that owns each pod port. */
export function listRules(version: Version, gateways: ReadonlyMap<number, string>): Rule[] {
  const { extraContext, objects } = version;
  const table = tableOf(version);
  const { plan, data } = table;
  const catalog = extraContext.routeSteps ?? {};
  const connections = new ConnectionSettings(table);
  const reader = new RouteSettings(data, catalog, connections);
  const owners = new Map(objects.map((object) => [nameOf(object).replace(" ", "/").toLowerCase(), object]));

  // An entry of the route maps gives one rule for each listener that serves it.
  const toRules = (entry: Route): Rule[] => {
    const { host, path, match, listener: gatewayListener } = entry;
    const conditions = entry.conditions.map((step) => reader.ofStep(step)[0]);
    // A route's rules exist for each of its hosts, even one that matches only another Host header.
    if (listRequiredHosts(conditions).some((required) => !servesHost(entry, required))) return [];
    const route = { ...entry, id: entry.id || entry.backend };
    const source = parseRouteId(route.id);
    const owner = owners.get(`${source.kind}/${source.namespace}/${source.name}`);
    const conditionTexts = entry.conditions.map(({ text }) => text).sort();
    const matcher = JSON.stringify([host, match, path, source.kind === "grpcroute", conditionTexts, entry.priority]);

    const { filters, server } = gatewayListener ?? {};
    const podPort = ownPodPortOf(entry);
    const listenerChain = filters?.chain ?? "";
    const settings = reader.ofRoute(route, listenerChain);
    const specialPaths = listSnippetPaths(owner, settings);
    const steps = new Set(entry.steps.map(({ name }) => name));
    const reply = settings.find(({ kind }) => steps.has(kind) && catalog[kind]?.alwaysAnswers);
    // A route with the backend for errors still works if it has a response of its own, or other backends.
    const hasErrorBackend = ERROR_BACKEND.test(route.backend) || ERROR_BACKEND.test(filters?.backend ?? "");
    const canServe = reply ? Number(reply.fields["status"]?.items[0]) < 500 : hasKind(settings, "pods");

    return table.portsOf(entry).map((port): Rule => {
      const isTls = port.protocol === "https" || port.protocol === "tls";
      const gateway = podPort === undefined ? undefined : gateways.get(podPort);
      const listener: Listener = {
        scheme: isTls ? "https" : "http",
        port: port.port,
        ...(gatewayListener && { gateway }),
      };
      const passthrough = isTls && steps.has("passthrough") ? data.readMap("ssl-passthrough").get(host) : undefined;
      const ofPassthrough = passthrough ? connections.ofBackend(passthrough, "passthrough backend") : [];
      return {
        source: entry,
        podPort: port.podPort,
        host,
        path,
        match,
        matcher,
        priority: entry.priority,
        key: matcher + keyOfListener(listener),
        route: describeMatch(entry, conditions.map(describeValue)),
        listener,
        server,
        conditions,
        id: route.id,
        filtersId: filters?.id,
        backend: passthrough ?? route.backend,
        object: owner ? nameOf(owner) : (plan.backends.get(route.backend)?.origin ?? route.id),
        settings: [...settings, ...ofPassthrough, ...readRoutability(owners.get(`gateway/${listener.gateway}`))],
        handshake: isTls && !passthrough ? connections.ofHandshake(entry) : [],
        specialPaths,
        needsCredentials: settings.some(({ kind }) => needsCredentials(kind, catalog[kind])),
        openFamilies: table.listUnrestrictedFamilies(entry, port),
        passesThrough: passthrough !== undefined,
        alwaysAnswers: reply !== undefined,
        isClosed: hasErrorBackend && !canServe,
        isImplicit: hasFlag(entry, "implicit"),
      };
    });
  };
  // Streams without a Gateway's listener get no requests. A change of their maps is reported as a gap.
  const compared = table.routes.filter(({ match, listener }) => match !== "stream" || listener !== undefined);
  return omitShadowed(compared.flatMap(toRules));
}

export class RuleIndex {
  readonly all: readonly Rule[];
  readonly byKey: ReadonlyMap<string, Rule>;
  readonly byHost: ReadonlyMap<string, readonly Rule[]>;
  readonly #table: RouteTable;
  readonly #byId: ReadonlyMap<string, readonly Rule[]>;
  readonly #byFiltersId: ReadonlyMap<string | undefined, readonly Rule[]>;
  readonly #streams: readonly Rule[];
  #hostsBySecret: ReadonlyMap<string | undefined, readonly string[]> | undefined;

  constructor(rules: readonly Rule[], table: RouteTable) {
    this.#table = table;
    this.all = rules;
    // Of the rules for the same requests, the first serves.
    this.byKey = new Map(rules.toReversed().map((rule) => [rule.key, rule]));
    this.byHost = Map.groupBy(rules, ({ host }) => host);
    this.#byId = Map.groupBy(rules, ({ id }) => id);
    this.#byFiltersId = Map.groupBy(rules, ({ filtersId }) => filtersId);
    this.#streams = rules.filter(({ match, passesThrough }) => match === "stream" || passesThrough);
  }

  ofHost(host: string): readonly Rule[] {
    return this.byHost.get(host) ?? [];
  }

  /** The TLS Secrets of the host's rules, as `NAMESPACE/NAME`. */
  secretsOf(host: string): string[] {
    const settings = this.ofHost(host).flatMap(({ handshake }) => handshake);
    return settings.flatMap(({ fields }) => fields["Secret"]?.items ?? []);
  }

  /** Another host with the same certificate. */
  siblingOf(host: string): string | undefined {
    this.#hostsBySecret ??= Map.groupBy(this.byHost.keys(), (each) => this.secretsOf(each)[0]);
    return this.#hostsBySecret.get(this.secretsOf(host)[0])?.find((each) => each !== host);
  }

  /** The rule that got a request which was made for `source`. The hosts and matches of a route share its id. */
  findReached(probe: Probe, source: Rule, { route_id: id, backend = "" }: Observation["log"]): Rule | undefined {
    const rejected = id === undefined ? undefined : this.#byFiltersId.get(id);
    const logged =
      this.#byId.get(id ?? backend) ?? rejected ?? this.#streams.filter((rule) => rule.backend === backend);
    const listenerKey = keyOfListener(probe);
    const rules = logged.filter((rule) => keyOfListener(rule.listener) === listenerKey && coversHost(rule, probe.host));
    const own = rules.find(({ key }) => key === source.key);
    const { host, target, method, headers, client } = probe;
    if (own !== undefined && (own.match === "regex" || coversPath(own, target.split("?")[0]!))) return own;
    if (rules[0] === undefined) return undefined;
    const { route } = this.#table.match({ podPort: rules[0].podPort, host, target, method, headers, client });
    const matched = rules.find((rule) => rule.source === route);
    // All the rules of a listener share the id of its filters, so then only the table tells which one was meant.
    return rejected === undefined ? (matched ?? own ?? rules[0]) : matched;
  }
}
