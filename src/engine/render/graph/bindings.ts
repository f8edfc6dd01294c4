/**
 * Interprets the output of a `bindingsTemplate`, which selects the watched resources that an incremental snippet runs
 * for.
 *
 * An incremental snippet is a template that runs once per watched object; each such run is cached as an instance. An
 * alias is the name of a watched resource type, as in `resources.ALIAS`. Props are the parameters that the
 * `bindingsTemplate` passes to the instances.
 */
import { isRecord } from "../../../common/json.ts";
import { deepFreeze } from "../../stores/index.ts";
import { TemplateFault } from "../../templating/index.ts";
import type { Component } from "../compile/components.ts";
import type { Graph } from "../state/graph.ts";
import { type Bindings, NONE, outputOf, type RunResult } from "../state/nodes.ts";
import { cellKey } from "../state/publications.ts";
import type { Run } from "./run.ts";

const NO_PROPS = Object.freeze({});

/** The aliases that an incremental snippet runs for, with the props of each. */
export function activeBindings(graph: Graph, { source, bindings }: Component): Bindings {
  if (bindings === undefined) return new Map([[source!, NO_PROPS]]);
  return outputOf(graph.node(bindings)).bindings ?? new Map();
}

/** The snippets that modify the objects of this alias with `deriveResource`. More than one is an error. */
export function findDerivers(graph: Graph, components: Iterable<Component>, alias: string): Component[] {
  return [...components].filter((each) => each.effects.has("deriveResource") && activeBindings(graph, each).has(alias));
}

/**
 * Builds the result of a bindings template. For a `resourceProjection` snippet, which has no instances, it publishes
 * the selected objects.
 */
export function bindingsResult(run: Run, text: string): RunResult {
  const bindings = parseBindings(text, [...run.scope.program.types.keys()]);
  if (!run.job.component!.projection) return { ...run.recorder.result(NONE), bindings };
  for (const [alias, descriptor] of bindings) project(run, alias, descriptor);
  return run.recorder.result(NONE);
}

function parseBindings(text: string, aliases: readonly string[]): Bindings {
  const hint = 'render it with toJSON, for example {"ingresses": {}}';
  let parsed: unknown;
  try {
    parsed = deepFreeze(JSON.parse(text));
  } catch {
    throw new TemplateFault("bindingsTemplate did not render valid JSON", hint);
  }
  if (!isRecord(parsed)) throw new TemplateFault("bindingsTemplate must render one JSON object", hint);
  const bindings = new Map<string, Readonly<Record<string, unknown>>>();
  for (const alias of Object.keys(parsed).sort()) {
    const props = parsed[alias];
    if (!aliases.includes(alias)) {
      throw new TemplateFault(
        `bindingsTemplate selects ${JSON.stringify(alias)}, which is not a watched resource`,
        `watchedResources has ${aliases.join(", ") || "no entry"}`,
      );
    }
    if (!isRecord(props)) throw new TemplateFault(`bindingsTemplate: the props of ${alias} must be an object`, hint);
    bindings.set(alias, props);
  }
  return bindings;
}

function project(run: Run, alias: string, descriptor: Readonly<Record<string, unknown>>): void {
  const { cell, key, keys, rank = "", ...others } = descriptor;
  const invalid = (message: string, hint = "a descriptor has cell, key, keys and an optional rank"): TemplateFault =>
    new TemplateFault(`projection of ${alias}: ${message}`, hint);
  const [unknown] = Object.keys(others);
  if (unknown !== undefined) throw invalid(`unknown field ${JSON.stringify(unknown)}`);
  if (typeof cell !== "string" || cell === "" || typeof key !== "string" || key === "") {
    throw invalid("cell and key must be non-empty strings");
  }
  if (typeof rank !== "string") throw invalid("rank must be a string");
  const most = run.scope.program.options.spec.watchedResources?.[alias]?.indexBy?.length ?? 1;
  if (
    !Array.isArray(keys) ||
    keys.length === 0 ||
    keys.length > most ||
    !keys.every((each) => typeof each === "string")
  ) {
    throw invalid(`keys must be a list of 1 to ${most} strings`);
  }
  const found = run.objects(alias, keys);
  if (found.length > 1) {
    throw invalid(`${found.length} objects match ${JSON.stringify(keys)}`, "give keys that identify one object");
  }
  if (found.length === 1) run.recorder.publish(cellKey(run.job.component!.group, cell), key, rank, found[0]);
}
