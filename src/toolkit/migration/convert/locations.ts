/** Turns the parts of an NGINX server snippet that deny or redirect some paths into paths of their own. */
import type { Directive } from "../../../common/nginx-program.ts";
import { decodeChain } from "../../../common/route-format.ts";
import type { Json } from "../../../engine/config/index.ts";
import { hasAlternatives } from "./matches.ts";
import { programsOf } from "./nginx-program.ts";
import type { ConversionContext, IngressRoute } from "./types.ts";

const ABOVE_ALL_PATHS = 1_000_000;
const KEY = "nginx.ingress.kubernetes.io/server-snippet";
/** NGINX matches the decoded path, and a route does not. These have only characters that need no encoding. */
const PLAIN_PATH = /^\/[-\w/.~]*$/;
const PLAIN_PATTERN = /^(?:\(\?i\)|\(\?:|\\[./d-]|\{\d+,?\d*\}|[-\w/.~^$()[\]|?*+])+$/;
/** The variables that mean the same in a redirect annotation. */
const REDIRECT_TARGET = /^(?:[!-#%-~]|\$(?:scheme|host|request_uri)\b)+$/;
/** The settings of an Ingress that also apply to a location of its server. */
const HOST_SETTING = /^(hsts|host-alias$|https-redirect|server-snippet$)/;

interface Answer extends Pick<IngressRoute, "match" | "path"> {
  readonly settings: Readonly<Record<string, Json>>;
}

function redirectTo(status: number, target: string, query = ""): Answer["settings"] | undefined {
  if (!REDIRECT_TARGET.test(target)) return undefined;
  const name = status === 301 || status === 308 ? "permanent-redirect" : "temporary-redirect";
  return { [name]: (target.startsWith("/") ? "$scheme://$host" : "") + target + query, [`${name}-code`]: status };
}

/** `return` runs before the access rules. */
function responseOf(block: readonly Directive[]): Answer["settings"] | undefined {
  const isDenial = ({ name, args }: Directive): boolean => name === "access" && args.join(" ") === "deny all";
  if (block.length === 0 || !block.every((each) => each.name === "return" || isDenial(each))) return undefined;
  const [code = "403", text = ""] = block.find(({ name }) => name === "return")?.args ?? [];
  if (/^30[12378]$/.test(code)) return redirectTo(Number(code), text);
  if (text.includes("$")) return undefined;
  const body = text !== "" && { "fixed-response-body": text, "fixed-response-content-type": "text/html" };
  return { "fixed-response": true, "fixed-response-code": Number(code), ...body };
}

/** NGINX finds an expression anywhere in the path. */
function patternOf(expression: string): Omit<Answer, "settings"> | undefined {
  const [, flags = "", body = ""] = /^(\(\?i\))?(.*)$/.exec(expression) ?? [];
  if (!PLAIN_PATTERN.test(body)) return undefined;
  const isSimple = !hasAlternatives(body);
  if (isSimple && body.startsWith("^")) return { match: "regex", path: flags + body };
  return { match: "regex", path: `${flags}.*${isSimple ? body : `(?:${body})`}` };
}

function matchOf([modifier, path = ""]: Directive["args"]): Omit<Answer, "settings"> | undefined {
  if (modifier === "~") return patternOf(path);
  if (!PLAIN_PATH.test(path)) return undefined;
  if (modifier === "=") return { match: "exact", path };
  return { match: path === "/" ? "prefix" : "string-prefix", path };
}

/** The path and the response of a simple `location` or `rewrite`. Undefined for any other directive. */
export function answerOf({ name, args, block }: Directive): Answer | undefined {
  const [pattern = "", target = "", flag = ""] = args;
  const isRedirect = name === "rewrite" && /^(redirect|permanent)$/.test(flag) && !/[?%]|\$request_uri/.test(target);
  if (name !== "location" && !isRedirect) return undefined;
  const match = isRedirect ? patternOf(pattern) : matchOf(args);
  const settings = isRedirect
    ? redirectTo(flag === "permanent" ? 301 : 302, target, "$is_args$args")
    : responseOf(block);
  return match && settings && { ...match, settings };
}

function routesOfServer(routes: readonly IngressRoute[], context: ConversionContext): IngressRoute[] {
  const owner = routes.find(({ settings }) => settings["server-snippet"] !== undefined) ?? routes[0]!;
  const hasExpressions = routes.some(({ match }) => match === "regex");
  const inherited = Object.entries(owner.settings).filter(([name]) => HOST_SETTING.test(name));
  const { server } = programsOf(owner, context);
  // In NGINX, the first rewrite wins, and then the first location.
  const ordered = [
    ...server.filter(({ name }) => name === "rewrite"),
    ...server.filter(({ name }) => name !== "rewrite"),
  ];
  return ordered.flatMap((directive, index): IngressRoute | [] => {
    const answer = answerOf(directive);
    const modifier = directive.name === "location" ? directive.args[0] : "~";
    // An Ingress's expressions win over a plain prefix, but not over one with ^~.
    if (answer === undefined || (hasExpressions && modifier === "")) return [];
    const asExpression = hasExpressions && modifier === "^~";
    const own = Object.entries(answer.settings).map(([name, value]) => [
      name,
      { key: KEY, value, isClusterDefault: false },
    ]);
    return {
      ...owner,
      rank: "",
      match: asExpression ? "regex" : answer.match,
      path: asExpression ? answer.path.replaceAll(".", "[.]") : answer.path,
      written: answer.path,
      claimsPrefix: false,
      length: ABOVE_ALL_PATHS - index,
      backend: null,
      steps: decodeChain(owner.steps)
        .filter(({ name }) => /^(nginx_server|https_redirect)$/.test(name))
        .map(({ text }) => `${text}!`)
        .join(""),
      settings: Object.fromEntries([...inherited, ...own]) as IngressRoute["settings"],
      authHeaders: null,
      canary: null,
      isLocation: true,
    };
  });
}

/** The paths that the server snippets of these routes answer themselves. */
export function locationsOf(routes: readonly IngressRoute[], context: ConversionContext): IngressRoute[] {
  const withSnippet = routes.filter(({ flags }) => flags.includes("nginx-snippet"));
  const servers = Map.groupBy(withSnippet, ({ ingress, host }) => `${ingress.split("/")[0]} ${host}`);
  return [...servers.values()].flatMap((same) => routesOfServer(same, context));
}
