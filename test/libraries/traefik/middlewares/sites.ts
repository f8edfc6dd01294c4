import { ingress } from "../../harness/index.ts";
import { route, rule } from "../../gateway/objects.ts";
import { middleware, traefikAnnotations } from "../objects.ts";

/** An Ingress for NAME.test with this text as its annotation router.middlewares. */
export const using = (name, references, target = `${name}.test/`, backend = "web") =>
  ingress(name, { [target]: backend }, {}, traefikAnnotations({ "router.middlewares": references }));

/** For each name, an Ingress for NAME.test and the Middlewares NAME-0, NAME-1 and so on with these specs. */
export const sites = (table) =>
  Object.entries(table).flatMap(([name, specs]) => {
    const middlewares = [specs].flat().map((spec, index) => middleware(`${name}-${index}`, spec));
    const references = middlewares.map(({ metadata }) => `default-${metadata.name}@kubernetescrd`);
    return [...middlewares, using(name, references.join(", "))];
  });

/** An HTTPRoute for NAME.gateway.test whose rule names these Middlewares. */
export function routeUsing(name, ...names) {
  const filters = names.map((each) => ({
    type: "ExtensionRef",
    extensionRef: { group: "traefik.io", kind: "Middleware", name: each },
  }));
  // Traefik expects the defaults that an API server adds.
  const parentRefs = [{ group: "gateway.networking.k8s.io", kind: "Gateway", name: "edge" }];
  const rules = [rule({ path: { type: "PathPrefix", value: "/" } }, "web", { filters })];
  return route(name, rules, { parentRefs, hostnames: [`${name}.gateway.test`] });
}

/** Each variant of a request for the host of each name, or of each key of a table. */
export const requestsFor = (names, variants) =>
  (Array.isArray(names) ? names : Object.keys(names)).flatMap((name) =>
    variants.map((variant) => ({ host: `${name}.test`, ...variant })),
  );

export const headersLike = (pattern, headers = {}) =>
  Object.fromEntries(Object.entries(headers).filter(([name]) => pattern.test(name)));
