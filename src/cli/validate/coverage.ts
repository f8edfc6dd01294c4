/** Measures which snippets the tests ran. */
import type { Templates } from "../../toolkit/input/loading.ts";

export interface Coverage {
  readonly covered: number;
  readonly total: number;
  readonly uncovered: readonly {
    readonly name: string;
    readonly file: string | undefined;
    readonly line: number | undefined;
  }[];
}

export function measureCoverage({ spec, sources }: Templates, executed: ReadonlySet<string>): Coverage {
  // A snippet with the mode `resourceProjection` never runs its template, so it does not count.
  const names = new Set(
    Object.entries(spec.templateSnippets ?? {})
      .filter(([, { incremental }]) => incremental?.mode !== "resourceProjection")
      .map(([name]) => name),
  );
  const uncovered = sources
    .filter(({ name }) => names.has(name) && !executed.has(name))
    .map(({ name, origin: { file, line } }) => ({ name, file, line }));
  return { covered: names.size - uncovered.length, total: names.size, uncovered };
}

export function formatCoverage({ covered, total, uncovered }: Coverage): string {
  const percent = total === 0 ? 100 : Math.floor((100 * covered) / total);
  return `Coverage: ${covered} of ${total} snippets (${percent}%)\n${uncovered.map(({ name, file, line }) => `  not run: ${name} (${file}:${line})\n`).join("")}`;
}
