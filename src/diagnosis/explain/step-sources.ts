/**
 * Finds the annotation, filter or policy behind each step of a route, by rendering without one of them at a time.
 *
 * A step is one action of a route, such as checking a password or setting a header. If a route has the steps
 * `allow` and `cors`, and only `cors` is left without one annotation, then that annotation is the source of `allow`.
 */
import { asList, getPath, isRecord } from "../../common/json.ts";
import { parseRouteId } from "../../common/route-format.ts";
import type { RenderPlan } from "../../engine/plan/index.ts";
import type { KubeObject } from "../../engine/stores/index.ts";
import { nameOf } from "./objects.ts";
import { RouteData, type Step } from "../route-table/maps/route-data.ts";

/** Renders with one object replaced. */
export type RenderWith = (original: KubeObject, replacement: KubeObject) => Promise<RenderPlan | undefined>;

/** A part of an object that may be the source of steps. */
interface Setting {
  readonly name: string;
  readonly object: KubeObject;
  /** The object without this part. */
  readonly without: KubeObject;
}

interface Reference {
  readonly kind?: string;
  readonly name: string;
}

interface RouteRule {
  readonly name?: string;
  readonly filters?: readonly { readonly type: string; readonly extensionRef?: Reference }[];
  readonly sessionPersistence?: unknown;
}

interface Spec {
  readonly rules?: readonly RouteRule[];
  readonly parentRefs?: readonly { readonly kind?: string; readonly namespace?: string; readonly name: string }[];
  readonly targetRefs?: readonly { readonly kind: string; readonly name: string; readonly sectionName?: string }[];
}

export interface RouteObjects {
  /** KIND/NAMESPACE/NAME/SUFFIX. For Gateway API, the suffix is the rule's position. */
  readonly id: string;
  readonly owner: KubeObject;
  /** The objects whose annotations apply to the route, including its owner. */
  readonly layers: readonly KubeObject[];
  readonly policies: readonly KubeObject[];
}

/** A policy without any setting is invalid and blocks its routes. This setting keeps it valid and adds no step. */
const NEUTRAL_POLICY = { backend: { maxConnections: 1 } };

const specOf = ({ spec }: KubeObject): Spec => spec ?? {};
const positionOf = (routeId: string): number => Number(parseRouteId(routeId).position);

/** The policies that the route's rule names, or that target the rule, the route, its ListenerSets or the Gateway. */
export function findPolicies(
  objects: readonly KubeObject[],
  routeId: string,
  owner: KubeObject,
  gateway: string | undefined,
): KubeObject[] {
  const { rules = [], parentRefs = [] } = specOf(owner);
  const parents = parentRefs.filter(({ kind }) => kind === "ListenerSet");
  const listenerSets = new Set(
    parents.map(({ namespace = owner.metadata.namespace, name }) => `ListenerSet ${namespace}/${name}`),
  );
  const { filters = [], name: ruleName } = rules[positionOf(routeId)] ?? {};
  // A policy for a rule that does not exist can close all others.
  const isOtherRule = (section: string | undefined): boolean =>
    section !== undefined && section !== ruleName && rules.some(({ name }) => name === section);
  return objects.filter((object) => {
    if (object.kind !== "HAProxyRoutePolicy") return false;
    const { namespace, name } = object.metadata;
    if (namespace === owner.metadata.namespace && filters.some((each) => each.extensionRef?.name === name)) return true;
    return specOf(object).targetRefs?.some((target) => {
      const targetName = `${target.kind} ${namespace}/${target.name}`;
      if (targetName === gateway || listenerSets.has(targetName)) return true;
      return targetName === nameOf(owner) && !isOtherRule(target.sectionName);
    });
  });
}

function withoutAnnotations(object: KubeObject, names: readonly string[]): KubeObject {
  const kept = Object.entries(object.metadata.annotations ?? {}).filter(([name]) => !names.includes(name));
  return { ...object, metadata: { ...object.metadata, annotations: Object.fromEntries(kept) } };
}

function annotationsOf(object: KubeObject): Setting[] {
  const names = Object.keys(object.metadata.annotations ?? {});
  return names.map((name) => ({ name, object, without: withoutAnnotations(object, [name]) }));
}

function ruleFieldsOf(object: KubeObject, position: number): Setting[] {
  const { rules = [] } = specOf(object);
  const rule = rules[position];
  if (rule === undefined) return [];
  const setting = (field: string, replacement: RouteRule): Setting => ({
    name: `spec.rules[${position}].${field}`,
    object,
    without: { ...object, spec: { ...specOf(object), rules: rules.with(position, replacement) } },
  });
  const { filters = [] } = rule;
  const { sessionPersistence, ...withoutSessions } = rule;
  const settings = filters.flatMap(({ type, extensionRef }, i) => {
    // The sections of a policy are tried one by one instead.
    const isPolicy = type === "ExtensionRef" && extensionRef?.kind !== "Middleware";
    return isPolicy ? [] : setting(`filters[${i}] (${type})`, { ...rule, filters: filters.toSpliced(i, 1) });
  });
  if (sessionPersistence !== undefined) settings.push(setting("sessionPersistence", withoutSessions));
  return settings;
}

const recordsAt = (parent: unknown, field: string): Record<string, unknown>[] =>
  asList(getPath(parent, field)).filter(isRecord);

/** An IngressRoute's route id has no position, so each Middleware is removed from all rules at once. */
function middlewaresOf(object: KubeObject): Setting[] {
  const rules = recordsAt(object.spec, "routes");
  const names = new Set(rules.flatMap((rule) => recordsAt(rule, "middlewares")).map(({ name }) => name));
  return [...names].map((removed) => {
    const routes = rules.map((rule) => ({
      ...rule,
      middlewares: recordsAt(rule, "middlewares").filter(({ name }) => name !== removed),
    }));
    const without = { ...object, spec: { ...specOf(object), routes } };
    return { name: `the Middleware ${String(removed)}`, object, without };
  });
}

function sectionsOf(policy: KubeObject): Setting[] {
  const spec: Record<string, unknown> = { ...NEUTRAL_POLICY, ...specOf(policy) };
  return Object.keys(spec)
    .filter((section) => section !== "targetRefs" && section !== "backend")
    .map((section) => {
      const { [section]: _, ...rest } = spec;
      return { name: `spec.${section}`, object: policy, without: { ...policy, spec: rest } };
    });
}

/** A route's steps, grouped by their encoded text. */
type Steps = ReadonlyMap<string, readonly Step[]>;

/** The steps that `others` has less often, because two settings can add identical ones. None if the render failed. */
function listMissing(steps: Steps, others: Steps | undefined): string[] {
  if (others === undefined) return [];
  const isMissing = (text: string): boolean => (others.get(text)?.length ?? 0) < steps.get(text)!.length;
  return [...steps.keys()].filter(isMissing);
}

/** A setting, and the steps that change without it. */
interface Trial {
  readonly setting: Setting;
  readonly changed: readonly string[];
  /** The only steps that the setting can be the source of. */
  readonly among?: readonly string[];
}

/** Removing a required setting can close the route and change every step, so the fewest changes decide. */
function findClosest(trials: readonly Trial[], step: string): Setting[] {
  const relevant = trials.filter(({ changed, among = changed }) => changed.includes(step) && among.includes(step));
  const fewest = Math.min(...relevant.map(({ changed }) => changed.length));
  return relevant.filter(({ changed }) => changed.length === fewest).map(({ setting }) => setting);
}

/** Returns the settings behind each encoded step. */
export async function findStepSources(
  { id, owner, layers, policies }: RouteObjects,
  renderWith: RenderWith,
): Promise<Map<string, string[]>> {
  const stepsWith = async (object: KubeObject, replacement: KubeObject): Promise<Steps | undefined> => {
    const plan = await renderWith(object, replacement);
    return plan && Map.groupBy(new RouteData(plan).stepsOfRoute(id), ({ text }) => text);
  };
  const tryEach = async (settings: readonly Setting[], base: Steps): Promise<Trial[]> => {
    const trials: Trial[] = [];
    for (const setting of settings) {
      trials.push({ setting, changed: listMissing(base, await stepsWith(setting.object, setting.without)) });
    }
    return trials;
  };
  const steps = await stepsWith(owner, owner);
  if (steps === undefined || steps.size === 0) return new Map();

  const ofRoute = [...ruleFieldsOf(owner, positionOf(id)), ...middlewaresOf(owner)];
  const trials = await tryEach([...layers.flatMap(annotationsOf), ...ofRoute], steps);
  for (const policy of policies) {
    const { targetRefs } = specOf(policy);
    const emptied = { ...policy, spec: { ...NEUTRAL_POLICY, ...(targetRefs && { targetRefs }) } };
    const own = listMissing(steps, await stepsWith(policy, emptied));
    for (const { setting, changed } of await tryEach(sectionsOf(policy), steps)) {
      trials.push({ setting, changed, among: own });
    }
  }

  /**
   * An annotation that only adjusts a step hides the one that adds it, because the route closes if it is left alone.
   * So this removes the adjusting annotations first, and then looks for the source of the plain step.
   */
  async function findHidden(step: string, closest: readonly Setting[]): Promise<Setting[]> {
    const object = closest[0]?.object;
    if (object === undefined) return [];
    const adjusting = closest.map(({ name }) => name);
    const plain = withoutAnnotations(object, adjusting);
    const affecting = trials.filter(({ setting, changed }) => setting.object === object && changed.includes(step));
    const candidates = annotationsOf(plain).filter(({ name }) =>
      affecting.some(({ setting }) => setting.name === name),
    );
    if (candidates.length === 0) return [];
    const plainSteps = await stepsWith(object, plain);
    if (plainSteps === undefined) return [];
    const [plainStep] = listMissing(plainSteps, steps);
    if (plainStep === undefined) return [];
    const settings = candidates.map(({ name, without }) => ({ name, object, without }));
    return findClosest(await tryEach(settings, plainSteps), plainStep);
  }

  const sources = new Map<string, string[]>();
  for (const step of steps.keys()) {
    const closest = findClosest(trials, step);
    const hidden = await findHidden(step, closest);
    const descriptions = [...hidden, ...closest].map(({ name, object }) => `${name} of ${nameOf(object)}`);
    sources.set(step, descriptions);
  }
  return sources;
}
