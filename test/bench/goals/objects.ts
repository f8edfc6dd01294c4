/** Objects of the bench, as a cluster has them: an Ingress, its Service and its EndpointSlice. */
import { ingress, service, slice } from "../../unit/examples/objects.ts";

/** One test backend serves every endpoint. It listens on this port on all loopback addresses. */
export const BACKEND_PORT = 18_083;

/** Maps a number to a loopback address in the benchmark's range. */
export const addressOf = (number: number): string =>
  `127.${83 + Math.floor(number / 62_500)}.${10 + (Math.floor(number / 250) % 245)}.${1 + (number % 250)}`;

export interface Endpoint {
  readonly address: string;
  readonly pod: string;
}

/** Removes the UID, which the API server assigns. */
function withoutUid(object: object): object {
  const { metadata, ...rest } = object as { metadata: { uid?: string } };
  const { uid: _, ...named } = metadata;
  return { ...rest, metadata: named };
}

export const hostOf = (name: string): string => `${name}.example.com`;
export const backendOf = (service: string): string => `default_${service}_80`;

export const ingressOf = (name: string, service: string): object =>
  withoutUid(ingress(name, hostOf(name), [{ service }], { ingressClassName: "haptic" }));
export const serviceOf = (name: string): object =>
  service(name, [{ name: "http", port: 80, targetPort: BACKEND_PORT, protocol: "TCP" }], { selector: { app: name } });
export const sliceOf = (name: string, endpoints: readonly Endpoint[]): object =>
  slice(name, endpoints, [{ name: "http", port: BACKEND_PORT, protocol: "TCP" }]);

/** The Service, EndpointSlice and Ingress of one application. */
export const application = (name: string, endpoints: readonly Endpoint[]): object[] => [
  serviceOf(name),
  sliceOf(name, endpoints),
  ingressOf(name, name),
];

/** This host is served by a frontend rule that depends on the ConfigMap from {@link structureOf}. */
export const STRUCTURE_HOST = "structure.example.com";
export const structureOf = (version: number): object => ({
  apiVersion: "v1",
  kind: "ConfigMap",
  metadata: { name: "structure", namespace: "default" },
  data: { version: String(version) },
});
