/** Decides about a path that has several readings, as base/lua/route-ambiguity.lua does. That file has the reasons. */
import type { RouteData, Step } from "./maps/route-data.ts";
import type { Readings } from "./readings.ts";
import { hasFlag, isErrorBackend, namespaceOf, type Route } from "./routes.ts";

/** What a request must pass besides the guards of its own route. */
export interface AddedGuards {
  /** Like a route's flags. They stand for an HTTPS redirect and a WAF. */
  readonly flags: string;
  /** The guards of other routes, each with the reading that selects its route. */
  readonly chains: readonly { readonly path: string; readonly steps: readonly Step[] }[];
}

/** `unknown`: it depends on the condition under which a user's rule sets txn.all_routes_guarded. */
export type PathVerdict = AddedGuards | "refused" | "unknown";

export interface PathContext {
  readonly data: RouteData;
  readonly findRoute: (path: string) => Route | undefined;
  /** The lines of the request's frontend. */
  readonly lines: readonly string[];
}

interface Protection {
  /** The own route gains those of the others. */
  flags: string;
  readonly steps: readonly Step[];
  /** The access checks before an `authorize` step are one guard. */
  readonly guards: ReadonlySet<string>;
}

export const NO_GUARDS: AddedGuards = { flags: "", chains: [] };

const UNGUARDING_FLAG = /^(hsts|nginx|silent|external-auth|nginx-underscores|waf[=-].*|)$/;
const WAF_EXEMPTIONS = ["waf-detect", "waf-no-body"];
const GUARD_COMPANION = /^(cors|static_cors|client_header)$/;

function describeProtection(data: RouteData, { flags, chain }: Route): Protection {
  const steps = data.steps(chain);
  const guards = new Set<string>();
  let checks = "";
  for (const step of steps) {
    if (data.isAccessCheck(step)) {
      checks += `${step.text}!`;
    } else if (step.name === "authorize") {
      if (checks !== "") guards.add(checks + step.text);
      checks = "";
    } else if (data.isGuard(step)) {
      guards.add(step.text);
    }
  }
  if (checks !== "") guards.add(`${checks}authorize,all`);
  return { flags, steps, guards };
}

const findStep = ({ steps }: Protection, name: string): string | undefined =>
  steps.findLast((step) => step.name === name)?.text;

const countsConnections = (protection: Protection): boolean => findStep(protection, "connection_limit") !== undefined;
const listWafFlags = ({ flags }: Protection): string[] => flags.split(",").filter((flag) => /^waf[=-]/.test(flag));

function hasWafOf(own: Protection, other: Protection): boolean {
  const findPolicy = (each: Protection): string | undefined =>
    listWafFlags(each).find((flag) => flag.startsWith("waf="));
  const isMoreLenient = WAF_EXEMPTIONS.some((flag) => hasFlag(own, flag) && !hasFlag(other, flag));
  return !isMoreLenient && findPolicy(own) === findPolicy(other);
}

/** The flags that the own route needs from the other one. Undefined if they cannot be applied. */
function listMissingFlags(own: Protection, other: Protection): string[] | undefined {
  const missing = other.flags.split(",").filter((flag) => !hasFlag(own, flag) && !UNGUARDING_FLAG.test(flag));
  if (missing.some((flag) => flag !== "https-redirect")) return undefined;
  if (listWafFlags(other).length === 0 || hasWafOf(own, other)) return missing;
  return listWafFlags(own).length > 0 ? undefined : [...missing, ...listWafFlags(other)];
}

/** Whether the guards that the own route lacks work on its requests. */
function canApplyGuards(own: Protection, other: Protection): boolean {
  const isPortable = (guard: string): boolean =>
    guard.startsWith("connection_limit,")
      ? !countsConnections(own)
      : guard.includes("!") || !guard.startsWith("nginx_");
  const agreesOnClient = other.guards.size === 0 || findStep(own, "client_header") === findStep(other, "client_header");
  return agreesOnClient && other.guards.difference(own.guards).values().every(isPortable);
}

function listStepsToRun(data: RouteData, own: Protection, { steps }: Protection): Step[] {
  const untilLastGuard = steps.slice(0, steps.findLastIndex((step) => data.isGuard(step)) + 1);
  return untilLastGuard.filter(
    (step) => (data.isGuard(step) && !own.guards.has(step.text)) || GUARD_COMPANION.test(step.name),
  );
}

/** `others` has the other routes that the readings select, each with its first reading. */
function collectGuards(data: RouteData, route: Route, others: readonly [Route, string][]): PathVerdict {
  const own = describeProtection(data, route);
  let hasConnectionLimit = false;
  const chains = [];
  for (const [otherRoute, path] of others.filter(([each]) => !hasFlag(each, "implicit"))) {
    const other = describeProtection(data, otherRoute);
    const flags = listMissingFlags(own, other);
    if (flags === undefined || isErrorBackend(otherRoute.backend) || !canApplyGuards(own, other)) return "refused";
    const needsSteps = !other.guards.isSubsetOf(own.guards);
    if (flags.length === 0 && !needsSteps) continue;

    const hasSameOwner = Boolean(namespaceOf(route)) && namespaceOf(route) === namespaceOf(otherRoute);
    if (!hasSameOwner || isErrorBackend(route.backend)) return "refused";
    if (hasConnectionLimit && countsConnections(other)) return "refused";
    hasConnectionLimit ||= countsConnections(other);
    if (needsSteps) chains.push({ path, steps: listStepsToRun(data, own, other) });
    own.flags += `,${flags.join(",")},`;
  }
  return { flags: own.flags, chains };
}

/** The verdict on a path that is refused if a rule sets txn.all_routes_guarded. */
function unlessAllGuarded(verdict: PathVerdict, lines: readonly string[]): PathVerdict {
  const rules = lines.filter((line) => /^http-request set-var\S*\(txn\.all_routes_guarded\b/.test(line));
  if (rules.length === 0 || verdict === "refused") return verdict;
  return rules.every((rule) => / (if|unless) /.test(rule)) ? "unknown" : "refused";
}

/** `route` is the one that gets the request. */
export function judgePath(route: Route, { paths, resolved }: Readings, context: PathContext): PathVerdict {
  const { data, findRoute, lines } = context;
  if (paths === undefined) return "refused";
  const selected = paths.map((path) => findRoute(path));
  if (resolved !== undefined) {
    const staysOnRoute = selected.every((each) => each?.value === route.value);
    const isAdmitted = staysOnRoute && !isErrorBackend(route.backend);
    return unlessAllGuarded(isAdmitted ? NO_GUARDS : "refused", lines);
  }
  const others = selected.flatMap((other, index): [Route, string][] => {
    const isFirst = selected.findIndex((each) => each?.value === other?.value) === index;
    return other !== undefined && other.value !== route.value && isFirst ? [[other, paths[index]!]] : [];
  });
  return others.length === 0 ? NO_GUARDS : unlessAllGuarded(collectGuards(data, route, others), lines);
}
