/**
 * Describes how the state machines changed: added, removed or retargeted states and transitions, and changed guards,
 * delays and actions. `npm run diagrams -- --diff REF` compares the working tree with a git revision.
 */
import { execFileSync } from "node:child_process";
import { mkdirSync, mkdtempSync, rmSync, symlinkSync } from "node:fs";
import { tmpdir } from "node:os";
import { join, resolve } from "node:path";
import { pathToFileURL } from "node:url";
import type { AnyStateMachine } from "xstate";
import { toModel } from "./model.ts";
import type { StateModel, TransitionModel } from "./model.ts";
import { loadMachines } from "./load.ts";

const root = resolve(import.meta.dirname, "../..");

/** The parts of a machine that are compared. */
interface Behaviour {
  readonly model: StateModel;
  /** Source text of each named guard, delay and action: `guard ready` → text. */
  readonly code: ReadonlyMap<string, string>;
}

const textOf = (implementation: unknown): string => {
  if (typeof implementation === "number") return String(implementation);
  if (typeof implementation !== "function") return JSON.stringify(implementation) ?? "";
  // `assign`, `emit` and `enqueueActions` store their arguments as properties of the function that they return.
  const inner = implementation as unknown as Readonly<Record<string, unknown>>;
  const sources = ["assignment", "event", "collect", "check", "guards", "delay", "target"].flatMap((key) => {
    const value = inner[key];
    if (value === undefined) return [];
    return [typeof value === "function" ? String(value) : textOfParts(value)];
  });
  return sources.length > 0 ? sources.join("\n") : String(implementation);
};

const textOfParts = (value: unknown): string =>
  JSON.stringify(value, (_, part: unknown) => (typeof part === "function" ? String(part) : part)) ?? "";

const normalizeCode = (text: string): string => text.replace(/\/\*[\s\S]*?\*\/|\/\/[^\n]*/g, "").replace(/\s+/g, " ");

function behaviourOf(machine: AnyStateMachine): Behaviour {
  const { guards, delays, actions } = machine.implementations as unknown as Readonly<
    Record<"guards" | "delays" | "actions", Readonly<Record<string, unknown>>>
  >;
  const code = new Map<string, string>();
  for (const [kind, named] of Object.entries({ guard: guards, delay: delays, action: actions })) {
    for (const [name, implementation] of Object.entries(named ?? {})) {
      code.set(`${kind} ${name}`, normalizeCode(textOf(implementation)));
    }
  }
  return { model: toModel(machine), code };
}

const flatten = (node: StateModel): readonly StateModel[] => [node, ...node.states.flatMap(flatten)];
const shortId = (id: string): string => (id.includes(".") ? id.slice(id.indexOf(".") + 1) : id);
const guarded = ({ event, guard }: TransitionModel): string => `${event}${guard === undefined ? "" : ` [${guard}]`}`;
const targetOf = ({ target }: TransitionModel): string => (target === undefined ? "stays" : `→ ${shortId(target)}`);
const targetName = ({ target }: TransitionModel): string => (target === undefined ? "no target" : shortId(target));
const formatList = (names: readonly string[]): string => (names.length === 0 ? "nothing" : names.join(", "));
const isSameList = (a: readonly string[], b: readonly string[]): boolean =>
  a.length === b.length && a.every((one, i) => one === b[i]);

/**
 * Pairs the old and new transitions of one event: first the equal ones, then those with the same guard, then those with
 * the same target, and the rest in order.
 */
function pairUp(
  before: readonly TransitionModel[],
  after: readonly TransitionModel[],
): readonly (readonly [TransitionModel | undefined, TransitionModel | undefined])[] {
  const left = [...before];
  const right = [...after];
  const pairs: [TransitionModel | undefined, TransitionModel | undefined][] = [];
  const match = (alike: (a: TransitionModel, b: TransitionModel) => boolean): void => {
    for (const old of left.slice()) {
      const index = right.findIndex((now) => alike(old, now));
      if (index < 0) continue;
      pairs.push([old, right.splice(index, 1)[0]]);
      left.splice(left.indexOf(old), 1);
    }
  };
  match((a, b) => a.guard === b.guard && a.target === b.target && isSameList(a.actions, b.actions));
  match((a, b) => a.guard === b.guard && a.target === b.target);
  match((a, b) => a.guard === b.guard);
  match((a, b) => a.target === b.target && a.target !== undefined);
  match(() => true);
  return [...pairs, ...left.map((old) => [old, undefined] as const), ...right.map((now) => [undefined, now] as const)];
}

function compareTransitions(before: StateModel, after: StateModel): string[] {
  const at = `${shortId(after.id)}: `;
  const lines: string[] = [];
  for (const event of new Set([...before.transitions, ...after.transitions].map((transition) => transition.event))) {
    const of = (node: StateModel): TransitionModel[] => node.transitions.filter((one) => one.event === event);
    for (const [old, now] of pairUp(of(before), of(after))) {
      if (old === undefined && now !== undefined) {
        lines.push(
          `${at}transition added: ${guarded(now)} ${targetOf(now)}${now.actions.length > 0 ? ` / ${now.actions.join(", ")}` : ""}`,
        );
      } else if (now === undefined && old !== undefined) {
        lines.push(`${at}transition removed: ${guarded(old)} ${targetOf(old)}`);
      } else if (old !== undefined && now !== undefined) {
        if (old.target !== now.target) {
          lines.push(`${at}${guarded(now)} is retargeted from ${targetName(old)} to ${targetName(now)}`);
        }
        if (old.guard !== now.guard) {
          lines.push(
            `${at}${event} ${targetOf(now)} is guarded by ${now.guard ?? "nothing"} instead of ${old.guard ?? "nothing"}`,
          );
        }
        if (!isSameList(old.actions, now.actions)) {
          lines.push(
            `${at}${guarded(now)} ${targetOf(now)} runs ${formatList(now.actions)} instead of ${formatList(old.actions)}`,
          );
        }
      }
    }
    const order = (node: StateModel): string[] => of(node).map((one) => `${guarded(one)} ${targetOf(one)}`);
    const earlier = order(before);
    const now = order(after);
    if (!isSameList(earlier, now) && isSameList(earlier.toSorted(), now.toSorted())) {
      lines.push(`${at}${event} tries its transitions in another order: ${now.join("; ")}`);
    }
  }
  return lines;
}

function compareStates(before: StateModel, after: StateModel): string[] {
  const at = `${shortId(after.id)}: `;
  const lines: string[] = [];
  if (before.type !== after.type) lines.push(`${at}is ${after.type} now, was ${before.type}`);
  if (before.initial !== after.initial) {
    lines.push(
      `${at}initial state is ${shortId(after.initial ?? "nothing")}, was ${shortId(before.initial ?? "nothing")}`,
    );
  }
  for (const [label, earlier, now] of [
    ["on entry", before.entry, after.entry],
    ["on exit", before.exit, after.exit],
    ["invoked actors", before.invoke, after.invoke],
  ] as const) {
    if (!isSameList(earlier, now)) lines.push(`${at}${label}: ${formatList(now)} instead of ${formatList(earlier)}`);
  }
  return [...lines, ...compareTransitions(before, after)];
}

/** Returns one line for each difference between two versions of a machine. */
export function compareMachines(before: AnyStateMachine, after: AnyStateMachine): string[] {
  const earlier = behaviourOf(before);
  const now = behaviourOf(after);
  const old = new Map(flatten(earlier.model).map((node) => [node.id, node]));
  const current = new Map(flatten(now.model).map((node) => [node.id, node]));
  const lines: string[] = [];
  for (const [id, node] of current) {
    if (old.has(id)) continue;
    lines.push(`state added: ${shortId(id)}`);
    for (const transition of node.transitions) {
      lines.push(`${shortId(id)}: transition added: ${guarded(transition)} ${targetOf(transition)}`);
    }
  }
  for (const id of old.keys()) if (!current.has(id)) lines.push(`state removed: ${shortId(id)}`);
  for (const [id, node] of current) {
    const former = old.get(id);
    if (former !== undefined) lines.push(...compareStates(former, node));
  }
  for (const [name, text] of now.code) {
    const former = earlier.code.get(name);
    if (former === undefined) {
      lines.push(`${name} added${name.startsWith("delay") && /^\d+$/.test(text) ? `: ${text} ms` : ""}`);
    } else if (former !== text) {
      const isNumber = /^\d+$/.test(text) && /^\d+$/.test(former);
      lines.push(isNumber ? `${name} is ${text} ms, was ${former} ms` : `${name}: code changed`);
    }
  }
  for (const name of earlier.code.keys()) if (!now.code.has(name)) lines.push(`${name} removed`);
  return lines;
}

/** Loads the machines of a git revision from a temporary directory. */
async function machinesOf(revision: string): Promise<Awaited<ReturnType<typeof loadMachines>>> {
  const folder = mkdtempSync(join(tmpdir(), "haptic-machines-"));
  try {
    const git = (...args: readonly string[]): Buffer =>
      execFileSync("git", args, { cwd: root, maxBuffer: 1 << 28, stdio: ["ignore", "pipe", "pipe"] });
    // Machines import only types from src/, so machines/ and package.json are enough to run them.
    const tree = git("archive", "--format=tar", revision, "--", "machines", "package.json");
    mkdirSync(join(folder, "tree"));
    execFileSync("tar", ["-x", "-C", join(folder, "tree")], { input: tree });
    symlinkSync(join(root, "node_modules"), join(folder, "tree", "node_modules"));
    return await loadMachines(pathToFileURL(join(folder, "tree", "machines/")));
  } finally {
    rmSync(folder, { recursive: true, force: true });
  }
}

/** Describes all changes since the revision. Throws if it does not exist. */
export async function describeChange(revision: string): Promise<string> {
  const before = new Map((await machinesOf(revision)).map(({ machine }) => [machine.id, machine]));
  const after = new Map((await loadMachines()).map(({ machine }) => [machine.id, machine]));
  const parts: string[] = [];
  for (const [id, machine] of after) {
    const former = before.get(id);
    const lines =
      former === undefined
        ? [`machine added, with ${flatten(toModel(machine)).length} states`]
        : compareMachines(former, machine);
    if (lines.length > 0) parts.push(`${id}\n${lines.map((line) => `  ${line}\n`).join("")}`);
  }
  for (const id of before.keys()) if (!after.has(id)) parts.push(`${id}\n  machine removed\n`);
  return parts.length === 0
    ? `No state machine has changed since ${revision}.\n`
    : `Since ${revision}:\n\n${parts.join("\n")}`;
}
