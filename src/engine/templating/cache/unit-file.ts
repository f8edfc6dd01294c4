/**
 * A file of compiled units, one per line. Tabs separate the id, a CRC-32, and the JSON of the dependencies and of the
 * rest. Several processes may append to it. A missing, damaged or unwritable file only makes compiling slower.
 */
import { appendFileSync, readFileSync, rmSync, statSync } from "node:fs";
import { crc32 } from "node:zlib";
import type { Dependencies } from "../check/lookup.ts";
import type { CompiledUnit } from "../compiled-unit.ts";

/** A larger file starts again. The bundled libraries take about a fifth of this. */
const MAX_BYTES = 32 << 20;
const TAB = 0x09;
const NEWLINE = 0x0a;

const checksum = (id: string, content: string | Buffer): string => String(crc32(content, crc32(id)));

export class UnitFile {
  readonly #path: string;
  /** The rest of each line by id, newest first. Read on first use. */
  #lines: Map<string, Buffer[]> | undefined;

  constructor(path: string) {
    this.#path = path;
  }

  *find(id: string, isCurrent: (dependencies: Dependencies) => boolean): Generator<CompiledUnit> {
    for (const line of (this.#lines ??= this.#read()).get(id) ?? []) {
      const unit = parseLine(id, line, isCurrent);
      if (unit !== undefined) yield unit;
    }
  }

  append(units: readonly (readonly [string, CompiledUnit])[]): void {
    const lines = units.map(([id, { dependencies, ...rest }]) => {
      const content = `${JSON.stringify(dependencies)}\t${JSON.stringify(rest)}`;
      return `${id}\t${checksum(id, content)}\t${content}`;
    });
    try {
      if ((statSync(this.#path, { throwIfNoEntry: false })?.size ?? 0) > MAX_BYTES) rmSync(this.#path);
      // The first newline ends a line that an interrupted write left incomplete.
      appendFileSync(this.#path, `\n${lines.join("\n")}\n`);
    } catch {
      // The next compilation repeats the work.
    }
  }

  #read(): Map<string, Buffer[]> {
    const lines = new Map<string, Buffer[]>();
    let data: Buffer;
    try {
      data = readFileSync(this.#path);
    } catch {
      return lines;
    }
    for (let start = 0, end = 0; (end = data.indexOf(NEWLINE, start)) !== -1; start = end + 1) {
      const line = data.subarray(start, end);
      const tab = line.indexOf(TAB);
      if (tab === -1) continue;
      const id = line.toString("utf8", 0, tab);
      lines.set(id, [line.subarray(tab + 1), ...(lines.get(id) ?? [])]);
    }
    return lines;
  }
}

function parseLine(
  id: string,
  line: Buffer,
  isCurrent: (dependencies: Dependencies) => boolean,
): CompiledUnit | undefined {
  const checksumEnd = line.indexOf(TAB);
  const content = line.subarray(checksumEnd + 1);
  if (line.toString("latin1", 0, checksumEnd) !== checksum(id, content)) return undefined;
  const tab = content.indexOf(TAB);
  try {
    const dependencies = JSON.parse(content.toString("utf8", 0, tab)) as Dependencies;
    if (!isCurrent(dependencies)) return undefined;
    return { ...(JSON.parse(content.toString("utf8", tab + 1)) as Omit<CompiledUnit, "dependencies">), dependencies };
  } catch {
    return undefined;
  }
}
