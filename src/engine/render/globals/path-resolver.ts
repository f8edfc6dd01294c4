/** Implements `pathResolver`: the paths of rendered files, relative to HAProxy's `default-path origin`. */
import { posix } from "node:path";
import { JWT_KEY_SUFFIX } from "../../plan/index.ts";
import { TemplateFault } from "../../templating/index.ts";

export interface Folders {
  readonly mapsDir: string;
  readonly sslCertsDir: string;
  readonly generalStorageDir: string;
  readonly secretsDir?: string;
}

/** Replaces each run of characters outside `[A-Za-z0-9_-]` with one `_`. The extension is left unchanged. */
export function sanitizeName(name: string): string {
  const dot = name.lastIndexOf(".");
  const base = dot > 0 ? name.slice(0, dot) : name;
  const extension = dot > 0 ? name.slice(dot) : "";
  return base.replace(/[^A-Za-z0-9_-]+/g, "_") + extension;
}

function fileNameOf(name: string, type: string): string {
  if (type === "jwt-key") return sanitizeName(name) + JWT_KEY_SUFFIX;
  return type === "cert" || type === "crt-list" || type === "ca-file" ? sanitizeName(name) : name;
}

/**
 * Resolves file names to paths relative to the parent of `mapsDir`. Only the base name of each configured directory is
 * used.
 */
export class PathResolver {
  readonly baseDir: string;
  readonly #folders: ReadonlyMap<string, string>;

  constructor(dataplane: Folders) {
    this.baseDir = posix.dirname(dataplane.mapsDir);
    const maps = posix.basename(dataplane.mapsDir);
    const certs = posix.basename(dataplane.sslCertsDir);
    const general = posix.basename(dataplane.generalStorageDir);
    this.#folders = new Map([
      ["map", maps],
      ["file", general],
      ["cert", certs],
      ["crt-list", general],
      ["ca-file", certs],
      ["jwt-key", certs],
      ["sensitive-file", general],
      ["secret", posix.basename(dataplane.secretsDir ?? "secrets")],
    ]);
  }

  /** Like `resolve`, but also accepts a path that is already resolved. */
  resolveNameOrPath(name: string, type: string): string {
    if (name === "") throw new TemplateFault(`the ${type} name is empty`);
    const prefix = `${this.resolve("", type)}/`;
    return this.resolve(name.startsWith(prefix) ? name.slice(prefix.length) : name, type);
  }

  /**
   * Returns a path such as `maps/host.map` or `ssl/example_com.pem`, or the directory for an empty name. Throws
   * TemplateFault.
   */
  resolve(name: string, type: string): string {
    const folder = this.#folders.get(type);
    if (folder === undefined) {
      throw new TemplateFault(
        `unknown file type ${JSON.stringify(type)}`,
        `valid types: ${[...this.#folders.keys()].join(", ")}`,
      );
    }
    if (name === "") return folder;
    const file = fileNameOf(name, type);
    const path = `${folder}/${file}`;
    if (
      file.split("/").some((part) => part === "" || part.startsWith(".")) ||
      path.length > 255 ||
      // oxlint-disable-next-line no-control-regex -- control characters are exactly what must not pass
      /[\u0000-\u0020\u007f\\]/.test(file)
    ) {
      throw new TemplateFault(
        `${JSON.stringify(name)} is not a valid file name`,
        "path segments must not be empty, start with a dot or contain whitespace",
      );
    }
    return path;
  }
}
