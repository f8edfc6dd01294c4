/** Warnings about the user's templates that libraries declare in `extraContext.templateWarnings`. */
import type { Assembled } from "./assemble.ts";
import { isMap } from "./merge.ts";
import type { ConfigProblem } from "./problems.ts";
import { toTemplateSources } from "./sources.ts";

/** A template gets the warning if it contains `text` and none of `unless`. The objects in `skipped` get none. */
export function checkTemplateWarnings(assembled: Assembled, skipped: ReadonlySet<string>): ConfigProblem[] {
  const declared = assembled.spec.templatingSettings?.extraContext?.["templateWarnings"];
  const rules = Object.values(isMap(declared) ? declared : {}).filter(isMap);
  return toTemplateSources(assembled)
    .filter(({ origin }) => !skipped.has(origin.object))
    .flatMap(({ text: template, origin: { object, field } }) =>
      rules.flatMap(({ text, unless, message }): ConfigProblem[] => {
        if (typeof text !== "string" || typeof message !== "string" || !template.includes(text)) return [];
        if ([unless].flat().some((other) => typeof other === "string" && template.includes(other))) return [];
        const templateLine = template.slice(0, template.indexOf(text)).split("\n").length;
        return [{ kind: "ignored", object, field, message, templateLine }];
      }),
    );
}
