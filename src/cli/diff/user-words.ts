/** Replaces the libraries' inner names in a route's change with the words that users know. JSON keeps the former. */
import type { RouteChange } from "../../toolkit/comparison/index.ts";

const SETTINGS: readonly (readonly [RegExp, string])[] = [
  [/^nginx (rules|access|allow|proxy)\b/, "NGINX snippet"],
  [/^flag nginx$/, "use of ingress-nginx's defaults"],
  [/^flag nginx-underscores$/, "support for underscores in header names"],
  [/^flag port-(\d+)$/, "entry point on port $1"],
  [/^flag private$/, "exclusion from the usual ports"],
  [/^flag silent$/, "exclusion from the access log"],
  [/^count body\b/, "body size limit"],
  [/^client header\b/, "header for the client's address"],
  [/^forwarded for\b/, "X-Forwarded-For mode"],
  [/^path as sent\b/, "auth-path-as-sent setting"],
  [/^require endpoints\b/, "check for ready pods"],
  [/^require (headers|content type)\b/, "check of the request's $1"],
  [/^allowed methods\b/, "list of allowed methods"],
  [/^error pages\b/, "error page"],
  [/\bguards$/, "access checks"],
  [/^(set|add|remove) (request|response) header\b/, "rule to $1 the $2 header"],
];

const FIELDS: ReadonlyMap<string, string> = new Map([
  ["max_body", "size limit of the forwarded body"],
  ["signin", "login URL"],
  ["trusts_headers", "trust in forwarded headers"],
]);

/** The Gateway library's value for a timeout that is off. */
const withoutLimit = (value: string): string => value.replaceAll(/\b2000000000( ?ms)?\b/g, "unlimited");

/** The comparison records a connection that reaches a pod as status 200. */
const describeConnection = (status: string | undefined): string => (status === "200" ? "connected" : "not connected");

export function inUsersWords<T extends RouteChange>(change: T): T {
  const settings = change.settings.map((each) => ({
    ...each,
    setting: SETTINGS.reduce((name, [pattern, words]) => name.replace(pattern, words), each.setting),
    // A snippet's fields hold its compiled form.
    fields: (/^nginx_(server|location|access)$/.test(each.kind) ? [] : each.fields).map(({ name, before, after }) => ({
      name: FIELDS.get(name) ?? name.replaceAll("_", " "),
      before: withoutLimit(before),
      after: withoutLimit(after),
    })),
  }));
  const requests = change.requests.map((each) =>
    each.field === "status" && each.request.startsWith("connection to ")
      ? { ...each, before: describeConnection(each.before), after: describeConnection(each.after) }
      : { ...each, field: each.field.replace(/\bguards$/, "access checks") },
  );
  return { ...change, settings, requests };
}
