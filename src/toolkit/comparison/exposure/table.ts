/**
 * Lists which pods an anonymous client reaches in one version, and through which Gateway or IngressClass:
 *
 *     rule                     pods          className   isOpen
 *     shop.example.com/        shop/web:80   public      true
 *     shop.example.com/admin   shop/web:80   public      false, because it needs a password
 */
import { classOf } from "../../input/model/classes.ts";
import { PodIndex } from "../../input/model/pod-index.ts";
import { listBackends, stringsAt } from "../../input/model/references.ts";
import type { KubeObject } from "../../../engine/stores/index.ts";
import { indexByName } from "../object-changes.ts";
import { listProxyLocations, listRefusedPaths, refusesAll } from "../rules/nginx-snippets.ts";
import { pathsOf } from "../rules/probes.ts";
import { coversByPrefix, gatewayOf, type Rule, type RuleIndex, sharesListener } from "../rules/rules.ts";
import { ofKind, valueOf } from "../rules/setting.ts";

/** A row of the table: the pods to which a rule leads, and for which clients. */
export interface Exposure {
  readonly rule: Rule;
  /** An anonymous client gets through to the pods. */
  readonly isOpen: boolean;
  /** The Service that leads to the pods, by their key in `PodIndex`. Services that select the same pods share a key. */
  readonly pods: ReadonlyMap<string, string>;
  /** Undefined unless the rule belongs to an Ingress that names its class. */
  readonly className: string | undefined;
  /** The user has stated that only trusted clients reach its Gateway or class. */
  readonly isInternal: boolean;
}

const isRestricted = (rule: Rule): boolean => rule.openFamilies.length === 0 || refusesAll(rule.settings);

const hasFixedRefusal = ({ settings }: Rule): boolean => ofKind(settings, "respond").some(({ isGuard }) => isGuard);

/** Whether the pods get only some paths, such as those below /public. Stripping a prefix still leads to every path. */
const hasNarrowingRewrite = ({ settings }: Rule): boolean =>
  settings.some((each) => {
    const target = valueOf(each, "replacement") || valueOf(each, "target");
    return each.kind === "set_path" || (each.label === "rewrite" && /^\/[-.\w]/.test(target));
  });

/** Whether `old` admitted all the anonymous clients that `now` may admit. Its list may have had all of IPv6, but no more. */
export function wasOpenFor(old: Exposure, now: Exposure): boolean {
  const families = now.isOpen ? now.rule.openFamilies : ["4", "6"];
  return old.isOpen && families.every((family) => old.rule.openFamilies.includes(family));
}

/** Whether the same clients can connect to both. Gateways on the shared address have the clients of the Ingresses. */
export function sharesGatewayOrClass(a: Exposure, b: Exposure): boolean {
  const mayShareClass = a.className === undefined || b.className === undefined || a.className === b.className;
  return mayShareClass && a.isInternal === b.isInternal && a.rule.listener.gateway === b.rule.listener.gateway;
}

export class ExposureTable {
  readonly rules: RuleIndex;
  readonly byRule = new Map<Rule, Exposure>();
  readonly rows: readonly Exposure[];
  /** The `proxy_pass` locations of the rules' snippets. No annotation guards them, and they may lead to any path. */
  readonly proxyLocations: readonly Exposure[];
  readonly #podIndex: PodIndex;
  readonly #objects: ReadonlyMap<string, KubeObject>;
  readonly #byPods = new Map<string, Exposure[]>();
  readonly #namedPods = new Set<string>();
  /** It has only the objects whose Services all exist. */
  readonly #servicesByObject = new Map<KubeObject | undefined, readonly string[]>();
  readonly #blockingRulesByHost: ReadonlyMap<string, readonly Rule[]>;

  /** `former` has the objects of the old version. `internal` names Gateways and classes. */
  constructor(
    rules: RuleIndex,
    objects: readonly KubeObject[],
    former: readonly KubeObject[],
    internal: readonly string[],
  ) {
    this.rules = rules;
    this.#podIndex = new PodIndex(objects, former);
    this.#objects = indexByName(objects);
    for (const object of objects) this.#addServicesOf(object);
    this.rows = rules.all.map((rule) => this.#addRow(rule, internal));
    this.proxyLocations = this.rows.flatMap((row) => this.#listProxyLocations(row));
    const blockingRules = rules.all.filter((rule) => this.#keepsPathFromPods(rule));
    this.#blockingRulesByHost = Map.groupBy(blockingRules, ({ host }) => host);
  }

  #addServicesOf(object: KubeObject): void {
    const backends = listBackends(object);
    if (backends.length === 0) return;
    const services = backends.flatMap(
      ({ namespace, name, port }) => this.#podIndex.resolve(`${namespace}/${name}`, port) ?? [],
    );
    for (const key of this.#findPods(services).keys()) this.#namedPods.add(key);
    if (services.length === backends.length) this.#servicesByObject.set(object, [...new Set(services)]);
  }

  #findPods(services: readonly string[]): Exposure["pods"] {
    return new Map(services.flatMap((service) => this.#podIndex.keysOf(service).map((key) => [key, service])));
  }

  #listServices(rule: Rule, owner: KubeObject | undefined): readonly string[] {
    // Unless a Service is missing, a closed rule may stand for a guard in front of any of its object's Services.
    if (rule.isClosed) return rule.isImplicit ? [] : (this.#servicesByObject.get(owner) ?? []);
    if (rule.alwaysAnswers && !hasFixedRefusal(rule)) return [];
    // Mirrors and auth services are left out.
    const backends = ofKind(rule.settings, "pods").filter(({ label }) => /^(canary |passthrough )?backend/.test(label));
    return backends.map((setting) => valueOf(setting, "Service"));
  }

  /** The rule's Gateway as `namespace/name`, and its class. */
  #listGatewayAndClass(rule: Rule, ingressClass: string | undefined): (string | undefined)[] {
    const gateway = gatewayOf(rule);
    if (!gateway) return [ingressClass];
    return [gateway.replace("Gateway ", ""), ...stringsAt(this.#objects.get(gateway)?.spec, "gatewayClassName")];
  }

  #addRow(rule: Rule, internal: readonly string[]): Exposure {
    const owner = this.#objects.get(rule.object);
    const pods = this.#findPods(this.#listServices(rule, owner));
    const isOpen = !rule.isClosed && !rule.alwaysAnswers && !isRestricted(rule);
    const className = owner && classOf(owner)?.name;
    const isInternal = internal.some((name) => this.#listGatewayAndClass(rule, className).includes(name));
    const row = { rule, isOpen, pods, className, isInternal };
    this.byRule.set(rule, row);
    for (const key of pods.keys()) {
      if (!this.#byPods.has(key)) this.#byPods.set(key, []);
      this.#byPods.get(key)!.push(row);
    }
    return row;
  }

  #listProxyLocations(row: Exposure): Exposure[] {
    return listProxyLocations(row.rule.settings).map(({ path, service }) => {
      const rule: Rule = { ...row.rule, match: "regex", path, openFamilies: ["4", "6"] };
      return { ...row, rule, isOpen: true, pods: this.#findPods([service]) };
    });
  }

  /** Whether requests for the rule's path get an error, a response or another path instead of reaching the pods. */
  #keepsPathFromPods(rule: Rule): boolean {
    const { pods } = this.ofRule(rule);
    if (hasFixedRefusal(rule)) return true;
    if (rule.isClosed) return pods.size > 0;
    if (rule.isImplicit || rule.path === "/") return false;
    if (rule.alwaysAnswers) return true;
    if (!hasNarrowingRewrite(rule)) return false;
    // A rewrite counts only if a wider rule would otherwise bring the path to the same pods.
    const isWider = (other: Rule): boolean =>
      other.path !== rule.path && sharesListener(other, rule) && coversByPrefix(other, pathsOf(rule)[0]!);
    const sharesPods = (other: Exposure): boolean => other.pods.keys().some((key) => pods.has(key));
    return this.ofHost(rule.host).some((other) => isWider(other.rule) && sharesPods(other));
  }

  /** Whether a route names these pods, even if it sends them no request. */
  namesPods(key: string): boolean {
    return this.#byPods.has(key) || this.#namedPods.has(key);
  }

  /** The rule must belong to this version. */
  ofRule(rule: Rule): Exposure {
    return this.byRule.get(rule)!;
  }

  /** The row for the same requests as a rule of the other version. */
  findCounterpart({ key }: Rule): Exposure | undefined {
    const rule = this.rules.byKey.get(key);
    return rule && this.ofRule(rule);
  }

  ofPods(key: string): readonly Exposure[] {
    return this.#byPods.get(key) ?? [];
  }

  ofHost(host: string): Exposure[] {
    return this.rules.ofHost(host).map((rule) => this.ofRule(rule));
  }

  /** Examples of the paths within the rule's that its NGINX snippet or another rule of its host keeps from the pods. */
  listRefusedPaths({ rule }: Exposure): string[] {
    const isWithin = (each: Rule): boolean =>
      each === rule || each.match === "regex" || rule.match === "regex" || coversByPrefix(rule, each.path);
    const ofHost = this.#blockingRulesByHost.get(rule.host) ?? [];
    const blocking = ofHost.filter((each) => sharesListener(each, rule) && isWithin(each));
    return [...blocking.flatMap(pathsOf), ...listRefusedPaths(rule.settings)];
  }

  /** Whether the rule gets requests for the path, and no longer rule of its host takes them all. */
  serves({ rule }: Exposure, path: string): boolean {
    const matches = (each: Rule): boolean => each.path === path || coversByPrefix(each, path);
    const alwaysWins = (each: Rule): boolean =>
      sharesListener(each, rule) && each.path.length > rule.path.length && each.conditions.length === 0;
    if (!matches(rule)) return false;
    return !this.rules.ofHost(rule.host).some((each) => alwaysWins(each) && matches(each));
  }
}
