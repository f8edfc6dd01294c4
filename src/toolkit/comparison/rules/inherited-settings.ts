/**
 * Compares the directives that routes inherit from haproxy.cfg's global, defaults and frontend sections. No request
 * shows that `timeout server` has fallen from 60s to 2s, and it is no setting of any one route.
 */
import { linesOf } from "../../../diagnosis/route-table/index.ts";
import { sectionKeyword } from "../../../engine/plan/index.ts";
import { listDifferentKeys } from "../object-changes.ts";
import type { Side } from "../sides.ts";
import type { InheritedChange } from "../types.ts";
import { readFile } from "./connection-settings.ts";
import { forwardsToPods, type Rule } from "./rules.ts";
import { ofKind, valueOf } from "./setting.ts";

/** Values by name, such as `timeout server`. An `option` is `on` or `off`. */
type Directives = ReadonlyMap<string, string>;

interface Section {
  readonly directives: Map<string, string>;
  readonly parent: Section | undefined;
}

/** The directives that are named. None of them holds a credential. */
const DIRECTIVE =
  /^(no )?((?:timeout|option|compression) \S+|(?:tune\.|ssl-default-)\S+|retries|retry-on|maxconn|http-reuse|hard-stop-after|nbthread)(?: ([^#]*?))?\s*(?:#.*)?$/;
const LOG_OPTION = /^option \S*log/;
/** HAProxy reads these only in a frontend, and the other timeouts and the retries only in a backend. */
const OF_FRONTEND = /^(timeout (client|client-fin|client-hs|http-request|http-keep-alive)|maxconn)$/;
const OF_BACKEND = /^(timeout |retries|retry-on|http-reuse)/;

/** By `KEYWORD NAME`. A proxy without `from` inherits the last defaults section before it. */
function readSections(config: string): Map<string, Section> {
  const sections = new Map<string, Section>();
  let lastDefaults: Section | undefined;
  let current: Section | undefined;
  for (const line of linesOf(config)) {
    const [keyword = "", name = "", from, parentName] = line.split(/\s+/);
    if (sectionKeyword(keyword) !== undefined) {
      const implicit = keyword === "frontend" || keyword === "backend" ? lastDefaults : undefined;
      const id = keyword === "global" ? keyword : `${keyword} ${name}`;
      const parent = from === "from" ? sections.get(`defaults ${parentName}`) : implicit;
      current = sections.get(id) ?? { directives: new Map(), parent };
      sections.set(id, current);
      if (keyword === "defaults") lastDefaults = current;
      continue;
    }
    const [, isOff, directive, value] = DIRECTIVE.exec(line.replaceAll(/\s+/g, " ")) ?? [];
    if (directive === undefined || LOG_OPTION.test(directive)) continue;
    current?.directives.set(directive, isOff ? "off" : value || "on");
  }
  return sections;
}

const resolve = (section: Section | undefined): [string, string][] =>
  section === undefined ? [] : [...resolve(section.parent), ...section.directives];

/** A route's own timeout is in a map, and replaces the inherited one. */
function hasOwnValue({ settings }: Rule, directive: string): boolean {
  const backends = ofKind(settings, "pods").filter(({ label }) => /^backend\b/.test(label));
  return backends.length > 0 && backends.every((each) => valueOf(each, directive.replace(" ", "-")) !== "");
}

interface Inheritance {
  readonly inherited: Directives;
  /** What the backend and its profile set. Those are compared as the route's settings. */
  readonly own: Directives;
}

function createReader({ version, proxy }: Side): (rule: Rule) => Inheritance {
  const { plan } = version.outcome.result!;
  const sections = readSections(readFile(plan, "haproxy.cfg"));
  const isOfBackend = (name: string): boolean => OF_BACKEND.test(name) && !OF_FRONTEND.test(name);
  return ({ podPort, backend }) => {
    const record = plan.backends.get(backend)?.record;
    const section = sections.get(`backend ${record?.forwardsTo ?? backend}`);
    const profile = sections.get(`defaults ${record?.profile}`);
    const ofFrontend = resolve(sections.get(`frontend ${proxy.findFrontend(podPort)}`));
    const ofGlobal = resolve(sections.get("global"));
    return {
      inherited: new Map([
        ...ofGlobal.map(([name, value]) => [name === "maxconn" ? "global maxconn" : name, value] as const),
        ...ofFrontend.filter(([name]) => !isOfBackend(name)),
        ...resolve(section).filter(([name]) => !OF_FRONTEND.test(name)),
      ]),
      own: new Map([...(profile?.directives ?? []), ...(section?.directives ?? [])]),
    };
  };
}

/** One change for each directive and pair of values. `matchers` identifies the routes of all of them. */
export function compareInherited(
  before: Side,
  after: Side,
  rules: readonly Rule[],
): { inherited: InheritedChange[]; matchers: Set<string> } {
  const readOld = createReader(before);
  const readNew = createReader(after);
  const found = [...new Set(rules.map(({ key }) => key))].flatMap((key) => {
    const old = before.rules.byKey.get(key);
    const rule = after.rules.byKey.get(key);
    if (!(old && rule && forwardsToPods(old) && forwardsToPods(rule))) return [];
    const former = readOld(old);
    const current = readNew(rule);
    const isOverridden = (name: string): boolean =>
      former.own.has(name) || current.own.has(name) || hasOwnValue(old, name) || hasOwnValue(rule, name);
    return listDifferentKeys(former.inherited, current.inherited)
      .filter((name) => !isOverridden(name))
      .map((setting) => {
        const change = { setting, before: former.inherited.get(setting), after: current.inherited.get(setting) };
        return { rule, change };
      });
  });
  const byChange = Map.groupBy(found, ({ change }) => JSON.stringify(change));
  const inherited = [...byChange.values()].map((same) => {
    const routes = new Map(same.map(({ rule: { matcher, route, object } }) => [matcher, { route, object }]));
    return { ...same[0]!.change, routes: [...routes.values()] };
  });
  return { inherited, matchers: new Set(found.map(({ rule }) => rule.matcher)) };
}
