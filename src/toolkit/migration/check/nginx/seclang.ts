/**
 * Turns the ModSecurity rules of ingress-nginx into those of a Coraza application. Both read the same language, but
 * Coraza has other names for the included files, and removes or updates only the rules that it has already read:
 *
 *   SecRuleRemoveById 941100                                          Include @crs-setup.conf.example
 *   Include /etc/nginx/owasp-modsecurity-crs/nginx-modsecurity.conf → Include @owasp_crs/*.conf
 *   SecAuditLog /dev/stdout                                           SecRuleRemoveById 941100
 */

export const INCLUDE_DEFAULTS = "Include /etc/nginx/modsecurity/modsecurity.conf";
export const INCLUDE_CORE_RULES = "Include /etc/nginx/owasp-modsecurity-crs/nginx-modsecurity.conf";

const INCLUDES: Readonly<Record<string, string>> = {
  [INCLUDE_DEFAULTS]: "Include @coraza.conf-recommended",
  [INCLUDE_CORE_RULES]: "Include @crs-setup.conf.example\nInclude @owasp_crs/*.conf",
};
/** What ModSecurity does without a setting, and what its default file sets. Coraza alone would read no body. */
const DEFAULT_SETTINGS = ["SecRuleEngine DetectionOnly", "SecRequestBodyAccess On"];
/** The start of a large body is no valid JSON, multipart or UTF-8. The id is unlikely to be taken. */
const ACCEPT_TRUNCATED =
  'SecRule &REQUEST_HEADERS:X-Haptic-Truncated "@gt 0" "id:87654321,phase:1,pass,nolog,ctl:ruleRemoveById=200002-200003,ctl:ruleRemoveById=920250"';
const RULES = /^Sec(Rule|Action|Marker)\s/i;
const DEFAULT_ACTIONS = /^SecDefaultAction\s/i;
const SETTINGS = /^Sec(RuleEngine|ArgumentsLimit|RequestBody(Access|Limit(Action)?))\s/i;
const EXCLUSIONS = /^SecRule(RemoveBy(Id|Tag|Msg)|UpdateTargetBy(Id|Tag)|UpdateActionById)\s/i;
/** These concern logs, temporary files and limits of ModSecurity itself, or responses, which the agent does not get. */
const WITHOUT_EFFECT = /^Sec(Audit|Debug|Status|Tmp|DataDir|Upload|Pcre|Unicode|ResponseBody|RequestBodyNoFiles)/i;
/** Each with what the message calls it. A rule that the agent cannot load would stop it for all routes. */
const UNSUPPORTED: readonly (readonly [RegExp, string])[] = [
  [
    /@(inspectFile|rbl|geoLookup|fuzzyHash|\w+FromFile|pmf|ipMatchF)\b|\b(exec|setenv):/i,
    "reads a file or the network",
  ],
  [/\b(initcol|setsid|setuid|expirevar):|^SecRule\s+"?&?(IP|SESSION|USER|GLOBAL):/i, "keeps state between requests"],
  [/\bphase:'?([34]|response)/i, "inspects responses"],
  [/\(\?<?[=!]|\(\?>|[*+?}]\+|\\[1-9]/, "has an expression that RE2 lacks"],
];

/** ingress-nginx writes a snippet between quotes, so NGINX reads its escapes. */
const splitDirectives = (text: string): string[] =>
  text
    .replaceAll(/\\\r?\n\s*/g, "")
    .replaceAll(/\\(["'\\])/g, "$1")
    .split("\n")
    .map((line) => line.trim())
    .filter((line) => line !== "" && !line.startsWith("#"));

/** Newer Core Rule Sets read these lists only as `|GET| |POST|`, a form that older ones accept too. */
const delimitLists = (directive: string): string =>
  directive.replaceAll(/(?<=setvar:'?tx\.allowed_(methods|http_versions)='?)[^'",]+/gi, (list) =>
    list.replaceAll(/(?<!\S)[-\w./]+(?!\S)/g, "|$&|"),
  );

function findProblem(directive: string): string | undefined {
  if (![RULES, DEFAULT_ACTIONS, SETTINGS, EXCLUSIONS].some((pattern) => pattern.test(directive))) {
    return `${directive.split(/\s/, 1)[0]!.slice(0, 40)} is not translated`;
  }
  const [, cause] = UNSUPPORTED.find(([pattern]) => pattern.test(directive)) ?? [];
  return cause && `a rule ${cause}`;
}

/** NGINX runs the rules of an Ingress before those that it inherits from the ConfigMap, but its settings still win. */
export function translateRules(ofIngress: string, inherited: string): { directives: string } | { problem: string } {
  const all = splitDirectives(`${ofIngress}\n${inherited}`).filter((each) => !WITHOUT_EFFECT.test(each));
  const own = all.filter((each) => !Object.hasOwn(INCLUDES, each));
  const ids = own.flatMap((each) => (EXCLUSIONS.test(each) ? [] : (/["\s,]id:'?(\d+)/.exec(each)?.[1] ?? [])));
  const problem = own.map(findProblem).find((each) => each !== undefined);
  if (problem !== undefined) return { problem };
  if (new Set(ids).size < ids.length) return { problem: "two rules have the same id" };
  const isFirstInclude = (each: string, position: number): boolean =>
    Object.hasOwn(INCLUDES, each) && all.indexOf(each) === position;
  const rules = all.filter((each, position) => RULES.test(each) || isFirstInclude(each, position));
  const settings = splitDirectives(`${INCLUDE_DEFAULTS}\n${inherited}\n${ofIngress}`)
    .flatMap((each) => (each === INCLUDE_DEFAULTS ? DEFAULT_SETTINGS : each))
    .filter((each) => SETTINGS.test(each));
  const lines = [
    ACCEPT_TRUNCATED,
    ...new Set(all.filter((each) => DEFAULT_ACTIONS.test(each))),
    ...rules.map((each) => INCLUDES[each] ?? delimitLists(each)),
    ...all.filter((each) => EXCLUSIONS.test(each)),
    ...new Map(settings.map((each) => [each.split(/\s/, 1)[0]!.toLowerCase(), each])).values(),
  ];
  return { directives: `${lines.join("\n")}\n` };
}
