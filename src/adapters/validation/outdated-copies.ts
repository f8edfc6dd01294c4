/** Decides whether a bundled test's assertion fails only because the user's copy of a snippet lacks a newer setting. */
import type { CopyComparison, JsonMap, TestAssertion, ValidationTest } from "../../engine/config/index.ts";
import type { RenderProgram } from "../../engine/render/index.ts";
import { evaluate, type Subject } from "./assertions.ts";
import { mergeContext } from "./context.ts";
import { type Environment, Scenario } from "./scenario.ts";
import type { Rendered } from "./targets.ts";

/** The tests of a suite share one compilation. */
const programs = new WeakMap<RenderProgram, Promise<RenderProgram>>();

/**
 * The returned function gives a warning if the assertion passes with the bundled snippets, and fails with them once
 * the lacking settings are taken away. It compiles and renders on its first call.
 */
export function createCopyCheck(
  name: string,
  test: ValidationTest,
  environment: Environment,
): (assertion: TestAssertion, subject: Subject) => Promise<string | undefined> {
  const { isolatedTests, program: own } = environment;
  const comparison: CopyComparison | undefined = isolatedTests?.comparison;
  if (comparison === undefined || !isolatedTests!.names.includes(name)) return () => Promise.resolve(undefined);

  async function render(values: JsonMap): Promise<Rendered | undefined> {
    if (!programs.has(own)) programs.set(own, own.compileWith(comparison!.originals));
    const program = await programs.get(own)!;
    if (program.problems.length > 0) return undefined;
    const extraContext = mergeContext(test.extraContext, values);
    return new Scenario(name, { ...test, extraContext }, { ...environment, program }).render();
  }

  let renders: (Rendered | undefined)[] | undefined;
  return async (assertion, subject) => {
    const [complete, lacking] = (renders ??= [await render(comparison.complete), await render(comparison.lacking)]);
    if (complete?.hasOutput !== true || lacking?.hasOutput !== true) return undefined;
    const passes = async (rendered: Rendered): Promise<boolean> =>
      (await evaluate(assertion, { ...subject, rendered })) === undefined;
    if (!(await passes(complete)) || (await passes(lacking))) return undefined;
    return `it needs a setting that your copy of ${Object.keys(comparison.originals).join(" or ")} does not read`;
  };
}
