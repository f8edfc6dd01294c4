/** Gateways and classes with parameters. */
import { service } from "../harness/index.ts";
import { gateway, listener } from "./objects.ts";

export const parameters = (id: string, content: unknown) => ({
  apiVersion: "v1",
  kind: "ConfigMap",
  metadata: service(id).metadata,
  data: { service: typeof content === "string" ? content : JSON.stringify(content) },
});

export const reference = (name: string, more: object = {}) => ({ group: "", kind: "ConfigMap", name, ...more });

/** The class `vpn`. */
export const vpnClass = (parametersRef: object = reference("vpn", { namespace: "platform" })) => ({
  apiVersion: "gateway.networking.k8s.io/v1",
  kind: "GatewayClass",
  metadata: { name: "vpn", uid: "vpn" },
  spec: { controllerName: "haproxy-haptic.org/controller", parametersRef },
});

export const edgeWith = (spec: object) => gateway("edge", [listener("http", "HTTP", 80)], spec);

export async function renderWith(libraries, ...objects) {
  const rendered = await libraries.put(...objects).render();
  libraries.remove(...objects);
  return rendered;
}

export const servicesOf = ({ result }) =>
  [...result.effects.resources.values()].map(({ object }) => object).filter(({ kind }) => kind === "Service");
