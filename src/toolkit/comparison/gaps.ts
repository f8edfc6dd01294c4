/**
 * Finds the gaps of a comparison: the parts about which neither requests nor the routes' settings say anything, such as
 * an edited line in a frontend, or a route that is not served. A gap is `isAffected` if the change may concern it.
 */
import { matchesGlob } from "node:path/posix";
import { servesOnlyTraefik } from "../input/model/references.ts";
import { baseName, type PlanFile, type RenderPlan } from "../../engine/plan/index.ts";
import type { KubeObject } from "../../engine/stores/index.ts";
import { listWarnings, nameOf, needsCluster, type Warning } from "../../diagnosis/explain/index.ts";
import { bundledRouteMaps } from "../../diagnosis/route-table/index.ts";
import type { ExposureChanges } from "./exposure/changes.ts";
import { listDifferentKeys, type ObjectChanges, withoutDuplicates } from "./object-changes.ts";
import { Repairs } from "./repairs.ts";
import { readFile } from "./rules/connection-settings.ts";
import { coversHost, coversByPrefix, type Rule } from "./rules/rules.ts";
import type { Side } from "./sides.ts";
import type { Unverified, Version } from "./types.ts";

/** Returns why the object with this name is closed or not served, if that is known. */
type Explain = (name: string) => string | undefined;

const ROUTING_KIND = /^Ingress$|Route$|Policy$/;

const planOf = ({ outcome }: Version): RenderPlan => outcome.result!.plan;
const hasOtherSections = (a: Version, b: Version): boolean => planOf(a).structure.digest !== planOf(b).structure.digest;

const toGap = (gap: Omit<Unverified, "protection">): Unverified => ({
  ...gap,
  protection: gap.isAffected ? "unverified" : "kept",
});

const toConfigurationGap = (subject: string): Unverified =>
  toGap({ cause: "configuration", subject, isAffected: true });

/** By object, the lines of its annotations that appear in the sections of haproxy.cfg which all routes share. */
function indexRawLines(version: Version): Map<string, string[]> {
  const splitLines = (text: string): string[] => text.split("\n").map((line) => line.trim());
  const sections = readFile(planOf(version), "haproxy.cfg").split(/^(?=[a-z])/m);
  const shared = new Set(sections.filter((text) => !text.startsWith("backend ")).flatMap(splitLines));
  const byObject = new Map<string, string[]>();
  for (const object of version.objects) {
    const values = Object.values(object.metadata.annotations ?? {})
      .map(String)
      .sort();
    const lines = values.flatMap(splitLines).filter((line) => /^[^#].* /.test(line) && shared.has(line));
    if (lines.length > 0) byObject.set(nameOf(object), lines);
  }
  return byObject;
}

function listChangedFiles(before: Version, after: Version, test: (file: PlanFile) => boolean): string[] {
  const indexDigests = (version: Version): Map<string, string> => {
    const files = [...planOf(version).files.values()].filter(test);
    return new Map(files.map(({ path, digest }) => [path, digest]));
  };
  const paths = listDifferentKeys(indexDigests(before), indexDigests(after));
  return paths.filter((path) => !after.ignoredFiles?.includes(path));
}

/** The files that differ outside the routes, and the objects whose lines in shared sections do. */
function listSharedChanges(before: Version, after: Version): string[] {
  const routeMaps = (after.extraContext.routeMaps ?? bundledRouteMaps()).split(/\s+/);
  const isLua = ({ path }: PlanFile): boolean => path.endsWith(".lua");
  const isRouteMap = ({ path }: PlanFile): boolean =>
    routeMaps.some((name) => matchesGlob(baseName(path), `${name}.map`));
  const isSharedFile = (file: PlanFile): boolean =>
    /^(map|general)$/.test(file.kind) && !isLua(file) && !isRouteMap(file);
  const files = listChangedFiles(before, after, isSharedFile);
  // With the same configuration, haproxy.cfg and the Lua files differ only as a result of the routes.
  if (planOf(before).origins?.configuration.id !== planOf(after).origins?.configuration.id) {
    if (hasOtherSections(before, after)) files.unshift("haproxy.cfg");
    files.push(...listChangedFiles(before, after, isLua));
  }
  return [...files, ...listDifferentKeys(indexRawLines(before), indexRawLines(after))];
}

/** The rendered Services, without their ports. */
function indexServices({ outcome }: Version): Map<string, unknown> {
  const services = new Map<string, unknown>();
  for (const { object } of outcome.result!.effects.resources.values()) {
    if (object.kind !== "Service") continue;
    services.set(nameOf(object), [object.metadata.annotations, { ...(object.spec as object), ports: [] }]);
  }
  return services;
}

function listAllWarnings({ outcome, objects, warnings = [] }: Version): Warning[] {
  const names = new Set(objects.map(nameOf).sort());
  return [...listWarnings(outcome, names), ...warnings];
}

function findMissingTarget({ spec, metadata }: KubeObject, objects: ReadonlyMap<string, unknown>): string | undefined {
  const { targetRefs } = (spec ?? {}) as { targetRefs?: readonly ({ kind?: string; name?: string } | null)[] };
  const targets = [targetRefs ?? []].flat().map((each) => `${each?.kind} ${metadata.namespace}/${each?.name}`);
  const missing = targets.find((name) => !objects.has(name));
  return missing && `Its target ${missing} is not in the input.`;
}

/** Whether the other rule would get some requests of this one, if this one did not exist. */
function wouldTakeOver(other: Rule, rule: Rule): boolean {
  if (other.isClosed || other.isImplicit || !coversHost(other, rule.host)) return false;
  return (
    other.path === rule.path || coversByPrefix(other, rule.path) || other.match === "regex" || rule.match === "regex"
  );
}

export class Gaps {
  /** Differences that may concern every route. */
  readonly shared: readonly Unverified[];
  readonly #before: Version;
  readonly #after: Version;
  readonly #changedObjects: ObjectChanges;
  readonly #exposure: ExposureChanges;
  readonly #repairs: Repairs;
  readonly #warnings: ReadonlyMap<Version, readonly Warning[]>;

  constructor(before: Version, after: Version, changedObjects: ObjectChanges, exposure: ExposureChanges) {
    this.#before = before;
    this.#after = after;
    this.#changedObjects = changedObjects;
    this.#exposure = exposure;
    this.#warnings = new Map([before, after].map((version) => [version, listAllWarnings(version)]));
    this.shared = listSharedChanges(before, after).map(toConfigurationGap);
    this.#repairs = new Repairs(before, after, changedObjects, this.#warnings, this.shared.length > 0);
  }

  /** A gap of the input that both versions have can still hide the effect of a change that concerns every route. */
  withSharedChanges(gap: Unverified): Unverified {
    return this.shared.length > 0 ? toGap({ ...gap, isAffected: true }) : gap;
  }

  /** For versions in which no route differs, so that no route accounts for other rules in haproxy.cfg. */
  listUnexplained(): Unverified[] {
    const isUnexplained = hasOtherSections(this.#before, this.#after) && this.shared.length === 0;
    return isUnexplained ? [toConfigurationGap("haproxy.cfg")] : [];
  }

  /** A Gateway's Service decides who can connect, as with the annotation for an internal load balancer. */
  listChangedServices(): Unverified[] {
    const before = indexServices(this.#before);
    const after = indexServices(this.#after);
    const edited = listDifferentKeys(before, after).filter((name) => before.has(name) && after.has(name));
    return edited.map(toConfigurationGap);
  }

  /** The objects with annotations of a library that is off here, but may be on in the cluster. */
  listIgnored(rules: readonly Rule[], isNearChange: (rule: Rule) => boolean): Unverified[] {
    const byObject = Map.groupBy(rules, ({ object }) => object);
    const versions = [this.#before, this.#after].filter(({ assumesLibraries }) => assumesLibraries);
    const warnings = versions.flatMap((version) => this.#warnings.get(version)!);
    return warnings.flatMap(({ reason, object: subject, message: detail }) => {
      if (reason !== "AnnotationLibraryDisabled") return [];
      const isAffected = this.#changedObjects.has(subject) || (byObject.get(subject) ?? []).some(isNearChange);
      return toGap({ cause: "ignored", subject, detail, isAffected });
    });
  }

  get newWarnings(): Warning[] {
    const known = new Set(this.#warnings.get(this.#before)!.map((each) => JSON.stringify(each)));
    const current = withoutDuplicates(this.#warnings.get(this.#after)!);
    return current.filter((each) => !needsCluster(each) && !known.has(JSON.stringify(each)));
  }

  #isAffected(name: string): boolean {
    return this.shared.length > 0 || this.#changedObjects.touches(name);
  }

  /** The version's closed rules, and its routes and policies that have no rule. */
  listInactive(side: Side, hasChanged: (rule: Rule) => boolean): Unverified[] {
    const warnings = Map.groupBy(this.#warnings.get(side.version)!, ({ object }) => object);
    const skipReasons = new Map(side.version.unserved?.map(({ object, reason }) => [nameOf(object), reason]));
    const explain: Explain = (name) => {
      const own = warnings.get(name) ?? [];
      const worst = own.find(({ severity }) => severity === "error") ?? own[0];
      return skipReasons.get(name) ?? worst?.message;
    };
    return [...this.#listClosed(side, explain, hasChanged), ...this.#listUnserved(side, explain, skipReasons)];
  }

  /** Whether a closed rule of the old version was only a fault. The new version reports it if it is still closed. */
  #wasHarmless(rule: Rule, rules: readonly Rule[]): boolean {
    if (!this.#repairs.isSafeAfterErrors(rule.object, this.#exposure.mayBypassOthers(rule))) return false;
    // If it took requests from a wider rule for its pods, its errors may have been meant as a guard.
    return !rules.some((other) => wouldTakeOver(other, rule) && !this.#exposure.nowLeadsToOtherPods(rule, other));
  }

  #listClosed({ version, rules }: Side, explain: Explain, hasChanged: (rule: Rule) => boolean): Unverified[] {
    const closed = rules.all.filter(({ isClosed, isImplicit }) => isClosed && !isImplicit);
    return closed.flatMap((rule) => {
      if (version === this.#before && this.#wasHarmless(rule, rules.all)) return [];
      const { route: subject, object } = rule;
      const annotations = this.#changedObjects.listAnnotations(object);
      const isAffected = this.#isAffected(object) || hasChanged(rule);
      return toGap({ cause: "closed", subject, object, detail: explain(object), annotations, isAffected });
    });
  }

  /** `skipReasons` has the objects that the render left out. */
  #listUnserved({ name, version, rules }: Side, explain: Explain, skipReasons: Map<string, string>): Unverified[] {
    const served = new Set(rules.all.map(({ object }) => object));
    return version.objects.flatMap((object) => {
      const subject = nameOf(object);
      const isSkipped = skipReasons.has(subject);
      if (served.has(subject) || !(isSkipped || ROUTING_KIND.test(object.kind))) return [];
      if (version === this.#before && this.#repairs.isSafeAfterUnserved(object, isSkipped)) return [];
      const needsTarget = object.kind.endsWith("Policy") && !isSkipped;
      const reason = needsTarget ? findMissingTarget(object, this.#changedObjects[name]) : explain(subject);
      // A canary Ingress and a policy act through the rules of other objects.
      if (reason === undefined && !object.kind.endsWith("Route")) return [];
      const detail = reason ?? "HAPTIC makes no rule from it. Check its class, its parents and its entry points.";
      // The library skips such a route, whatever its Middlewares say.
      const staysUnserved = servesOnlyTraefik(object) && !isSkipped && !this.#changedObjects.has(subject);
      const isAffected = !staysUnserved && this.#isAffected(subject);
      const annotations = this.#changedObjects.listAnnotations(subject);
      return toGap({ cause: "unserved", subject, detail, ...(annotations.length > 0 && { annotations }), isAffected });
    });
  }
}
