/**
 * Chooses the proxy for the API server by the rules of Go's `http.ProxyFromEnvironment`, which kubectl and client-go
 * follow.
 */
import { isIP } from "node:net";
import { KubeConfigError } from "../../../common/errors.ts";
import { parseNetwork } from "../../../common/networks.ts";
import type { KubeConnection } from "./connection.ts";

/** Undefined = connect directly. The URL may hold a password: log only its `host`. */
export function selectProxy(
  { server, proxyUrl }: Pick<KubeConnection, "server" | "proxyUrl">,
  env: NodeJS.ProcessEnv,
): URL | undefined {
  if (proxyUrl !== undefined) return parseProxy(proxyUrl, "proxy-url in the kubeconfig");
  const read = (name: string): string => env[name] || env[name.toLowerCase()] || "";
  const url = new URL(server);
  const [variable, defaultPort] = url.protocol === "https:" ? ["HTTPS_PROXY", "443"] : ["HTTP_PROXY", "80"];
  const host = withoutBrackets(url.hostname);
  if (read(variable) === "" || host === "localhost") return undefined;
  const exclusions = ["127.0.0.0/8", "::1", ...read("NO_PROXY").toLowerCase().split(",")];
  if (exclusions.some((entry) => excludes(entry.trim(), host, url.port || defaultPort))) return undefined;
  return parseProxy(read(variable), variable);
}

const withoutBrackets = (host: string): string => host.replace(/^\[(.*)\]$/, "$1");

function parseProxy(text: string, source: string): URL {
  const url = URL.parse(text.includes("://") ? text : `http://${text}`);
  if (url === null) {
    throw new KubeConfigError(`${source} is not a valid proxy address`, { hint: "use http://HOST:PORT" });
  }
  return url;
}

function excludes(entry: string, host: string, port: string): boolean {
  if (entry === "*") return true;
  if (entry.includes("/")) return isInRange(host, entry);
  const [, name = entry, entryPort = port] = /^(\[.*\]|[^:]*):(\d+)$/.exec(entry) ?? [];
  if (name === "" || entryPort !== port) return false;
  if (isIP(host) !== 0) return isInRange(host, withoutBrackets(name));
  // `.example.com` and `*.example.com` match subdomains only; `example.com` also matches itself.
  const domain = name.replace(/^\*\./, ".");
  return domain.startsWith(".") ? host.endsWith(domain) : host === domain || host.endsWith(`.${domain}`);
}

/** As in Go, an IPv6 range contains no IPv4 address. */
function isInRange(address: string, range: string): boolean {
  return address.includes(":") === range.includes(":") && (parseNetwork(range)?.(address) ?? false);
}
