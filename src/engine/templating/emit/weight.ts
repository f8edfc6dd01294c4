/**
 * Estimates the cost of code from its length. Code without loops does work in proportion to its size, so each loop
 * iteration and each call is charged fuel for the size of its body.
 *
 * Fuel is the work budget of a template run; one unit is about one loop iteration. A leaf macro is a short one that has
 * no loops and calls no other macro.
 */
import type { Code, CodeNode } from "./code.ts";

/** This many characters of emitted code cost one unit of fuel, like one iteration of an empty loop. */
const CHARACTERS_PER_UNIT = 256;
/** A longer string is literal template text, whose length adds no work, so its size is capped. */
const LONGEST_PIECE = 64;
/** A longer macro charges fuel in its own prologue, instead of being counted in its caller's size. */
export const LONGEST_LEAF = 2048;

const sizes = new WeakMap<readonly Code[], number>();

/** The size of the code in characters, including leaf macros that it calls and excluding functions that it declares. */
export function sizeOf(code: Code): number {
  if (typeof code === "string") return Math.min(code.length, LONGEST_PIECE);
  if (typeof code === "function") return sizeOf(code());
  if (Array.isArray(code)) {
    const list = code as readonly Code[];
    let size = sizes.get(list);
    if (size === undefined) {
      size = 0;
      for (const part of list) size += sizeOf(part);
      sizes.set(list, size);
    }
    return size;
  }
  const node = code as CodeNode;
  switch (node.node) {
    case "site":
    case "variants":
    case "function":
      return 0;
    case "lambda":
    case "tick":
      return LONGEST_PIECE;
    case "call":
      return sizeOf(node.target) + sizeOf(node.args) + (node.fn.leaf ? sizeOf(node.fn.body) : 0);
    case "callValue":
      return LONGEST_PIECE + sizeOf(node.fn) + sizeOf(node.args);

    case "delegate":
      return LONGEST_PIECE + sizeOf(node.code);
    case "capture":
      return LONGEST_PIECE + sizeOf(node.body);
    case "reference":
      return sizeOf(node.target);
  }
}

/** The fuel cost of running the code once, excluding nested loops and calls that charge for themselves. */
export const weightOf = (code: Code): number => Math.floor(sizeOf(code) / CHARACTERS_PER_UNIT);
