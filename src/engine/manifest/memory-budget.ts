/**
 * Estimates the memory that parsing takes, to reject input before V8 aborts the process for lack of it. Parsed data
 * takes from one to twenty times the size of its text, depending on how many values it has.
 */
import { HEAP_LIMIT_BYTES } from "../../common/heap-size.ts";
import { MAX_FILE_BYTES, MAX_HEAP_SHARE } from "./limits.ts";

/** Measured with lists of ConfigMaps. A file's text is held up to three times while it is split. */
const BYTES_PER_CHARACTER = 3;
const BYTES_PER_VALUE = 50;
/** The YAML parser's events. They are freed after each document. */
const EVENT_BYTES_PER_VALUE = 125;

const MIB = 2 ** 20;
const SEPARATORS = new Uint8Array(128);
for (const separator of "\n,:[{") SEPARATORS[separator.charCodeAt(0)] = 1;

/** About the number of keys and values. Separators inside strings make it too high. */
function estimateValues(text: string): number {
  let count = 0;
  for (let index = 0; index < text.length; index++) {
    const code = text.charCodeAt(index);
    if (code < 128) count += SEPARATORS[code]!;
  }
  return count;
}

export interface Shortage {
  readonly message: string;
  readonly hint: string;
}

/** Shared by the files of one command. */
export class MemoryBudget {
  readonly #limit: number;
  #used = 0;

  constructor(heapBytes: number = HEAP_LIMIT_BYTES) {
    this.#limit = heapBytes * MAX_HEAP_SHARE;
  }

  /** A larger file would not fit even as text. */
  get maxFileBytes(): number {
    return Math.min(MAX_FILE_BYTES, Math.floor(this.#limit / BYTES_PER_CHARACTER / MIB) * MIB);
  }

  /** Reserves memory for the text and the values of a file, unless that is too much. */
  reserve(text: string): Shortage | undefined {
    const bytes = text.length * BYTES_PER_CHARACTER + estimateValues(text) * BYTES_PER_VALUE;
    const shortage = this.#check(bytes, "pass fewer objects");
    if (shortage === undefined) this.#used += bytes;
    return shortage;
  }

  /** Checks that there is also room to parse one document as YAML. */
  checkYaml(document: string): Shortage | undefined {
    // Most documents fit even if every character is a value.
    if (this.#used + document.length * EVENT_BYTES_PER_VALUE <= this.#limit) return undefined;
    const bytes = estimateValues(document) * EVENT_BYTES_PER_VALUE;
    return this.#check(bytes, "use JSON (kubectl get -o json) or one YAML document for each object");
  }

  #check(bytes: number, advice: string): Shortage | undefined {
    const needed = this.#used + bytes;
    if (needed <= this.#limit) return undefined;
    const heap = Math.ceil(needed / MAX_HEAP_SHARE / MIB / 256) * 256;
    return {
      message: `the input needs about ${Math.ceil(needed / MIB)} MiB of memory, which exceeds the limit of ${Math.floor(this.#limit / MIB)} MiB`,
      hint: `${advice}, or raise the limit with NODE_OPTIONS=--max-old-space-size=${heap}`,
    };
  }
}
