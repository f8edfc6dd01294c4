/** Objects for the shared address. The Gateway is `infra/shared`. */
import { issue, secret } from "../harness/index.ts";
import { gateway, listener, resource, route, withGatewayClass } from "./objects.ts";

const HAND_OVER = "gateway.haproxy-haptic.org/hand-over";
export const everyNamespace = { allowedRoutes: { namespaces: { from: "All" } } };
export const sharedParent = { name: "shared", namespace: "infra" };
const defaultCertificate = secret("default-certificate", await issue(["default"]));

export const sharedGateway = (id = "infra/shared", listeners: object[] = [], spec = {}) =>
  gateway(id, [listener("http", "HTTP", 80, everyNamespace), ...listeners], {
    gatewayClassName: "haptic-shared",
    allowedListeners: { namespaces: { from: "All" } },
    ...spec,
  });

export const sharedRoute = (id: string, host: string, rules: object[], parentRefs: object[] = [sharedParent]) =>
  route(id, rules, { parentRefs, ...(host && { hostnames: [host] }) });

/** One HTTPS listener, whose Secret has the ListenerSet's name. */
export function httpsListenerSet(id: string, hostname: string, parentRef = sharedParent, port = 443) {
  const tls = { certificateRefs: [{ name: id.split("/").at(-1) }] };
  return resource("ListenerSet", id, { parentRef, listeners: [listener("https", "HTTPS", port, { hostname, tls })] });
}

export const handingOver = (object, hosts = object.spec.hostnames.join(",")) => ({
  ...object,
  metadata: { ...object.metadata, annotations: { ...object.metadata.annotations, [HAND_OVER]: hosts } },
});

const edge = sharedGateway();

export const withSharedAddress = ({ libraries = [], extraContext = {}, ...options } = {}) =>
  withGatewayClass({
    ...options,
    libraries: ["shared-address", ...libraries],
    extraContext: { sharedAddress: { namespaces: ["infra"] }, statusAddresses: ["192.0.2.1"], ...extraContext },
  }).put(edge, defaultCertificate);
