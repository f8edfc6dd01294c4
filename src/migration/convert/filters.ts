/** Moves the settings for which Gateway API has a filter out of a route's settings. */
import type { Json } from "../../config/index.ts";
import type { Settings } from "./placement.ts";
import type { Step } from "./steps.ts";
import type { Filter } from "./types.ts";

const MAX_HEADERS = 16;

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

export function takeHeaderFilters(settings: Settings): Filter[] {
  return (["request", "response"] as const).flatMap((side) => {
    const fits = (list: Json[]): boolean => list.length < MAX_HEADERS;
    const pairs = take<string[][]>(settings, `${side}-set-header`, fits) ?? [];
    const remove = take<string[]>(
      settings,
      `${side}-remove-header`,
      (names) => fits(names) && !names.join().includes("*"),
    );
    const prefix = side === "request" ? take<string>(settings, "x-forwarded-prefix", isLiteral) : undefined;
    // The last value of a header counts.
    const all = [...pairs, ...(prefix === undefined ? [] : [["X-Forwarded-Prefix", prefix]])];
    const set = [...new Map(all.map(([name = "", value = ""]) => [name.toLowerCase(), { name, value }])).values()];
    if (set.length === 0 && remove === undefined) return [];
    const type = side === "request" ? "RequestHeaderModifier" : "ResponseHeaderModifier";
    return { type, [`${side}HeaderModifier`]: { ...(set.length > 0 && { set }), ...(remove && { remove }) } };
  });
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
  if (fields === undefined || fields["pattern"] !== "" || take(settings, "cors-enable") === undefined) return [];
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
