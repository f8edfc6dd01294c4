/**
 * Finds the names that a configuration text may refer to. A false match is harmless: it only makes `haproxy -c` read
 * more than it needs to.
 */
import type { Block } from "../../plan/types.ts";

const WORD = /[^\s"'(),/[\]{}\\=%#<>]+/g;

/** Paths and `backend/server` are split too, so a file is found by its base name. */
export const wordsOf = (text: string): Set<string> => new Set(text.match(WORD));

export const isWord = (text: string): boolean => text.match(WORD)?.[0] === text;

/** One character for each byte, so that any content survives. */
export const textOf = ({ bytes }: Block): string =>
  Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length).toString("latin1");

export const intersects = (a: ReadonlySet<string>, b: ReadonlySet<string>): boolean => !a.isDisjointFrom(b);

export function countLines(text: string): number {
  let count = 0;
  for (let at = text.indexOf("\n"); at >= 0; at = text.indexOf("\n", at + 1)) count++;
  return count;
}

/** Caches a pure function of an immutable object for as long as the object lives. */
export function cached<K extends object, V>(compute: (key: K) => V): (key: K) => V {
  const values = new WeakMap<K, V>();
  return (key) => {
    if (!values.has(key)) values.set(key, compute(key));
    return values.get(key)!;
  };
}

export const wordsOfBlock = cached((block: Block): ReadonlySet<string> => wordsOf(textOf(block)));
