/** Which hosts a name covers. A name is a host, a wildcard such as `*.example.com`, or "" for any host. */

/** A wildcard covers one label in an Ingress, an IngressRoute and a certificate, and any number in Gateway API. */
export type WildcardDepth = "one label" | "any depth";

/** `*.example.com` for `shop.example.com`. */
export const wildcardOf = (host: string): string => host.replace(/^[^.]+/, "*");

/** The names that cover a host, the most specific first. Those of a wildcard cover all of its hosts. */
export function listCoveringNames(host: string, depth: WildcardDepth): string[] {
  const wildcards = Array.from(host.matchAll(/(?<=.)\./g), ({ index }) => `*${host.slice(index)}`);
  return [...new Set([host, ...(depth === "one label" ? wildcards.slice(0, 1) : wildcards), ""])];
}

export function coversHost(name: string, host: string, depth: WildcardDepth): boolean {
  if (name === "" || name === host) return true;
  if (!name.startsWith("*.") || !host.endsWith(name.slice(1))) return false;
  return depth === "any depth" || name === wildcardOf(host);
}

/** The maps call a name a scope, and write a wildcard as `.example.com`. */
export const hostOfScope = (scope: string): string => scope.replace(/^\./, "*.");

export const scopeOfHost = (name: string): string => name.replace(/^\*/, "");
