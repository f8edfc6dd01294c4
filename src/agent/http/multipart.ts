/**
 * Parses the `multipart/form-data` body of `POST /v1/apply`: the part `manifest` first, then one raw part per file (its
 * filename is the file's path in the manifest), then optionally `plan`. Small parts stay in memory, and large ones are
 * streamed to temporary files.
 */
import type { IncomingMessage } from "node:http";
import { closeSync, openSync, rmSync } from "node:fs";
import { AgentRequestError, messageOf, toError } from "../../common/errors.ts";
import { LIMITS, type Manifest } from "../api.ts";
import type { Part } from "../apply/staging.ts";
import { writeAllSync } from "../state/file-io.ts";

export interface ApplyBody {
  readonly manifest: Manifest;
  readonly parts: Map<string, Part>;
  readonly plan: Part | undefined;
}

export interface BodyOptions {
  /** Called with the manifest before any other part is stored. Throws to reject the request. */
  readonly onManifest: (manifest: Manifest) => void;
  readonly stagingPath: () => string;
  /** Called for each chunk. Throws to reject a body that is too slow. */
  readonly onData?: () => void;
}

/** A part larger than this many bytes goes to disk. */
const PART_IN_MEMORY = 1024 * 1024;
/** The most bytes that all parts together may keep in memory. */
const BODY_IN_MEMORY = 4 * 1024 * 1024;
/** A body up to this size is buffered completely before it is parsed. */
const WHOLE_BYTES = 256 * 1024;
const MANIFEST_BYTES = 16 * 1024 * 1024;
const HEADER_BYTES = 4096;

type Field = { readonly name: string; readonly filename: string | undefined };

/**
 * Collects one part's bytes. It writes synchronously: a chunk is small, and with thousands of certificates the round
 * trips to the thread pool would take seconds.
 */
class PartSink {
  readonly field: Field;
  readonly #body: BodyReader;
  readonly #chunks: Buffer[] = [];
  #size = 0;
  #file: number | undefined;
  #path = "";

  constructor(field: Field, body: BodyReader) {
    this.field = field;
    this.#body = body;
  }

  write(chunk: Buffer): void {
    if (chunk.length === 0) return;
    this.#size += chunk.length;
    if (this.field.name === "manifest" && this.#size > MANIFEST_BYTES) {
      throw new AgentRequestError("the manifest is too large", 413);
    }
    if (this.field.name === "plan" && this.#size > LIMITS.planBlobBytes) {
      throw new AgentRequestError("the plan is too large", 413);
    }
    if (
      this.#file === undefined &&
      (this.field.name === "manifest" || this.#body.staysInMemory(this.#size, chunk.length))
    ) {
      this.#chunks.push(chunk);
      return;
    }
    if (this.#file === undefined) {
      [this.#path, this.#file] = openNew(this.#body.options.stagingPath);
      this.#body.staged.push(this.#path);
      for (const kept of this.#chunks.splice(0)) writeAllSync(this.#file, kept);
    }
    writeAllSync(this.#file, chunk);
  }

  end(): Part {
    if (this.#file !== undefined) {
      this.close();
      return { size: this.#size, path: this.#path };
    }
    const only = this.#chunks.length === 1 ? this.#chunks[0]! : Buffer.concat(this.#chunks);
    return { size: this.#size, bytes: only };
  }

  close(): void {
    const file = this.#file;
    this.#file = undefined;
    if (file !== undefined) closeSync(file);
  }
}

/** Creates the file exclusively, so that an existing link or file is neither followed nor overwritten. */
function openNew(nextPath: () => string): [path: string, file: number] {
  for (let tries = 0; ; tries++) {
    const path = nextPath();
    try {
      return [path, openSync(path, "wx", 0o600)];
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code !== "EEXIST" || tries === 100) throw error;
    }
  }
}

class BodyReader {
  readonly options: BodyOptions;
  /** Files that parts were streamed to. */
  readonly staged: string[] = [];
  #memory = 0;

  constructor(options: BodyOptions) {
    this.options = options;
  }

  staysInMemory(partSize: number, added: number): boolean {
    if (partSize > PART_IN_MEMORY || this.#memory + added > BODY_IN_MEMORY) return false;
    this.#memory += added;
    return true;
  }
}

/** @throws AgentRequestError if the body is malformed or exceeds a limit. */
export async function readApplyBody(request: IncomingMessage, options: BodyOptions): Promise<ApplyBody> {
  const boundary = /^multipart\/form-data;.*boundary=(?:"([^"]{1,70})"|([^;\s]{1,70}))/i.exec(
    request.headers["content-type"] ?? "",
  );
  if (boundary === null) throw new AgentRequestError("the body is not multipart/form-data", 415);
  const reader = new BodyReader(options);
  const delimiter = Buffer.from(`\r\n--${boundary[1] ?? boundary[2]}`);
  const parts = new Map<string, Part>();
  let manifest: Manifest | undefined;
  let plan: Part | undefined;
  let sink: PartSink | undefined;
  let closed = false;
  let total = 0;
  // The first delimiter has no line break before it.
  let rest: Buffer = Buffer.from("\r\n");

  const finish = (done: PartSink): void => {
    const part = done.end();
    const { name, filename } = done.field;
    if (manifest === undefined) {
      if (name !== "manifest" || !("bytes" in part)) throw new AgentRequestError("the first part is not the manifest");
      manifest = parseManifest(part.bytes);
      options.onManifest(manifest);
    } else if (name === "plan") {
      plan = part;
    } else if (filename === undefined || parts.has(filename)) {
      throw new AgentRequestError(`part ${JSON.stringify(filename ?? name)} has no filename or comes twice`);
    } else {
      if (parts.size >= LIMITS.files) throw new AgentRequestError("too many parts", 413);
      parts.set(filename, part);
    }
  };

  /** Parses as much as possible, and leaves a possibly incomplete delimiter or header in `rest`. */
  const consume = (): void => {
    for (;;) {
      const at = rest.indexOf(delimiter);
      if (at < 0) {
        const keep = Math.min(rest.length, delimiter.length - 1);
        const ready = rest.subarray(0, rest.length - keep);
        if (ready.length > 0) {
          if (sink === undefined) throw new AgentRequestError("bytes before the first part");
          sink.write(ready);
          rest = rest.subarray(ready.length);
        }
        return;
      }
      const after = at + delimiter.length;
      if (rest.length < after + 2) {
        if (sink !== undefined && at > 0) sink.write(rest.subarray(0, at));
        rest = rest.subarray(at);
        return;
      }
      const last = rest[after] === 0x2d && rest[after + 1] === 0x2d;
      const headerEnd = last ? after + 2 : rest.indexOf("\r\n\r\n", after);
      if ((headerEnd < 0 ? rest.length : headerEnd) - after > HEADER_BYTES) {
        throw new AgentRequestError("a part's header is too long");
      }
      if (headerEnd < 0) {
        if (sink !== undefined && at > 0) sink.write(rest.subarray(0, at));
        rest = rest.subarray(at);
        return;
      }
      if (sink !== undefined) {
        sink.write(rest.subarray(0, at));
        const done = sink;
        sink = undefined;
        finish(done);
      }
      if (last) {
        closed = true;
        rest = Buffer.alloc(0);
        return;
      }
      sink = new PartSink(parseField(rest.toString("utf8", after + 2, headerEnd)), reader);
      rest = rest.subarray(headerEnd + 4);
    }
  };

  const abandon = (): void => {
    sink?.close();
    for (const path of reader.staged) rmSync(path, { force: true });
  };

  try {
    const declared = Number(request.headers["content-length"] ?? Number.NaN);
    if (declared > LIMITS.applyBodyBytes) throw new AgentRequestError("the body is too large", 413);
    if (declared <= WHOLE_BYTES) {
      rest = Buffer.concat([rest, await readWhole(request, declared, options.onData)]);
      consume();
    } else {
      for await (const chunk of request.iterator({ destroyOnReturn: false }) as AsyncIterable<Buffer>) {
        options.onData?.();
        total += chunk.length;
        if (total > LIMITS.applyBodyBytes) throw new AgentRequestError("the body is too large", 413);
        if (closed) continue;
        rest = rest.length === 0 ? chunk : Buffer.concat([rest, chunk]);
        consume();
      }
    }
    if (!closed || manifest === undefined) throw new AgentRequestError("the body ends before its last part");
    checkParts(manifest, parts);
    return { manifest, parts, plan };
  } catch (error) {
    abandon();
    throw error;
  }
}

/** Fast path for small bodies, where async iteration of the stream would be the largest cost. */
function readWhole(request: IncomingMessage, size: number, onData: BodyOptions["onData"]): Promise<Buffer> {
  return new Promise((resolve, reject) => {
    const chunks: Buffer[] = [];
    let left = size;
    const whole = (): void => resolve(chunks.length === 1 ? chunks[0]! : Buffer.concat(chunks));
    request.on("data", (chunk: Buffer) => {
      chunks.push(chunk);
      left -= chunk.length;
      // Do not wait for the `end` event, which comes a few event loop turns later.
      if (left <= 0) return whole();
      try {
        onData?.();
      } catch (error) {
        reject(toError(error));
      }
    });
    request.on("end", whole);
    request.on("error", reject);
    request.on("close", () => {
      if (left > 0) reject(new AgentRequestError("the connection ended before the body did"));
    });
  });
}

/** Rejects a part that the manifest does not list, which would otherwise be dropped silently. */
function checkParts(manifest: Manifest, parts: ReadonlyMap<string, Part>): void {
  if (parts.size === 0) return;
  const named = new Set((manifest.files ?? manifest.changed ?? []).map((file) => file.path));
  for (const path of parts.keys()) {
    if (!named.has(path)) throw new AgentRequestError(`part ${JSON.stringify(path)} is not listed in the manifest`);
  }
}

function parseField(header: string): Field {
  const disposition = header.split("\r\n").find((line) => /^content-disposition:/i.test(line)) ?? "";
  const name = /;\s*name="([^"]*)"/i.exec(disposition)?.[1];
  if (name === undefined) throw new AgentRequestError("a part has no name");
  return { name, filename: /;\s*filename="([^"]*)"/i.exec(disposition)?.[1] };
}

function parseManifest(bytes: Buffer): Manifest {
  try {
    return JSON.parse(bytes.toString("utf8")) as Manifest;
  } catch (error) {
    throw new AgentRequestError(`the manifest is not JSON: ${messageOf(error)}`);
  }
}
