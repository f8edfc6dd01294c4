/** Declares the same routes as an Ingress and as an HTTPRoute, and runs each test against both. */
import { native } from "../annotations/fixtures.ts";
import { gateway, listener, podPort, route, rule, withGatewayClass } from "../gateway/objects.ts";
import { ingress, issue, secret } from "../harness/index.ts";

export const APIS = ["Ingress", "HTTPRoute"];

const everyNamespace = { allowedRoutes: { namespaces: { from: "All" } } };
export const defaultCertificate = secret("default-certificate", await issue(["default"]));

export const annotated = (object, annotations) => ({ ...object, metadata: { ...object.metadata, annotations } });

export const edge = (annotations = {}) =>
  annotated(gateway("edge", [listener("http", "HTTP", 80, everyNamespace)]), native(annotations));

export const withEdge = (options = {}) => withGatewayClass(options).put(edge(), defaultCertificate);

export const httpRoute = (id, host, rules, annotations = {}) =>
  annotated(
    route(id, rules, { hostnames: [host], parentRefs: [{ name: "edge", namespace: "default" }] }),
    native(annotations),
  );

/** `target` is `host/path`, with a leading `=` for an exact path. Annotation names get the prefix haproxy-haptic.org/. */
export function site(id, annotations = {}, target = `${id.split("/").at(-1)}.test/`, backend = "web") {
  const [, exact, host, value] = /^(=?)([^/]*)(.*)/.exec(target);
  const path = { type: exact ? "Exact" : "PathPrefix", value };
  return [
    ingress(id, { [target]: backend }, {}, native(annotations)),
    httpRoute(id, host, [rule({ path }, backend)], annotations),
  ];
}

/** Sends a request for `NAME/path` to the host NAME.test. */
export const clientOf =
  ({ proxy, rendered }, api) =>
  (target, options = {}) => {
    const [, name, path] = /^([^/]+)(.*)/s.exec(target);
    const port = api === "Ingress" ? 8080 : podPort(rendered);
    return proxy.request({ host: `${name}.test`, path: path || "/", port, ...options });
  };

export const onBothApis = (test) => (name, run) => {
  for (const api of APIS) test(`${name} (${api})`, (context) => run(clientOf(context, api), { ...context, api }));
};

/** The outcome of each target, or with `read` another part of its response. */
export async function outcomes(get, targets, options = {}, read = (response) => response.outcome) {
  const results = {};
  for (const target of Object.keys(targets)) results[target] = read(await get(target, options));
  return results;
}

/** Of "correct horse battery", with bcrypt cost 4. */
export const BCRYPT = "$2y$04$abcdefghijklmnopqrstuuqREtd3VJD2QVZbuFskFSLk6eRIrQoOS";

export const basic = (user, password = "correct horse battery") => ({
  headers: { authorization: `Basic ${btoa(`${user}:${password}`)}` },
});
