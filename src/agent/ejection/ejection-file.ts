/**
 * Lists the ejected servers in a file, from which a new worker repeats the ejections before it takes traffic. See
 * charts/haptic/charts/libraries/base/lua/ejection.lua.
 */
import { renameSync, rmSync, writeFileSync } from "node:fs";

export class EjectionFile {
  readonly #path: string;
  #written: string | undefined;

  constructor(workerSocket: string) {
    this.#path = `${workerSocket}.ejected`;
  }

  /** Each line is `BACKEND SERVER ADDRESS`. */
  write(lines: readonly string[]): void {
    const text = lines.map((line) => `${line}\n`).join("");
    if (text === this.#written) return;
    if (text === "") {
      rmSync(this.#path, { force: true });
    } else {
      writeFileSync(`${this.#path}.new`, text, { mode: 0o644 });
      renameSync(`${this.#path}.new`, this.#path);
    }
    this.#written = text;
  }
}
