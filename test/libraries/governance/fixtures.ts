/** A cluster with every dialect and a shared Gateway, and the rules of docs/guides/governance.md. */
import { readFileSync } from "node:fs";
import { parse } from "yaml";
import { certificates, gateway, listener, route, rule, withGatewayClass } from "../gateway/objects.ts";
import { ingress, issue, secret } from "../harness/index.ts";
import { ingressRoute, rule as traefikRule } from "../traefik/objects.ts";

const guide = readFileSync("docs/guides/governance.md", "utf8");
const blocks = Array.from(guide.matchAll(/```yaml\n(.*?)```/gs), ([, text]) => parse(text));

/** The `extraContext` of the guide's example that has this rule. */
export const example = (name) =>
  blocks
    .map((block) => block.controller?.config.templatingSettings.extraContext)
    .find((settings) => settings?.governance.rules[name]);

const open = { allowedRoutes: { namespaces: { from: "All" } } };
export const edge = gateway("platform/edge", [
  listener("http", "HTTP", 80, open),
  listener("https", "HTTPS", 443, { ...open, tls: certificates("edge") }),
]);
const certificate = secret("platform/edge", await issue(["edge.test"]));

export const cluster = (extraContext) =>
  withGatewayClass({
    libraries: ["governance", "nginx-ingress", "haproxytech", "haproxy-ingress", "traefik", "spoa-hub"],
    extraContext: {
      annotations: { allowSnippets: true },
      nginxIngress: { allowAliasExpressions: true },
      ...extraContext,
    },
  }).put(edge, certificate);

export const hostOf = (id) => `${id.split("/").reverse().join(".")}.example.com`;
export const annotated = (object, annotations) => ({ ...object, metadata: { ...object.metadata, annotations } });
export const onEdge = (sectionName) => ({ parentRefs: [{ namespace: "platform", name: "edge", sectionName }] });

/** These routes have TLS, and the host NAME.NAMESPACE.example.com. */
export const anIngress = (id, annotations = {}, spec = {}) =>
  ingress(id, { [`${hostOf(id)}/`]: "web" }, { tls: [{ secretName: "tls" }], ...spec }, annotations);
export const anHTTPRoute = (id, more = {}, spec = {}) =>
  route(id, [rule("/", "web", more)], { ...onEdge("https"), hostnames: [hostOf(id)], ...spec });
export const anIngressRoute = (id, more = {}, spec = { tls: {} }) =>
  ingressRoute(id, [traefikRule(`Host(\`${hostOf(id)}\`)`, "web", more)], spec);

function nameRules(message) {
  const names = Array.from(message.matchAll(/(?:Rule|break the rule) ([-\w]+)/g), ([, name]) => name);
  return names.length > 0 ? [...new Set(names)].join(" ") : message;
}

/** "admitted", the names of the rules that deny the object, or else the whole message. */
export async function verdict(live, object) {
  const [{ result, message }] = await live.review(object);
  return result === "allowed" ? "admitted" : nameRules(message);
}

const ALIASES = { Ingress: "ingresses", HTTPRoute: "httpRoutes", IngressRoute: "traefikIngressRoutes" };

/** The same for many new routes with distinct names. One admission render for all is much faster than a review of each. */
export async function verdicts(live, routes) {
  const { service, observe } = live.put(routes).renderer();
  const subjects = routes.map(({ kind, metadata }) => ({
    alias: ALIASES[kind],
    id: `${metadata.namespace}/${metadata.name}`,
  }));
  const context = { ...observe(), renderMode: "admission", subjects };
  const { isolated, problems } = await service.render(context, new AbortController().signal);
  live.remove(routes);
  if (problems.length > 0) throw new Error(problems[0].text);
  return subjects.map(({ alias, id }) => {
    const faults = isolated.filter((fault) => fault.source === alias && fault.id === id);
    return faults.length > 0 ? nameRules(faults.map(({ problem }) => problem.text).join("\n")) : "admitted";
  });
}
