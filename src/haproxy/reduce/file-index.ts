/** Finds the files of a render's output by base name, without iterating over all its certificates. */
import { baseName } from "../../plan/index.ts";
import type { PlanFile, RenderPlan, TreeChunk } from "../../plan/types.ts";
import { cached, isWord } from "./words.ts";

/** HAProxy loads these beside a certificate, although no text names them. */
export const isCompanion = ({ path }: PlanFile): boolean => /\.(?:key|ocsp|issuer|sctl|rsa|dsa|ecdsa)$/.test(path);

/** Whether the file's base name can be found as a single word in configuration text. */
export const isNameable = ({ path }: PlanFile): boolean => isWord(baseName(path)) && baseName(path).includes(".");

const isPem = (file: PlanFile): boolean =>
  (file.kind === "cert" || file.kind === "ca") && isNameable(file) && !isCompanion(file);

const summarize = cached(({ keys, values }: TreeChunk<PlanFile>) => ({
  others: values.filter((file) => !isPem(file)),
  directories: [...new Set(keys.map((path) => path.slice(0, path.lastIndexOf("/") + 1)))],
}));

export class FileIndex {
  /** All files but the certificates and CA files that HAProxy loads by name. */
  readonly others: PlanFile[] = [];
  readonly #files: RenderPlan["files"];
  readonly #directories = new Set<string>();

  constructor({ files }: RenderPlan) {
    this.#files = files;
    for (const { others, directories } of files.chunks.map(summarize)) {
      this.others.push(...others);
      for (const directory of directories) this.#directories.add(directory);
    }
  }

  named(words: Iterable<string>): PlanFile[] {
    const found: PlanFile[] = [];
    for (const word of words) {
      if (!word.includes(".")) continue;
      for (const directory of this.#directories) {
        const file = this.#files.get(directory + word);
        if (file !== undefined) found.push(file);
      }
    }
    return found;
  }
}
