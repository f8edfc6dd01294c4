/** Converts what depends on a route's path or on a snippet. Only the route's finished steps have it. */
import { decodeChain, parseStepFields } from "../../common/route-format.ts";
import type { Json } from "../../config/index.ts";
import { hasAlternatives } from "./matches.ts";
import type { Settings } from "./placement.ts";
import { type ConversionContext, type Filter, type IngressRoute, Unconvertible } from "./types.ts";

export interface Step {
  readonly name: string;
  readonly fields: Readonly<Record<string, string>>;
  /** The values of a last field that takes the rest. */
  readonly rest: readonly string[];
}

export function decodeSteps({ steps }: IngressRoute, { routeSteps }: ConversionContext): Step[] {
  return decodeChain(steps).map(({ name, values }) => {
    const declared = parseStepFields(routeSteps[name]?.fields).filter(({ type }) => type !== "rest");
    const fields = Object.fromEntries(declared.map((field, index) => [field.name, values[index] ?? ""]));
    return { name, fields, rest: values.slice(declared.length) };
  });
}

/** Adds items to a list setting. `key` is the annotation that they come from. */
export function append(settings: Settings, name: string, key: string, ...items: Json[]): void {
  const before = (settings.get(name)?.value ?? []) as readonly Json[];
  settings.set(name, { key, value: [...before, ...items], isClusterDefault: false });
}

const urlRewrite = (type: string, field: string, path: string): Filter => ({
  type: "URLRewrite",
  urlRewrite: { path: { type, [field]: path } },
});

/** Removes the group with which the libraries anchor a pattern, unless alternatives need it. */
function withoutOuterGroup(pattern: string): string {
  const [, flags = "", body] = /^\^\(\?:(\(\?i\))?(.*)\)$/.exec(pattern) ?? [];
  return body === undefined || hasAlternatives(body) ? pattern : `${flags}^${body}`;
}

/** Replaces `rewrite-target` and `prefix-rewrite`, whose meaning depends on the path, with a filter or `path-rewrite`. */
export function convertRewrite(settings: Settings, steps: readonly Step[], isPathPrefix: boolean): Filter | undefined {
  const source = settings.get("rewrite-target") ?? settings.get("prefix-rewrite");
  if (source === undefined) return undefined;
  const target = source.value as string;
  for (const name of ["rewrite-target", "prefix-rewrite"]) settings.delete(name);
  if (!target.startsWith("/")) {
    if (/\$\{?\d/.test(target))
      throw new Unconvertible(
        `${source.key}: a route cannot redirect with the groups of its path. Convert it by hand.`,
      );
    const location = steps.findLast(({ name }) => name === "redirect_url")!.fields["location"]!;
    settings.set("temporary-redirect", { ...source, value: location });
    return undefined;
  }
  const rewrites = steps.filter(({ name }) => name === "rewrite" || name === "replace_prefix");
  const [step] = rewrites.slice((settings.get("path-rewrite")?.value as readonly Json[] | undefined)?.length ?? 0);
  if (step === undefined) return undefined;
  const { pattern = "", target: replacement = target, keep_rest: keepsRest } = step.fields;
  if (step.name === "replace_prefix" || keepsRest === "true") {
    if (isPathPrefix) return urlRewrite("ReplacePrefixMatch", "replacePrefixMatch", target);
    throw new Unconvertible(`${source.key}: a route can replace only a path prefix. Use pathType: Prefix.`);
  }
  if (rewrites.length === 1 && /^[-./\w]+$/.test(replacement))
    return urlRewrite("ReplaceFullPath", "replaceFullPath", replacement);
  append(settings, "path-rewrite", source.key, [withoutOuterGroup(pattern), replacement]);
  return undefined;
}

/** The header instructions of a compiled NGINX snippet, by the side of the exchange that they change. */
const HEADER_INSTRUCTIONS: Readonly<Record<string, "request" | "response">> = {
  proxy_set_header: "request",
  more_input_headers: "request",
  more_headers: "response",
  add_header: "response",
  proxy_hide_header: "response",
};

/** Replaces snippets that only set or remove headers with the settings for that. */
export function convertSnippets(settings: Settings, steps: readonly Step[], { nginxIngress }: ConversionContext): void {
  for (const [step, name, global] of [
    ["nginx_server", "server-snippet", "serverSnippet"],
    ["nginx_location", "configuration-snippet", "locationSnippet"],
  ] as const) {
    const key = `nginx.ingress.kubernetes.io/${name}`;
    const words = [...(steps.find((each) => each.name === step)?.rest ?? [])];
    // The step has the instructions of both the annotation and the release's snippet.
    const [hasOwn, hasGlobal] = [settings.delete(name), Boolean(nginxIngress?.[global])];
    const source = [(hasOwn || !hasGlobal) && key, hasGlobal && `extraContext.nginxIngress.${global}`]
      .filter(Boolean)
      .join(" or ");
    const fix = hasGlobal
      ? "Routes do not run the release's snippet, so replace it with a template snippet first"
      : "Replace the others first";
    while (words.length > 0) {
      const [instruction = "", count] = words.splice(0, 2);
      const [header = "", value = "", option = ""] = words.splice(0, Number(count));
      const side = HEADER_INSTRUCTIONS[instruction];
      // With auth-url, the library adds this instruction to stop the server's add_header from being inherited.
      if (instruction === "add_header" && value === "") continue;
      if (side === undefined || /[$*]/.test(header) || value.includes("$") || /^\d/.test(option))
        throw new Unconvertible(
          `${source}: only directives that set or remove literal headers can be converted. ${fix}.`,
        );
      if (value === "") append(settings, `${side}-remove-header`, key, header);
      else append(settings, `${side}-set-header`, key, [header, value]);
    }
  }
}
