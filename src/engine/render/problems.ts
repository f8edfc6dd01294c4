/** Builds a problem that concerns a whole template instead of a position in it. */
import type { TemplateProblem } from "../templating/types.ts";

export function templateProblem(
  template: string,
  message: string,
  hint: string,
  code = "HAPTIC_E_TEMPLATE_RUN",
): TemplateProblem {
  const text = `${template}: ${message}\nhint: ${hint}`;
  return { code, template, line: 1, column: 1, message, hint, chain: [], text };
}
