/** URL parsing by RFC 3986. The WHATWG parser is not used: it drops default ports and normalizes hosts and paths. */
import { isIPv6 } from "node:net";
import { bytesOfText, textOfBytes } from "../../runtime/bytes.ts";
import { TemplateFault } from "../../runtime/faults.ts";
import type { Runtime } from "../../runtime/runtime.ts";
import { define, type TemplateFunction } from "../define.ts";

const URL_PARTS = /^(?:([a-z][a-z\d+.-]*):)?(?:\/\/([^/?#]*))?([^?#]*)(?:\?([^#]*))?(?:#(.*))?$/is;
const HOST_PORT = /^(?:\[([^\]]+)\]|([\w.~!$&'()*+,;=\P{ASCII}-]*))(?::(\d*))?$/u;

/** Messages never quote the URL, which may contain a password. */
function reject(reason: string): never {
  throw new TemplateFault(`parse_url: ${reason}`);
}

function decode(text: string): string {
  if (/%(?![\da-f]{2})/i.test(text)) reject("invalid percent escape");
  return text.replace(/(?:%..)+/g, (run) => textOfBytes(Buffer.from(run.replaceAll("%", ""), "hex")));
}

const encodePath = (path: string): string =>
  path.replace(/[^\w.~!$&'()*+,;=:@/%[\]-]+/g, (run) =>
    bytesOfText(run).toString("hex").toUpperCase().replace(/../g, "%$&"),
  );

function parseUrl(runtime: Runtime, text: string): Record<string, unknown> {
  runtime.charge(32 + text.length);
  if (/\p{Cc}/u.test(text)) reject("invalid control character");
  const [, scheme = "", authority = "", rest = "", query, fragment = ""] = URL_PARTS.exec(text)!;
  if (scheme === "" && /^[^/]*:/.test(rest)) reject("missing or invalid scheme");
  const host = authority.slice(authority.lastIndexOf("@") + 1);
  const [, ipv6, name, port = ""] = HOST_PORT.exec(host) ?? reject("invalid host or port");
  if ((ipv6 !== undefined && !isIPv6(ipv6)) || /[ \\]/.test(authority)) reject("invalid host or user info");
  const opaque = scheme !== "" && !rest.startsWith("/");
  const path = opaque ? "" : rest;
  return {
    scheme: scheme.toLowerCase(),
    host,
    hostname: ipv6 ?? name,
    port,
    path: decode(path),
    escapedPath: encodePath(path),
    rawQuery: query ?? "",
    forceQuery: query === "",
    fragment: decode(fragment),
    opaque: opaque ? rest : "",
    hasUserInfo: authority.includes("@"),
  };
}

export const urlFunctions: readonly TemplateFunction[] = [
  define({
    name: "parse_url",
    signature: "func(url string) (map[string]any, error)",
    doc: "Splits an absolute or relative URL into scheme, host (with port), hostname, port, path (decoded), escapedPath, rawQuery, forceQuery, fragment, opaque and hasUserInfo. Missing parts are empty. Credentials are never returned.",
    examples: [
      [
        '{% u, _ := parse_url("https://a.example:8443/a%20b?x=1") %}{{ u.hostname }} {{ u.port }} {{ u.path }} {{ u.rawQuery }}',
        "a.example 8443 /a b x=1",
      ],
      ['{% _, err := parse_url("http://a:b/") %}{{ err }}', "parse_url: invalid host or port"],
    ],
    run: parseUrl,
  }),
];
