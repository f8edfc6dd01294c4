/** Objects that the comparison needs besides the input. They never appear in the output. */
import { createAuthority } from "../../devcluster/index.ts";
import type { KubeObject } from "../../stores/index.ts";
import { classOf } from "../check/input.ts";
import type { Input } from "../check/types.ts";
import type { ConversionContext, IngressBackend, IngressSpec, Reference } from "./types.ts";

export interface ServicePort {
  readonly name?: string;
  readonly port: number;
  readonly targetPort?: number | string;
}

export const idOf = ({ metadata }: KubeObject): string => `${metadata.namespace}/${metadata.name}`;
export const specOf = ({ spec }: KubeObject): IngressSpec => spec ?? {};
export const portsOf = (service: KubeObject | undefined): readonly ServicePort[] =>
  (service?.spec as { ports?: ServicePort[] } | undefined)?.ports ?? [];

export function backendsOf(ingress: KubeObject): IngressBackend[] {
  const { defaultBackend, rules = [] } = specOf(ingress);
  const ofPaths = rules.flatMap(({ http }) => http?.paths?.map(({ backend }) => backend) ?? []);
  return [defaultBackend, ...ofPaths].filter((backend) => backend !== undefined);
}

/** The Services that files leave out, with the ports that the Ingresses name by number. */
export function missingServices(ingresses: readonly KubeObject[], input: Input): KubeObject[] {
  const references = ingresses.flatMap((ingress) =>
    backendsOf(ingress).flatMap(({ service }) => {
      const { namespace = "" } = ingress.metadata;
      if (service?.port?.number === undefined || input.knows("Service", namespace, service.name)) return [];
      return { namespace, name: service.name, port: service.port.number };
    }),
  );
  return [...Map.groupBy(references, ({ namespace, name }) => `${namespace}/${name}`).values()].map((same) => ({
    apiVersion: "v1",
    kind: "Service",
    metadata: { namespace: same[0]!.namespace, name: same[0]!.name },
    spec: { ports: [...new Set(same.map(({ port }) => port))].map((port) => ({ name: `port-${port}`, port })) },
  }));
}

/** The TLS Secrets that files leave out, and the default certificate unless it exists. */
export async function missingCertificates(
  ingresses: readonly KubeObject[],
  input: Input,
  missingDefault: Reference | undefined,
): Promise<KubeObject[]> {
  const wanted = ingresses.flatMap((ingress) => {
    const { namespace = "" } = ingress.metadata;
    const { tls = [], rules = [] } = specOf(ingress);
    return tls.flatMap(({ secretName: name, hosts = rules.flatMap(({ host }) => host ?? []) }) =>
      name === undefined || input.knows("Secret", namespace, name) ? [] : { namespace, name, hosts },
    );
  });
  if (missingDefault !== undefined) wanted.push({ ...missingDefault, hosts: [] });
  const authority = await createAuthority("haptic-convert", new Date());
  const bySecret = Map.groupBy(wanted, ({ namespace, name }) => `${namespace}/${name}`);
  return Promise.all(
    bySecret.values().map(async (same) => {
      const names = same.flatMap(({ hosts }) => hosts).filter((host) => /^[-*.a-z\d]+$/.test(host));
      const { certificate, key } = await authority.issue(names.length > 0 ? names : ["default.invalid"], "server");
      const metadata = { namespace: same[0]!.namespace, name: same[0]!.name };
      const data = { "tls.crt": btoa(certificate), "tls.key": btoa(key) };
      return { apiVersion: "v1", kind: "Secret", metadata, type: "kubernetes.io/tls", data };
    }),
  );
}

/** One ready pod for each Service. Its address identifies the Service, and is never contacted. */
export function endpointSlices(services: readonly KubeObject[]): KubeObject[] {
  return services.map((service, index) => {
    const { namespace = "", name } = service.metadata;
    return {
      apiVersion: "discovery.k8s.io/v1",
      kind: "EndpointSlice",
      metadata: { namespace, name, labels: { "kubernetes.io/service-name": name } },
      addressType: "IPv4",
      ports: portsOf(service).map(({ name: portName = "", port }) => ({ name: portName, port })),
      endpoints: [{ addresses: [`10.${(index >> 15) & 255}.${(index >> 7) & 255}.${(index & 127) + 1}`] }],
    };
  });
}

/** The classes that make the configuration serve these Ingresses and the new Gateway, and the Namespaces. */
export function clusterObjects(
  ingresses: readonly KubeObject[],
  namespaces: readonly string[],
  { ingressController, gatewayClass }: ConversionContext,
): KubeObject[] {
  const classes = new Set(ingresses.map(classOf).filter((name) => name !== ""));
  return [
    ...[...classes].map((name) => ({
      apiVersion: "networking.k8s.io/v1",
      kind: "IngressClass",
      metadata: { name },
      spec: { controller: ingressController },
    })),
    {
      apiVersion: "gateway.networking.k8s.io/v1",
      kind: "GatewayClass",
      metadata: { name: gatewayClass.name },
      spec: { controllerName: gatewayClass.controllerName },
    },
    ...[...new Set(namespaces)].map((name) => ({
      apiVersion: "v1",
      kind: "Namespace",
      metadata: { name, labels: { "kubernetes.io/metadata.name": name } },
    })),
  ];
}
