/** Writes the paths of a host as Gateway API matches that select the same routes. */
import { type IngressRoute, Unconvertible } from "./types.ts";

export type PathMatch = Readonly<{ type: "Exact" | "PathPrefix" | "RegularExpression"; value: string }>;

/** What the API server accepts for Exact and PathPrefix. */
const PLAIN_PATH = /^(?!.*(\/\/|\/\.\.?(\/|$)|%2f))(?:[-\w/.~!$&'()*+,;=:@]|%[\da-f]{2})+$/i;

const escape = (text: string): string => text.replaceAll(/[\\^$.*+?()[\]{}|]/g, String.raw`\$&`);
const withoutSlash = (path: string): string => path.replace(/\/$/, "");

const isPattern = ({ match, path }: IngressRoute): boolean =>
  match === "regex" || (match === "string-prefix" && path !== "/");

/** Whether the pattern has a `|` outside all groups. */
export function hasAlternatives(pattern: string): boolean {
  let outside = pattern.replaceAll(/\\.|\[[^\]]*\]/g, "");
  while (/\([^()]*\)/.test(outside)) outside = outside.replaceAll(/\([^()]*\)/g, "");
  return outside.includes("|");
}

/** An Ingress matches an expression from the start of the path, and a route matches the whole path. */
function wholePattern(pattern: string): string {
  const [, flags = "", body = ""] = /^(\(\?i\))?\^?(.*)$/.exec(pattern)!;
  if (hasAlternatives(body)) return `${flags}(?:${body}).*`;
  if (body.endsWith("(?:/|$)")) return `${flags}${body.slice(0, -7)}(/.*)?`;
  return /(?<!\\)(\$|\.\*|\(\.\*\))$/.test(body) ? flags + body : `${flags}${body}.*`;
}

/** The text that every matching path starts with, in lower case. */
function literalStart(route: IngressRoute): string {
  if (route.match !== "regex") return withoutSlash(route.path).toLowerCase();
  const start = /^(?:\(\?i\))?\^?((?:[-\w/~@:=,]|\\\W)*)(?![?*{])/.exec(route.path)?.[1] ?? "";
  return hasAlternatives(route.path) ? "" : start.replaceAll("\\", "").toLowerCase();
}

function mayOverlap(a: IngressRoute, b: IngressRoute): boolean {
  const first = literalStart(a);
  const second = literalStart(b);
  return first.startsWith(second) || second.startsWith(first);
}

/** The higher one wins a request. A prefix wins a tie with an expression. */
function priorityOf({ match, path, length }: IngressRoute): number {
  if (match === "regex") return length || Number.MAX_SAFE_INTEGER;
  return match === "default" ? 0 : withoutSlash(path).length + 0.5 + (match === "prefix" ? 1 : 0);
}

/** Throws Unconvertible. */
export function checkPath({ match, path }: IngressRoute): void {
  if (match === "regex" && /\(\?[=!]/.test(path)) {
    throw new Unconvertible(
      `The path ${JSON.stringify(path)} looks ahead, which a route cannot. Split it into several.`,
    );
  }
}

/**
 * A route's expressions win over all prefixes, the longest first. So a prefix that must win over an expression becomes
 * one too, and an expression gets parentheses until it is longer than those that it must win over.
 */
export function matchesOf(routes: readonly IngressRoute[]): Map<IngressRoute, PathMatch> {
  const matches = new Map<IngressRoute, PathMatch>();
  const expressions: IngressRoute[] = [];
  for (const route of routes.toSorted((a, b) => priorityOf(a) - priorityOf(b))) {
    const { match, path } = route;
    const losers = match === "exact" ? [] : expressions.filter((other) => mayOverlap(route, other));
    if (!isPattern(route) && losers.length === 0 && PLAIN_PATH.test(path)) {
      const value = match === "exact" ? path : withoutSlash(path) || "/";
      matches.set(route, { type: match === "exact" ? "Exact" : "PathPrefix", value });
      continue;
    }
    const literals = { exact: escape(path), "string-prefix": `${escape(path)}.*`, regex: wholePattern(path) };
    let value = match === "prefix" || match === "default" ? `${escape(withoutSlash(path))}(/.*)?` : literals[match];
    // A literal path that ignores case also keeps its claim on the prefix, which includes the path without its slash.
    // That claim is case-sensitive.
    if (route.claimsPrefix && path.endsWith("/")) value = `(?:${withoutSlash(path.replace("(?i)", ""))}|${path}.*)`;
    while (losers.some((other) => matches.get(other)!.value.length >= value.length)) value = `(?:${value})`;
    matches.set(route, { type: "RegularExpression", value });
    expressions.push(route);
  }
  return matches;
}

/** The one of a host's routes that serves a path. Undefined also if JavaScript cannot evaluate an expression. */
export function findRoute(routes: readonly IngressRoute[], path: string): IngressRoute | undefined {
  const serves = ({ match, path: own }: IngressRoute): boolean => {
    if (match === "regex") {
      return new RegExp(`^(?:${own.replace("(?i)", "")})`, own.includes("(?i)") ? "i" : "").test(path);
    }
    if (match === "exact") return path === own;
    return match === "string-prefix" ? path.startsWith(own) : `${path}/`.startsWith(`${withoutSlash(own)}/`);
  };
  try {
    const found = routes.filter(serves).sort((a, b) => priorityOf(b) - priorityOf(a));
    return found.find(({ match }) => match === "exact") ?? found[0];
  } catch {
    return undefined;
  }
}
