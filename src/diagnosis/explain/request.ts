/** Turns the arguments of `haptic explain` into a request. */
import { isIP } from "node:net";
import { validateHeaderName, validateHeaderValue } from "../../common/node-http.ts";
import { UsageError } from "../../common/errors.ts";
import type { Probe } from "./connection.ts";

export function parseHeader(flag: string, text: string): readonly [name: string, value: string] {
  const [, name = "", value = ""] = /^([^:]*):\s*(.*)$/s.exec(text) ?? [];
  // Node sends each character of a header as one byte, and clients such as curl send UTF-8.
  const bytes = Buffer.from(value).toString("latin1");
  try {
    validateHeaderName(name);
    validateHeaderValue(name, bytes);
  } catch {
    // Do not echo the header, which may contain a credential.
    throw new UsageError(`${flag} requires "NAME: VALUE" without control characters`);
  }
  return [name.toLowerCase(), bytes];
}

export function parseMethod(flag: string, text: string): string {
  if (/^[A-Za-z-]+$/.test(text)) return text.toUpperCase();
  throw new UsageError(`${flag}: ${JSON.stringify(text)} is not an HTTP method`);
}

export function parseClient(flag: string, text: string): string {
  if (isIP(text) !== 0 && !text.includes("%")) return text;
  throw new UsageError(`${flag}: ${JSON.stringify(text)} is not an IP address`);
}

interface Options {
  readonly request: string;
  readonly header: readonly (readonly [string, string])[];
  readonly client: string;
}

export function parseRequest(text: string, { request, header, client }: Options): Probe & { readonly port: number } {
  const absolute = text.includes("://") ? text : `http://${text}`;
  const url = URL.parse(absolute);
  // The URL parser would resolve dot segments, which HAProxy must see.
  const rest = /^https?:\/\/[^/?#]+([^#]*)/i.exec(absolute)?.[1];
  const hasBrokenScheme = /^https?(:\/|\/\/)(?!\/)/i.test(text);
  if (url === null || rest === undefined || hasBrokenScheme) {
    throw new UsageError("the URL is invalid", "Use a URL such as https://shop.example.com/cart.");
  }
  if (url.username !== "" || url.password !== "") {
    throw new UsageError("the URL must not contain credentials", "Send them with -H 'Authorization: …'.");
  }
  const given = [...Map.groupBy(header, ([name]) => name)].map(([name, pairs]): [string, string | string[]] => [
    name,
    pairs.length === 1 || name === "host" ? pairs[0]![1] : pairs.map(([, value]) => value),
  ]);
  const tls = url.protocol === "https:";
  return {
    tls,
    hostname: url.hostname,
    port: Number(url.port || (tls ? 443 : 80)),
    method: request,
    target: (rest.startsWith("/") ? rest : `/${rest}`).replaceAll(/[^!-~]+/g, encodeURIComponent),
    headers: { host: url.host, ...Object.fromEntries(given) },
    client,
  };
}
