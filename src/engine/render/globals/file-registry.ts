/** Implements `fileRegistry`: collects the additional files that one template run registers. */
import { createPublicKey } from "node:crypto";
import { LRUCache } from "lru-cache";
import { wrapJwtKey } from "../../plan/index.ts";
import type { FileKind } from "../../plan/types.ts";
import { TemplateFault } from "../../templating/index.ts";
import type { HttpBody } from "./http-request.ts";
import type { PathResolver } from "./path-resolver.ts";

export interface RegisteredFile {
  readonly path: string;
  readonly kind: FileKind;
  readonly content: string;
  /** The file's bytes, when `content` is a handle from `blob.Fetch`. */
  readonly blob?: HttpBody;
  readonly reloadOnPush: boolean;
  /** Whether the file is sensitive. The controller then publishes it to the cluster only as a Secret. */
  readonly secret: boolean;
}

const BLOB_PREFIX = "haptic-blob:";

const KINDS: Readonly<Record<string, FileKind>> = {
  file: "general",
  cert: "cert",
  map: "map",
  "crt-list": "crtlist",
  "ca-file": "ca",
  "jwt-key": "cert",
  secret: "general",
  "sensitive-file": "general",
};

export class FileRecorder {
  readonly #paths: PathResolver;
  readonly #files = new Map<string, RegisteredFile>();
  #blobs: Map<string, HttpBody> | undefined;

  constructor(paths: PathResolver) {
    this.#paths = paths;
  }

  /** Returns a handle that `register` accepts as content. */
  addBlob(body: HttpBody): string {
    (this.#blobs ??= new Map()).set(BLOB_PREFIX + body.digest, body);
    return BLOB_PREFIX + body.digest;
  }

  /**
   * Registers a file and returns its path. Repeating a registration is allowed; different content for one path is an
   * error.
   */
  register(kind: string, name: string, content: string, reloadOnPush?: boolean): string {
    if (!Object.hasOwn(KINDS, kind)) {
      throw new TemplateFault(
        `file kind ${JSON.stringify(kind)} is unknown`,
        `valid kinds: ${Object.keys(KINDS).join(", ")}`,
      );
    }
    if (reloadOnPush !== undefined && KINDS[kind] !== "general") {
      throw new TemplateFault("reloadOnPush applies only to the kinds file, sensitive-file and secret");
    }
    if (name === "") throw new TemplateFault(`a ${kind} has no name`);
    const blob = this.#blobs?.get(content);
    if (
      this.#blobs !== undefined &&
      content.includes(BLOB_PREFIX) &&
      (blob === undefined || KINDS[kind] !== "general")
    ) {
      throw new TemplateFault(
        "a blob must be the whole content of a file, sensitive-file or secret",
        "use http.Fetch for text",
      );
    }
    const file: RegisteredFile = {
      ...(blob !== undefined && { blob }),
      path: this.#paths.resolve(name, kind),
      kind: KINDS[kind] as FileKind,
      content: kind === "jwt-key" ? certificateFor(content) : content,
      reloadOnPush: reloadOnPush ?? true,
      secret: kind === "secret" || kind === "sensitive-file",
    };
    const known = this.#files.get(file.path);
    if (known !== undefined && !sameFile(known, file)) {
      throw new TemplateFault(`${file.path} is registered twice with different contents`);
    }
    this.#files.set(file.path, file);
    return file.path;
  }

  files(): ReadonlyMap<string, RegisteredFile> {
    return this.#files;
  }
}

/** Every route that trusts a key registers it, and OpenSSL parses keys slowly. */
const certificates = new LRUCache<string, string>({
  maxSize: 1 << 19,
  sizeCalculation: (certificate, pem) => certificate.length + pem.length,
  memoMethod: (pem) => wrapJwtKey(createPublicKey(pem)),
});

function certificateFor(pem: string): string {
  try {
    return certificates.memo(pem);
  } catch {
    throw new TemplateFault("a jwt-key is not a public key", "pass the key as PEM, as public_key_info returns it");
  }
}

export function sameFile(a: RegisteredFile, b: RegisteredFile): boolean {
  return a.kind === b.kind && a.content === b.content && a.reloadOnPush === b.reloadOnPush && a.secret === b.secret;
}
