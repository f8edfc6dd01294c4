/**
 * Finds mistakes in the XState machines that the type checker misses: unknown delays (XState silently fires them at
 * once); unknown or inline actions, guards and actors; invokes without an id or an onError; unreachable states; and
 * events that a machine declares as inputs but no state handles.
 *
 * `node tools/lint/machine-lint.ts` prints one line per mistake, and exits with 1 if there is any.
 */
import type { AnyStateMachine, AnyStateNode } from "xstate";
import { loadMachines } from "../machines/load.ts";

export interface MachineProblem {
  readonly state: string;
  readonly rule: string;
  readonly detail: string;
}

/** The maximum number of leaf states (those without children) in one machine. */
const MAX_STATES = 25;

/**
 * Returns the mistakes in one machine, in the order of its states. `reads` lists the events that it declares as inputs.
 */
export function lintMachine(machine: AnyStateMachine, reads: readonly string[] = []): MachineProblem[] {
  const known = machine.implementations as unknown as Record<
    "actions" | "guards" | "actors" | "delays",
    Record<string, unknown>
  >;
  const problems: MachineProblem[] = [];
  const handled = new Set<string>();
  const reached = new Set<AnyStateNode>();
  let states = 0;

  const report = (node: AnyStateNode, rule: string, detail: string): void => {
    problems.push({ state: node.id, rule, detail });
  };

  const checkReference = (node: AnyStateNode, reference: unknown, kind: "actions" | "guards"): void => {
    const type = typeof reference === "string" ? reference : (reference as { type?: unknown }).type;
    if (kind === "actions" && (type === "xstate.raise" || type === "xstate.cancel") && isPlain(reference)) return;
    if (typeof type === "string" && !type.startsWith("xstate.")) {
      if (!Object.hasOwn(known[kind], type)) report(node, `unknown-${kind}`, type);
      return;
    }
    report(node, `inline-${kind}`, typeof type === "string" ? type : "function");
  };

  /**
   * Whether a built-in raise or cancel action has no computed event. Those are allowed inline, because `after` compiles
   * to a raise on entry and a cancel on exit.
   */
  const isPlain = (reference: unknown): boolean => typeof (reference as { event?: unknown }).event !== "function";

  const enterState = (node: AnyStateNode): void => {
    if (reached.has(node)) return;
    reached.add(node);
    if (node.type === "parallel") for (const child of Object.values(node.states)) enterState(child);
    if (node.type === "compound") for (const target of node.initial.target ?? []) reach(target, node);
    for (const transitions of [...node.transitions.values(), node.always ?? []]) {
      for (const transition of transitions) for (const target of transition.target ?? []) reach(target, machine.root);
    }
  };
  const reach = (node: AnyStateNode, below: AnyStateNode): void => {
    for (let parent = node.parent; parent !== undefined && parent !== below.parent; parent = parent.parent) {
      if (!reached.has(parent)) enterAncestor(parent);
    }
    enterState(node);
  };
  /**
   * Marks a state that is entered on the way to one of its descendants. Its own transitions become reachable, but its
   * initial child does not.
   */
  const enterAncestor = (node: AnyStateNode): void => {
    reached.add(node);
    if (node.type === "parallel") for (const child of Object.values(node.states)) enterState(child);
    for (const transitions of [...node.transitions.values(), node.always ?? []]) {
      for (const transition of transitions) for (const target of transition.target ?? []) reach(target, machine.root);
    }
  };

  const walk = (node: AnyStateNode): void => {
    if (node.type === "atomic" || node.type === "final") states += 1;
    for (const type of node.transitions.keys()) handled.add(type);
    for (const { delay } of node.after) {
      if (typeof delay !== "string" || !Object.hasOwn(known.delays, delay)) {
        report(node, "unknown-delay", String(delay));
      }
    }
    for (const invoke of node.invoke) {
      if (typeof invoke.src !== "string" || invoke.src.startsWith("xstate.")) report(node, "inline-actor", invoke.id);
      else if (!Object.hasOwn(known.actors, invoke.src)) report(node, "unknown-actor", invoke.src);
      if (/^\d+\./.test(invoke.id)) report(node, "unnamed-invoke", invoke.id);
      if (!node.transitions.has(`xstate.error.actor.${invoke.id}`)) report(node, "invoke-without-onError", invoke.id);
    }
    for (const action of [...node.entry, ...node.exit]) checkReference(node, action, "actions");
    for (const transitions of [...node.transitions.values(), node.always ?? []]) {
      for (const transition of transitions) {
        if (transition.guard !== undefined) checkReference(node, transition.guard, "guards");
        for (const action of transition.actions) checkReference(node, action, "actions");
      }
    }
    for (const child of Object.values(node.states)) walk(child);
    if (!reached.has(node) && node.type !== "history") report(node, "unreachable", node.key);
  };

  enterState(machine.root);
  walk(machine.root);
  if (states > MAX_STATES) {
    report(machine.root, "too-large", `${states} states; split a machine that has more than ${MAX_STATES}`);
  }
  for (const type of reads) if (!handled.has(type)) report(machine.root, "unhandled-event", type);
  return problems;
}

if (import.meta.main) {
  const loaded = await loadMachines();
  let count = 0;
  for (const { file, machine, reads } of loaded) {
    for (const { state, rule, detail } of lintMachine(machine, reads)) {
      count += 1;
      process.stderr.write(`machines/${file}: ${state}: ${rule}: ${detail}\n`);
    }
  }
  process.stdout.write(`machine lint: ${loaded.length} machines, ${count} problems\n`);
  process.exitCode = count === 0 && loaded.length > 0 ? 0 : 1;
}
