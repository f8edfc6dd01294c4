/** Adds the file and line of their objects to the entries of a comparison. */
import type { SourcePosition } from "../../engine/config/index.ts";
import type { Comparison } from "../../toolkit/comparison/index.ts";

type Positions = ReadonlyMap<string | undefined, SourcePosition>;
type Lists = "changes" | "inherited" | "unverified" | "warnings";

/** With --base, an entry names its environments if the repository has several. */
export type Located<T> = T & Partial<SourcePosition> & { readonly environments?: readonly string[] };
export type LocatedComparison = Omit<Comparison, Lists> & {
  readonly [List in Lists]: readonly Located<Comparison[List][number]>[];
} & {
  /** With --base: the classes of the compared routes that HAPTIC is only assumed to serve. */
  readonly assumedClasses?: readonly string[];
  /** With --base: the number of route objects in the environments that the change leaves as they are. */
  readonly untouchedRoutes?: number;
  /** With --base: the number of parts that were not rendered, and that the change does not touch. */
  readonly leftOut?: number;
};

/** An object that the new version has is located there. */
export function locateEntries(comparison: Comparison, before: Positions, after: Positions): LocatedComparison {
  const locate = <T>(entry: T, name: string | undefined): T & Partial<SourcePosition> => {
    const position = after.get(name) ?? before.get(name);
    return { ...entry, ...(position && { file: position.file, line: position.line }) };
  };
  return {
    ...comparison,
    changes: comparison.changes.map((change) => locate(change, change.after ?? change.before)),
    unverified: comparison.unverified.map((gap) => locate(gap, gap.object ?? gap.subject)),
    warnings: comparison.warnings.map((warning) => locate(warning, warning.object)),
  };
}
