/**
 * Loads `tls.crt`, `tls.key` and `ca.crt` from a directory, and reloads them when they change, as in a Secret volume.
 */
import { readFileSync, statSync } from "node:fs";
import { join } from "node:path";
import { createSecureContext } from "node:tls";
import { AgentTreeError } from "../../common/errors.ts";

export interface Credentials {
  readonly cert: Buffer;
  readonly key: Buffer;
  readonly ca: Buffer;
}

const FILES = ["tls.crt", "tls.key", "ca.crt"] as const;

export class CredentialDirectory {
  readonly #dir: string;
  readonly #onUnusable: (error: Error) => void;
  #revision = "";
  #credentials: Credentials | undefined;
  /** The last load error, so that it is reported only once; "" if there is none. */
  #lastError = "";

  /**
   * `onUnusable` is called once when updated files cannot be used.
   * @throws AgentTreeError if a file is missing or the key does not match the certificate.
   */
  constructor(dir: string, onUnusable: (error: Error) => void = () => undefined) {
    this.#dir = dir;
    this.#onUnusable = onUnusable;
    this.refresh();
  }

  get current(): Credentials {
    return this.#credentials!;
  }

  /**
   * Reloads changed files, and returns true if the credentials changed. Unchanged files cost only three stat calls,
   * because requests wait for this. If the files are unusable, for example half written, the previous credentials stay
   * in use and the next call tries again.
   */
  refresh(): boolean {
    try {
      const revision = this.#look();
      if (revision === this.#revision) return false;
      const [cert, key, ca] = FILES.map((name) => readFileSync(join(this.#dir, name))) as [Buffer, Buffer, Buffer];
      // Throws if the key does not match the certificate or a file is truncated.
      createSecureContext({ cert, key, ca });
      const isTorn = this.#look() !== revision;
      // The files changed while they were being read.
      if (isTorn && this.#credentials !== undefined) return false;
      this.#credentials = { cert, key, ca };
      this.#revision = isTorn ? "" : revision;
      this.#lastError = "";
      return true;
    } catch (cause) {
      const error = new AgentTreeError(`certificates in ${this.#dir} cannot be used`, {
        cause,
        hint: "it must contain matching tls.crt, tls.key and ca.crt files",
      });
      if (this.#credentials === undefined) throw error;
      const problem = String(cause);
      if (problem !== this.#lastError) this.#onUnusable(error);
      this.#lastError = problem;
      return false;
    }
  }

  #look(): string {
    return FILES.map((name) => {
      const { ctimeMs, mtimeMs, size, dev, ino } = statSync(join(this.#dir, name));
      return `${dev}:${ino}:${mtimeMs}:${ctimeMs}:${size}`;
    }).join("|");
  }
}
