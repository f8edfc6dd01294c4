/**
 * Prints emitted code. Only a function that may need to yield becomes a generator: one that loops, calls a function
 * value, uses `yield*`, or calls another generator. The others stay plain functions, which V8 can inline.
 *
 * Each unit is printed in two variants with the same offsets. The resumable one yields when its time slice is over. The
 * direct one has no generators, so a long run of it is aborted instead. It suits short runs: V8 creates a prototype and
 * a hidden class for every generator closure, which costs more than most template functions do.
 *
 * A unit is one template compiled to JavaScript. Fuel is the work budget of a template run; a loop iteration costs
 * about 1. A native function is a built-in template function written in TypeScript.
 *
 * The bundled libraries define their functions as closures, which every snippet run creates again. As generators, they
 * took half of a cold render, and most of its garbage collection. So an incremental snippet runs the direct variant
 * first. If the run has used 100,000 units of fuel when its time slice ends, it is discarded and starts again in the
 * resumable variant. Root templates, profiled runs and traced runs use only the resumable one.
 *
 * A run may happen twice, so it must record its effects only in itself, as it already does for inputs that are not
 * loaded yet. A long snippet wastes at most one slice. V8 compiles a snippet's resumable variant on first use. The
 * differential tests run both variants. Creating each closure once would need closure conversion in the compiler.
 * Sharing imported files between runs would share their variables.
 */
import type { SourceLocation } from "../syntax/problems.ts";
import type { Code, CodeNode, FunctionNode } from "./code.ts";
import { LONGEST_LEAF, sizeOf, weightOf } from "./weight.ts";

interface Facts {
  direct: boolean;
  /** The code creates function values, which native functions may call. */
  hands?: boolean;
  readonly calls: Set<FunctionNode>;
}

/** The number of nodes to process between two yields. */
const STEP = 2_000;

/** Sets `suspends` on every function by propagating it along calls to a fixpoint. Recursion counts as a loop. */
export function* analyse(code: Code): Generator<void, void, void> {
  const facts = new Map<FunctionNode, Facts>();
  yield* collect(code, { direct: false, calls: new Set() }, facts);
  for (const [fn, known] of facts) {
    fn.recursive = reaches(fn, fn, facts);
    fn.suspends = known.direct || fn.recursive;
    fn.leaf = !known.direct && known.hands !== true && known.calls.size === 0 && sizeOf(fn.body) <= LONGEST_LEAF;
  }
  yield;
  for (let changed = true; changed;) {
    changed = false;
    for (const [fn, known] of facts) {
      if (fn.suspends) continue;
      for (const callee of known.calls) {
        if (callee.suspends) {
          fn.suspends = true;
          changed = true;
          break;
        }
      }
    }
  }
}

/** Whether `from` calls `to`, directly or indirectly. */
function reaches(from: FunctionNode, to: FunctionNode, facts: ReadonlyMap<FunctionNode, Facts>): boolean {
  const seen = new Set<FunctionNode>();
  const open = [...(facts.get(from)?.calls ?? [])];
  for (let fn = open.pop(); fn !== undefined; fn = open.pop()) {
    if (fn === to) return true;
    if (seen.has(fn)) continue;
    seen.add(fn);
    open.push(...(facts.get(fn)?.calls ?? []));
  }
  return false;
}

/** Records the code's calls and suspension points in `into`, and those of nested macros in `all`. */
function* collect(code: Code, into: Facts, all: Map<FunctionNode, Facts>): Generator<void, void, void> {
  const open: [code: Code, into: Facts][] = [[code, into]];
  let turns = 0;
  for (let next = open.pop(); next !== undefined; next = open.pop()) {
    if (++turns % STEP === 0) yield;
    const [piece, facts] = next;
    if (typeof piece === "string") continue;
    if (typeof piece === "function") {
      open.push([piece(), facts]);
      continue;
    }
    if (Array.isArray(piece)) {
      for (const part of piece as readonly Code[]) if (typeof part !== "string") open.push([part, facts]);
      continue;
    }
    const node = piece as CodeNode;
    switch (node.node) {
      case "site":
      case "variants":
        break;
      case "tick":
        facts.direct = true;
        break;
      case "call":
        facts.calls.add(node.fn);
        open.push([node.target, facts], [node.args, facts]);
        break;
      case "callValue":
        facts.direct = true;
        open.push([node.fn, facts], [node.args, facts]);
        break;

      case "delegate":
        facts.direct = true;
        open.push([node.code, facts]);
        break;
      case "capture":
        open.push([node.body, facts]);
        break;
      case "function": {
        const own: Facts = { direct: false, calls: new Set() };
        all.set(node.fn, own);
        open.push([node.fn.body, own]);
        break;
      }
      case "lambda":
        facts.hands = true;
        // A lambda's body does not make the enclosing function a generator: native functions run callbacks to
        // completion.
        open.push([node.body, { direct: false, calls: new Set() }]);
        break;
      case "reference":
        facts.hands = true;
        open.push([node.target, facts]);
        break;
    }
  }
}

function suspends(code: Code): boolean {
  const own: Facts = { direct: false, calls: new Set() };
  // No need to yield here: this is called only for code inside one expression.
  for (const _ of collect(code, own, new Map()));
  return own.direct || [...own.calls].some((fn) => fn.suspends);
}

/** Emitted JavaScript with its source map, sorted by offset. Code without a location is attributed to its caller. */
export interface Printed {
  readonly text: string;
  /** The offset and the text of each place where the direct variant differs, in turn. */
  readonly patches: readonly (number | string)[];
  readonly offsets: readonly number[];
  readonly locations: readonly (SourceLocation | undefined)[];
}

export function* print(code: Code): Generator<void, Printed, void> {
  const offsets: number[] = [];
  const locations: (SourceLocation | undefined)[] = [];
  const parts: string[] = [];
  const patches: (number | string)[] = [];
  let length = 0;
  let turns = 0;
  const open: Code[] = [code];
  for (let piece = open.pop(); piece !== undefined; piece = open.pop()) {
    if (++turns % STEP === 0) yield;
    if (typeof piece === "string") {
      parts.push(piece);
      length += piece.length;
    } else if (typeof piece === "function") {
      open.push(piece());
    } else if (Array.isArray(piece)) {
      const list = piece as readonly Code[];
      for (let i = list.length - 1; i >= 0; i--) open.push(list[i]!);
    } else {
      const node = piece as CodeNode;
      if (node.node === "site") {
        offsets.push(length);
        locations.push(node.location);
      } else if (node.node === "variants") {
        parts.push(node.resumable);
        patches.push(length, node.direct);
        length += node.resumable.length;
      } else {
        open.push(written(node));
      }
    }
  }
  return { text: parts.join(""), patches, offsets, locations };
}

/** Pads both texts to one length, so that the variants share a source map. */
function variants(resumable: string, direct: string): CodeNode {
  const length = Math.max(resumable.length, direct.length);
  return { node: "variants", resumable: resumable.padStart(length), direct: direct.padStart(length) };
}

export const GENERATOR = variants("function*", "function");
const YIELD = variants("yield $.slice", "$.interrupt()");
/** Each of the next three opens a parenthesis, which `written` closes. */
const CALL_GENERATOR = variants("(yield* ", "(");
const CALL_VALUE = variants("(yield* $.callG(", "($.callDirect(");
const DELEGATE = variants("(yield* ", "$.drain(");
const IS_GENERATOR = variants("true", "false");

/** Code that charges fuel for one iteration, and at intervals yields if the time slice is over. */
const look = (weight: number): Code => [
  `if (${weight === 0 ? "--$.fuel" : `($.fuel -= ${weight + 1})`} < 0 && $.due()) `,
  YIELD,
  ";\n",
];

/** Code that charges fuel for one call, in proportion to the length of the body. */
const entry = (body: Code): string => {
  const weight = weightOf(body);
  return weight === 0 ? "" : `$.charge(${weight});\n`;
};

/** A unit's prologue. A snippet may be rendered many times, so each render charges fuel and may yield. */
export const unitEntry =
  (body: Code): Code =>
  () => [entry(body), look(0)];

/** What a tick does with the output collected so far. */
const TICK_OUTPUT = {
  flush: "if (o.length > 16384) o = $.flush(o);\n",
  keep: "if (o.length > o$n) o$n = $.settle(o);\n",
  none: "",
} as const;

/** Expands a node to JavaScript. */
function written(node: Exclude<CodeNode, { readonly node: "site" | "variants" }>): Code {
  switch (node.node) {
    case "tick":
      return [TICK_OUTPUT[node.output], look(weightOf(node.body))];
    case "call":
      return [node.fn.suspends ? CALL_GENERATOR : "", node.target, "(", node.args, node.fn.suspends ? "))" : ")"];
    case "callValue":
      return [CALL_VALUE, node.fn, ", [", node.args, "]))"];
    case "delegate":
      return [DELEGATE, node.code, ")"];
    case "function":
      return [
        // Clear the location, so that a limit error in the prologue points to the caller and not to the preceding code.
        { node: "site", location: undefined },
        node.fn.suspends ? GENERATOR : "function",
        ` ${node.fn.js}(${node.fn.params}) {\nlet $r;\n`,
        node.fn.leaf ? "" : entry(node.fn.body),
        node.fn.recursive ? look(0) : "",
        node.fn.body,
        "}\n",
      ];
    case "capture":
      return suspends(node.body)
        ? [CALL_GENERATOR, "(", GENERATOR, " () {\nlet $r;\n", node.body, "})())"]
        : ["(() => {\nlet $r;\n", node.body, "})()"];
    case "lambda":
      return suspends(node.body)
        ? ["$.fn(", GENERATOR, ` (${node.params}) {\nlet $r;\n${entry(node.body)}`, node.body, "}, ", IS_GENERATOR, ")"]
        : [`$.fn((${node.params}) => {\n${entry(node.body)}`, node.body, "}, false)"];
    case "reference":
      return ["$.fn(", node.target, ", ", node.fn.suspends ? IS_GENERATOR : "false", ")"];
  }
}
