/**
 * Implements `shared.Call` and `shared.Return`. A function is an incremental snippet with `mode: function`. It runs once
 * for each distinct `props`, and that run is a node of the graph for as long as it has a caller. Callers depend only on
 * the returned value, so a changed input that leaves the value equal reruns none of them.
 */
import { TemplateError } from "../../../common/errors.ts";
import { deepFreeze } from "../../stores/index.ts";
import { type HostMethod, plainJson, type Suspension, TemplateFault } from "../../templating/index.ts";
import type { Component } from "../compile/components.ts";
import { Dependency } from "../state/dependency-index.ts";
import { functionId, type NodeId } from "../state/nodes.ts";
import type { Run } from "./run.ts";

export function callMethods(current: () => Run): Readonly<Record<string, HostMethod>> {
  return {
    *Call(name: string, given: unknown): Generator<Suspension, unknown, unknown> {
      const run = current();
      const component = findFunction(run, name);
      const id = findOrCreateCallId(run, name, given);
      const isInline = chooseCallMode(run, component) === "inline";
      // An inline call has no node in the graph to depend on, so its result is cached only for this run.
      if (!isInline) run.reads.add(Dependency.returned + id.order);
      let returned = isInline ? run.inlined?.get(id.order) : run.scope.graph.node(id)?.result.returned;
      if (returned === undefined) {
        const job = { id, component, views: isInline ? run.views : run.job.views, props: id.props! };
        returned = yield* run.runFunction(isInline ? { ...job, caller: run } : job, run);
        if (isInline) (run.inlined ??= new Map()).set(id.order, returned);
      }
      if (returned.problem !== undefined) throw new TemplateError("HAPTIC_E_TEMPLATE_RUN", returned.problem);
      return returned.value;
    },
    Return(value: unknown): string {
      const run = current();
      if (run.job.id.kind !== "function") {
        throw new TemplateFault("shared.Return is called outside a function", "set incremental.mode to function");
      }
      run.returned = deepFreeze(plainJson(value));
      return "";
    },
  };
}

function findOrCreateCallId({ scope }: Run, name: string, given: unknown): NodeId {
  // Other values than strings may be wrapped, and need the engine's conversion.
  const hasOnlyStrings = Object.values(given ?? {}).every((value) => typeof value === "string");
  const text = JSON.stringify((hasOnlyStrings ? given : plainJson(given)) ?? {});
  let id = scope.functionIds.get(name + text);
  if (id === undefined) {
    id = functionId(name, deepFreeze((JSON.parse(text) ?? {}) as Record<string, unknown>));
    scope.functionIds.set(name + text, id);
  }
  return id;
}

function findFunction({ scope }: Run, name: string): Component {
  const callee = scope.program.functions.get(name);
  if (callee === undefined) {
    throw new TemplateFault(
      `shared.Call: there is no function ${JSON.stringify(name)}`,
      "name a snippet with incremental.mode: function",
    );
  }
  return callee;
}

/**
 * The evaluator brings each function up to date once, before any of its callers runs. Where that order does not hold, a
 * function that only reads objects runs as a part of its caller, so that any template can use a library that calls one.
 */
function chooseCallMode({ job }: Run, callee: Component): "shared" | "inline" {
  const { component: caller, id } = job;
  const { name } = callee;
  if (job.caller !== undefined) {
    throw new TemplateFault(
      `function ${id.template} cannot call ${name} while it runs for ${job.caller.job.id.template}`,
      "call it from an incremental snippet, or from a function whose name sorts after its own",
    );
  }
  // These callers are outside that order: root templates, snippets that derive objects, and functions whose name does
  // not sort after the callee's.
  if (caller === undefined || caller.effects.has("deriveResource") || (caller.isFunction && caller.name <= name)) {
    const onlyReadsObjects = callee.effects.size + callee.consumes.size === 0;
    if (onlyReadsObjects) return "inline";
    throw new TemplateFault(
      `${caller?.isFunction ? "function " : ""}${id.template} cannot call ${name}, which publishes or consumes values`,
      "call it from an incremental snippet without deriveResource, or from a function whose name sorts after its own",
    );
  }
  for (const group of callee.consumes) {
    if (!caller.consumes.has(group)) {
      throw new TemplateFault(
        `snippet ${caller.name} calls ${name}, which reads group ${JSON.stringify(group)}`,
        "add the group to incremental.consumes or incremental.optionalConsumes",
      );
    }
  }
  return "shared";
}
