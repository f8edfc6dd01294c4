/**
 * Finds the annotation, filter or policy behind each step of a route, by rendering without one of them at a time.
 *
 * A step is one action of a route, such as checking a password or setting a header.
 */
import type { RenderPlan } from "../../plan/index.ts";
import type { KubeObject } from "../../stores/index.ts";
import { nameOf } from "./objects.ts";
import { RouteData } from "../route-maps/route-data.ts";

/** Renders with one object replaced. */
export type RenderWith = (original: KubeObject, replacement: KubeObject) => Promise<RenderPlan | undefined>;

/** A part of an object that may be the source of steps. */
interface Setting {
  readonly name: string;
  readonly object: KubeObject;
  readonly without: KubeObject;
}

interface RouteRule {
  readonly filters?: readonly { readonly type: string; readonly extensionRef?: { readonly name: string } }[];
  readonly sessionPersistence?: unknown;
}

interface Spec {
  readonly rules?: readonly RouteRule[];
  readonly targetRefs?: readonly { readonly kind: string; readonly name: string }[];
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
const positionOf = (routeId: string): number => Number(routeId.split("/")[3]);

/** The policies that the route's rule names, or that target the Gateway. */
export function findPolicies(
  objects: readonly KubeObject[],
  routeId: string,
  owner: KubeObject,
  gateway: string | undefined,
): KubeObject[] {
  const filters = specOf(owner).rules?.[positionOf(routeId)]?.filters ?? [];
  return objects.filter((object) => {
    if (object.kind !== "HAProxyRoutePolicy") return false;
    const { namespace, name } = object.metadata;
    if (namespace === owner.metadata.namespace && filters.some((each) => each.extensionRef?.name === name)) return true;
    return specOf(object).targetRefs?.some((target) => `${target.kind} ${namespace}/${target.name}` === gateway);
  });
}

function annotationsOf(object: KubeObject): Setting[] {
  return Object.keys(object.metadata.annotations ?? {}).map((name) => {
    const { [name]: _, ...annotations } = object.metadata.annotations!;
    return { name, object, without: { ...object, metadata: { ...object.metadata, annotations } } };
  });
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
  return [
    ...filters.flatMap(({ type }, i) =>
      type === "ExtensionRef"
        ? []
        : [setting(`filters[${i}] (${type})`, { ...rule, filters: filters.toSpliced(i, 1) })],
    ),
    ...(sessionPersistence === undefined ? [] : [setting("sessionPersistence", withoutSessions)]),
  ];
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

/**
 * Returns the settings behind each encoded step. Removing a required setting can disable the route and change every
 * step, so a step is attributed to the settings whose removal changes the fewest.
 */
export async function findStepSources(
  data: RouteData,
  { id, owner, layers, policies }: RouteObjects,
  renderWith: RenderWith,
): Promise<Map<string, string[]>> {
  // Two settings can add identical steps, so compare how often each step occurs.
  const group = (each: RouteData) => Map.groupBy(each.stepsOfRoute(id), ({ text }) => text);
  const steps = group(data);
  if (steps.size === 0) return new Map();
  const findChanged = async (object: KubeObject, replacement: KubeObject): Promise<string[]> => {
    const plan = await renderWith(object, replacement);
    const remaining = plan === undefined ? steps : group(new RouteData(plan));
    return [...steps].flatMap(([text, { length }]) => ((remaining.get(text)?.length ?? 0) < length ? [text] : []));
  };

  const best = new Map<string, { changed: number; sources: string[] }>();
  async function attribute(settings: readonly Setting[], among?: readonly string[]): Promise<void> {
    for (const { name, object, without } of settings) {
      const changed = await findChanged(object, without);
      for (const step of changed.filter((each) => among?.includes(each) ?? true)) {
        if (changed.length < (best.get(step)?.changed ?? Infinity))
          best.set(step, { changed: changed.length, sources: [] });
        if (changed.length === best.get(step)!.changed) best.get(step)!.sources.push(`${name} of ${nameOf(object)}`);
      }
    }
  }
  await attribute([...layers.flatMap(annotationsOf), ...ruleFieldsOf(owner, positionOf(id))]);
  for (const policy of policies) {
    const { targetRefs } = specOf(policy);
    const emptied = { ...policy, spec: { ...NEUTRAL_POLICY, ...(targetRefs && { targetRefs }) } };
    await attribute(sectionsOf(policy), await findChanged(policy, emptied));
  }
  return new Map([...best].map(([step, { sources }]) => [step, sources]));
}
