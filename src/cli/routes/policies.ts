/**
 * Names a route's steps (its actions, such as checking a password) for operators. Their settings are never shown,
 * because they can hold credentials.
 */
import type { Step } from "../explain/route-data.ts";

/** A step without a label is shown by its name. An empty label hides an internal step. */
const LABELS: readonly (readonly [RegExp, string])[] = [
  [/^(backend|service|groups|authorize|require_endpoints|count_body|nginx_(access|allow|proxy))$/, ""],
  [/^(header|(set|add|remove)_(request|response)_header)$/, "headers"],
  [/^(set_path|replace_prefix|rewrite)$/, "rewrite"],
  [/^(redirect|redirect_url|root_redirect)$/, "redirect"],
  [/^(external|strict)_auth$/, "external auth"],
  [/^split/, "traffic split"],
  [/^nginx_/, "nginx rules"],
  [/^(static_)?cors$/, "CORS"],
  [/^(allow|deny)$/, "$1 list"],
  [/^api_key$/, "API key"],
  [/^jwt$/, "JWT"],
  [/^https_redirect$/, "HTTPS redirect"],
  [/^passthrough$/, "TLS passthrough"],
  [/^respond$/, "fixed response"],
  [/^body_size$/, "body size limit"],
];

const FLAG_LABELS = new Map([
  ["https-redirect", "HTTPS redirect"],
  ["hsts", "HSTS"],
  ["waf", "WAF"],
]);

export function labelStep(name: string): string {
  const [pattern, label] = LABELS.find(([each]) => each.test(name)) ?? [];
  return pattern === undefined ? name.replaceAll("_", " ") : name.match(pattern)![0].replace(pattern, label!);
}

/** Lists the labels of a route's policies. `flags` is the flags field of the encoded route. */
export function listPolicies(flags: string, steps: readonly Step[]): string[] {
  const labels = [
    ...flags.split(",").map((flag) => FLAG_LABELS.get(flag.split("=", 1)[0]!) ?? ""),
    ...steps.map(({ name }) => labelStep(name)),
  ];
  return [...new Set(labels)].filter((label) => label !== "");
}

/** Such as `header x-canary` or `method POST`. */
export function describeCondition({ name, fields }: Step): string {
  const subject = name === "if_unclaimed_host" ? "host" : name.replace(/^if_/, "");
  return `${subject} ${fields["name"] ?? fields["pattern"] ?? fields["value"] ?? ""}`;
}
