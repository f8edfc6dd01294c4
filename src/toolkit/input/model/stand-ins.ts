/** Builds the Services, TLS Secrets, Namespaces and EndpointSlices that stand in for a cluster's. */
import { STAND_IN_ISSUER } from "../../../common/stand-in-issuer.ts";
import type { KubeObject } from "../../../engine/stores/index.ts";
import { type BackendReference, type CertificateReference, groupByTarget } from "./references.ts";

export const SERVICE_LABEL = "kubernetes.io/service-name";
/** Ports that are known only by name get numbers from here on. */
const FIRST_NAMED_PORT = 61_000;
const READY = { ready: true, serving: true, terminating: false };

export interface SlicePort {
  readonly name: string;
  readonly port: number;
}

export function createServices(references: readonly BackendReference[]): KubeObject[] {
  return groupByTarget(references).map(([metadata, same]) => {
    const distinct = [...new Set(same.map(({ port }) => port))];
    distinct.sort((a, b) => String(a).localeCompare(String(b)));
    const ports = distinct.map((port, index) =>
      typeof port === "number" ? { name: `port-${port}`, port } : { name: port, port: FIRST_NAMED_PORT + index },
    );
    return { apiVersion: "v1", kind: "Service", metadata, spec: { ports } };
  });
}

/** The certificates are valid at `now`. Those in `known` are used again, and new ones are added to it. */
export async function createCertificates(
  references: readonly CertificateReference[],
  now: Date,
  known = new Map<string, Promise<KubeObject>>(),
): Promise<KubeObject[]> {
  if (references.length === 0) return [];
  // That module is large.
  const { createStandInIssuer } = await import("../../../adapters/pki/index.ts");
  const issue = await createStandInIssuer(STAND_IN_ISSUER, now);
  const createSecret = async (metadata: KubeObject["metadata"], names: string[]): Promise<KubeObject> => {
    const { certificate, key } = await issue(names.length > 0 ? names : ["default.invalid"]);
    const data = { "tls.crt": btoa(certificate), "tls.key": btoa(key) };
    return { apiVersion: "v1", kind: "Secret", metadata, type: "kubernetes.io/tls", data };
  };
  return Promise.all(
    groupByTarget(references).map(([metadata, same]) => {
      const hosts = new Set(same.flatMap((reference) => reference.hosts));
      const names = [...hosts].filter((host) => /^[-*.a-z\d]+$/.test(host));
      const key = JSON.stringify([metadata, names.toSorted()]);
      if (!known.has(key)) known.set(key, createSecret(metadata, names));
      return known.get(key)!;
    }),
  );
}

export function createNamespaces(objects: readonly KubeObject[]): KubeObject[] {
  const names = new Set(objects.flatMap(({ metadata }) => metadata.namespace ?? []));
  return [...names].sort().map((name) => ({
    apiVersion: "v1",
    kind: "Namespace",
    metadata: { name, labels: { "kubernetes.io/metadata.name": name } },
  }));
}

/** One ready pod. `index` selects its address, which identifies the Service and is never contacted. */
export function createSlice(service: KubeObject, ports: readonly SlicePort[], index: number): KubeObject {
  const { namespace = "", name } = service.metadata;
  const address = `10.${(index >> 15) & 255}.${(index >> 7) & 255}.${(index & 127) + 1}`;
  return {
    apiVersion: "discovery.k8s.io/v1",
    kind: "EndpointSlice",
    metadata: { namespace, name, labels: { [SERVICE_LABEL]: name } },
    addressType: "IPv4",
    ports,
    endpoints: [{ addresses: [address], conditions: READY, targetRef: { kind: "Pod", name: "stand-in" } }],
  };
}
