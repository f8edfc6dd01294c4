/** Warns about a user's templates that write routes into the maps themselves, and so skip the operator's default guards. */
import type { Assembled } from "./assemble.ts";
import { isMap, type JsonMap } from "./merge.ts";
import type { ConfigProblem } from "./problems.ts";
import { readRouteCatalog, type Setting } from "./route-catalog.ts";
import { toTemplateSources, warningAt } from "./sources.ts";

const PATH_MAP_SNIPPET = /^map-(path-(exact|prefix|regex)|pfxexact)-/;
const PATH_MAP_ENTRY = /\b(MapEntry|Publish|PublishRanked)\(\s*["`]path-(exact|prefix)\.map["`]/;
/** These lack `guard` in the catalog, because a route that cannot apply them stays open. */
const OTHER_GUARDS = new Set(["https-redirect", "max-request-body-size"]);
const IS_OFF = /^(false|0)$/i;

const turnsRequestsAway = ({ name, guard }: Setting): boolean => guard === true || OTHER_GUARDS.has(name);

function listDefaultGuards(extraContext: JsonMap): string[] {
  const { routeDefaults, sslRedirect } = extraContext;
  const defaults = isMap(routeDefaults) ? routeDefaults : {};
  const guards = readRouteCatalog(extraContext)
    .features.flatMap(({ settings }) => settings.filter(turnsRequestsAway))
    .filter(({ name }) => name in defaults && !IS_OFF.test(JSON.stringify(defaults[name]).replaceAll('"', "")))
    .map(({ name }) => `routeDefaults.${name}`);
  const redirects = isMap(sslRedirect) && sslRedirect["enabled"] === true && !("https-redirect" in defaults);
  return redirects ? [...guards, "sslRedirect"] : guards;
}

/** Gives each template one warning. The objects in `skipped`, and copies of their snippets, get none. */
export function checkSkippedDefaults(assembled: Assembled, skipped: ReadonlySet<string>): ConfigProblem[] {
  const { templateSnippets = {}, templatingSettings } = assembled.spec;
  if (!("util-custom-route" in templateSnippets)) return [];
  return toTemplateSources(assembled)
    .filter(({ origin }) => !skipped.has(origin.object) && origin.overrode === undefined)
    .flatMap((source) => {
      const offset = PATH_MAP_SNIPPET.test(source.name) ? 0 : source.text.search(PATH_MAP_ENTRY);
      if (offset < 0) return [];
      const guards = listDefaultGuards(templatingSettings?.extraContext as JsonMap).filter(
        // The route's own flag makes the same redirect.
        (guard) => !(/redirect$/i.test(guard) && source.text.includes("https-redirect")),
      );
      if (guards.length === 0) return [];
      const fix = "publish them with PublishCustomRoute from util-custom-route";
      return warningAt(source, offset, `these routes do not get the defaults ${guards.join(", ")}; ${fix}`);
    });
}
