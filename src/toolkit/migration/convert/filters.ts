/** Moves the settings for which Gateway API has a filter out of a route's settings. */
import type { Json } from "../../../engine/config/index.ts";
import type { Settings } from "./placement.ts";
import type { Step } from "./steps.ts";
import type { ConversionContext, Filter } from "./types.ts";

const MAX_HEADERS = 16;
const ADDITIONS = ["response-add-header", "response-add-header-on-success"];
const REDIRECT = /^(https?):\/\/([a-z][-a-z\d.]*)(?:\$request_uri|(\/[-.~\w/]*)\$is_args\$args)$/;

/** Removes a setting and returns its value, unless routes inherit it or `accepts` refuses it. */
export function take<T extends Json>(
  settings: Settings,
  name: string,
  accepts: (value: T) => boolean = () => true,
): T | undefined {
  const source = settings.get(name);
  if (source === undefined || source.isClusterDefault || !accepts(source.value as T)) return undefined;
  settings.delete(name);
  return source.value as T;
}

const isLiteral = (text: string): boolean => !text.includes("$");

const fits = (list: Json[]): boolean => list.length < MAX_HEADERS;
const toHeaders = (pairs: readonly string[][]): { name: string; value: string }[] => [
  // The last value of a header counts.
  ...new Map(pairs.map(([name = "", value = ""]) => [name.toLowerCase(), { name, value }])).values(),
];

function takeModifier(settings: Settings, side: "request" | "response", add: readonly string[][] = []): Filter[] {
  const pairs = take<string[][]>(settings, `${side}-set-header`, fits) ?? [];
  const remove = take<string[]>(
    settings,
    `${side}-remove-header`,
    (names) => fits(names) && !names.join().includes("*"),
  );
  const prefix = side === "request" ? take<string>(settings, "x-forwarded-prefix", isLiteral) : undefined;
  const set = toHeaders([...pairs, ...(prefix === undefined ? [] : [["X-Forwarded-Prefix", prefix]])]);
  const modifier = {
    ...(set.length > 0 && { set }),
    ...(add.length > 0 && { add: toHeaders(add) }),
    ...(remove && { remove: [...new Set(remove)] }),
  };
  const type = side === "request" ? "RequestHeaderModifier" : "ResponseHeaderModifier";
  return Object.keys(modifier).length === 0 ? [] : [{ type, [`${side}HeaderModifier`]: modifier }];
}

export const takeRequestHeaders = (settings: Settings): Filter[] => takeModifier(settings, "request");

/** A filter runs after the annotations, so it takes all changes of response headers or none. */
export function takeResponseHeaders(settings: Settings, alwaysSucceeds = false): Filter[] {
  const [always = [], onSuccess = []] = ADDITIONS.map((name) => settings.get(name)?.value as string[][] | undefined);
  const add = [...always, ...onSuccess];
  if ((onSuccess.length > 0 && !alwaysSucceeds) || !fits(add) || toHeaders(add).length < add.length) return [];
  if (ADDITIONS.some((name) => settings.get(name)?.isClusterDefault)) return [];
  for (const name of ADDITIONS) settings.delete(name);
  return takeModifier(settings, "response", add);
}

/** The filter keeps the query, so it takes only a redirect that does too. */
export function takeRedirect(settings: Settings): Filter[] {
  const name = settings.has("temporary-redirect") ? "temporary-redirect" : "permanent-redirect";
  const [, scheme, hostname, path] =
    REDIRECT.exec(take<string>(settings, name, (url) => REDIRECT.test(url)) ?? "") ?? [];
  if (scheme === undefined) return [];
  const statusCode = Number(take(settings, `${name}-code`) ?? (name === "temporary-redirect" ? 302 : 301));
  const to = { scheme, hostname: hostname!, ...(path && { path: { type: "ReplaceFullPath", replaceFullPath: path } }) };
  return [{ type: "RequestRedirect", requestRedirect: { ...to, statusCode } }];
}

/** A rule takes one URLRewrite, so the host joins that of the path. */
export function takeHostRewrite(settings: Settings, pathRewrite: Filter | undefined): Filter[] {
  const hostname = take<string>(settings, "set-host", (host) => /^[a-z\d]([-a-z\d.]*[a-z\d])?$/.test(host));
  if (hostname === undefined) return pathRewrite === undefined ? [] : [pathRewrite];
  return [{ type: "URLRewrite", urlRewrite: { hostname, ...(pathRewrite?.["urlRewrite"] as object) } }];
}

/** The CORS of ingress-nginx has a step of its own, which the filter cannot reproduce. */
export function takeCORS(settings: Settings, steps: readonly Step[]): Filter[] {
  const fields = steps.find(({ name }) => name === "cors")?.fields;
  // The filter takes no expression, and no origin with an IPv6 address.
  if (fields === undefined || fields["pattern"] !== "" || fields["origins"]!.includes("[")) return [];
  if (take(settings, "cors-enable") === undefined) return [];
  for (const name of settings.keys()) if (name.startsWith("cors-")) settings.delete(name);
  const lists = { allowOrigins: "origins", allowMethods: "methods", allowHeaders: "headers", exposeHeaders: "exposed" };
  const entries = Object.entries(lists).map(([name, field]) => [name, fields[field]!.match(/[^,\s]+/g)] as const);
  const cors = {
    ...Object.fromEntries(entries.flatMap(([name, items]) => (items === null ? [] : [[name, [...items]]]))),
    ...(fields["credentials"] === "true" && { allowCredentials: true }),
    maxAge: Math.max(1, Number(fields["max_age"])),
  };
  return [{ type: "CORS", cors }];
}

/** The headers of ingress-nginx's CORS by origin, which may be `*`. It leaves out origins with a wildcard. */
export function staticCORSHeaders(steps: readonly Step[], { routeSteps }: ConversionContext): Map<string, string[][]> {
  const fields = steps.find(({ name }) => name === "static_cors")?.fields;
  if (fields === undefined) return new Map();
  const all = fields["origins"]!.split(" ");
  const headers = routeSteps["cors"]!.corsHeaders!.split(" ").map((pair) => pair.split(":") as [string, string]);
  const credentials = fields["credentials"] === "true" ? "true" : "";
  const headersFor = (origin: string): string[][] => {
    const values: Step["fields"] = { ...fields, origins: origin, credentials };
    return headers.flatMap(([field, name]) => (values[field] ? [[`Access-Control-${name}`, values[field]]] : []));
  };
  const origins = all.includes("*") ? ["*"] : all.filter((origin) => /^[^*]+$/.test(origin));
  return new Map(origins.map((origin) => [origin, headersFor(origin)]));
}
