/**
 * A file of compiled units, one per line. Tabs separate the id, a CRC-32, and four parts in JSON: the dependencies, the
 * code, the source map and the rest. Several processes may append to it. A missing, damaged or unwritable file only
 * makes compiling slower.
 */
import { appendFileSync, rmSync, statSync } from "node:fs";
import { crc32 } from "node:zlib";
import { internAll } from "../../../common/intern.ts";
import type { Dependencies } from "../check/lookup.ts";
import { type CompiledUnit, parseOnDemand } from "../compiled-unit.ts";
import { type ByteRange, LineFile } from "./line-file.ts";

/** A larger file starts again. The bundled libraries take about a fifth of this. */
const MAX_BYTES = 32 << 20;
const TAB = 0x09;

interface Part {
  readonly bytes: Buffer;
  /** Its position in the file. */
  readonly offset: number;
}

type Parts = [dependencies: Part, code: Part, sourceMap: Part, rest: Part];

const checksum = (id: string, content: string | Buffer): string => String(crc32(content, crc32(id)));

export class UnitFile {
  readonly #file: LineFile;
  readonly #isImmutable: boolean;
  /** The rest of each line by id, newest first. Read on first use. */
  #index: Map<string, ByteRange[]> | undefined;

  /** The units of an immutable file leave their large parts in it, and read them when they are needed. */
  constructor(path: string, { isImmutable = false } = {}) {
    this.#file = new LineFile(path, isImmutable);
    this.#isImmutable = isImmutable;
  }

  *find(id: string, isCurrent: (dependencies: Dependencies) => boolean): Generator<CompiledUnit> {
    for (const range of (this.#index ??= this.#readIndex()).get(id) ?? []) {
      const unit = this.#readUnit(id, range, isCurrent);
      if (unit !== undefined) yield unit;
    }
  }

  append(units: readonly (readonly [string, CompiledUnit])[]): void {
    const { path } = this.#file;
    const lines = units.map(([id, { dependencies, code, sourceMap, ...rest }]) => {
      const content = [dependencies, code(), sourceMap(), rest].map((part) => JSON.stringify(part)).join("\t");
      return `${id}\t${checksum(id, content)}\t${content}`;
    });
    try {
      if ((statSync(path, { throwIfNoEntry: false })?.size ?? 0) > MAX_BYTES) rmSync(path);
      // The first newline ends a line that an interrupted write left incomplete.
      appendFileSync(path, `\n${lines.join("\n")}\n`);
    } catch {
      // The next compilation repeats the work.
    }
  }

  #readIndex(): Map<string, ByteRange[]> {
    const index = new Map<string, ByteRange[]>();
    try {
      for (const [line, offset] of this.#file.lines()) {
        const tab = line.indexOf(TAB);
        if (tab === -1) continue;
        const id = line.toString("utf8", 0, tab);
        index.set(id, [{ offset: offset + tab + 1, length: line.length - tab - 1 }, ...(index.get(id) ?? [])]);
      }
    } catch {
      // The units that could not be read are compiled.
    }
    return index;
  }

  #readUnit(
    id: string,
    range: ByteRange,
    isCurrent: (dependencies: Dependencies) => boolean,
  ): CompiledUnit | undefined {
    try {
      const line = this.#file.read(range);
      const start = line.indexOf(TAB) + 1;
      const content = line.subarray(start);
      if (line.toString("latin1", 0, start - 1) !== checksum(id, content)) return undefined;
      const [first, code, sourceMap, rest] = splitAtTabs(content, range.offset + start) as Parts;
      const dependencies = JSON.parse(first.bytes.toString()) as Dependencies;
      if (!isCurrent(dependencies)) return undefined;
      const others = JSON.parse(rest.bytes.toString()) as Omit<CompiledUnit, "dependencies" | "code" | "sourceMap">;
      // Units repeat each other's names and fingerprints.
      internAll([dependencies, others]);
      return {
        ...others,
        dependencies,
        code: this.#defer(code) as CompiledUnit["code"],
        sourceMap: this.#defer(sourceMap) as CompiledUnit["sourceMap"],
      };
    } catch {
      return undefined;
    }
  }

  #defer({ bytes, offset }: Part): () => unknown {
    if (!this.#isImmutable) return parseOnDemand(bytes.toString());
    return readOnDemand(this.#file, { offset, length: bytes.length }, crc32(bytes));
  }
}

function splitAtTabs(content: Buffer, offset: number): Part[] {
  const tab = content.indexOf(TAB);
  if (tab === -1) return [{ bytes: content, offset }];
  return [{ bytes: content.subarray(0, tab), offset }, ...splitAtTabs(content.subarray(tab + 1), offset + tab + 1)];
}

function readOnDemand(file: LineFile, range: ByteRange, expectedChecksum: number): () => unknown {
  return () => {
    const bytes = file.read(range);
    if (crc32(bytes) !== expectedChecksum) throw new Error(`${file.path} has changed while in use; restart HAPTIC`);
    return JSON.parse(bytes.toString()) as unknown;
  };
}
