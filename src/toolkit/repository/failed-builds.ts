/**
 * Tracks the builds of a version's entry points and deployers. Nothing is applied from a build that a change breaks, so
 * its output is left out of both versions. Otherwise all that it deploys would seem to be deleted.
 */
import type { LoadedObject } from "../../engine/config/index.ts";
import type { Omission } from "./build/build.ts";

export interface Output {
  readonly objects: readonly LoadedObject[];
  readonly omissions: readonly Omission[];
}

export class BuildResults {
  /** Both sets have values of `Omission.failedBuild`. */
  readonly #succeeded = new Set<string>();
  readonly #leftOut: ReadonlySet<string>;

  constructor(leftOut: ReadonlySet<string> = new Set()) {
    this.#leftOut = leftOut;
  }

  /** Returns the part of the output that counts. `subject` is the entry point itself, or one of its deployers. */
  record(entry: string, subject: string, { objects, omissions }: Output): Output {
    const key = `${entry}\n${subject}`;
    const isFailure = (each: Omission): boolean => each.hidesObjects === true && each.subject === subject;
    if (!omissions.some(isFailure)) this.#succeeded.add(key);
    if (this.#leftOut.has(key)) {
      return { objects: [], omissions: omissions.filter(isFailure).map((each) => ({ ...each, isNewFailure: true })) };
    }
    return { objects, omissions: omissions.map((each) => (isFailure(each) ? { ...each, failedBuild: key } : each)) };
  }

  /** The builds that worked in this version, but fail in the one with these omissions. */
  listBroken(omissions: readonly Omission[]): Set<string> {
    return new Set(omissions.flatMap(({ failedBuild }) => failedBuild ?? [])).intersection(this.#succeeded);
  }
}
