/** The fields of Services and EndpointSlices that the checks read. */
import type { KubeObject } from "../../engine/stores/index.ts";

export const SERVICES = { apiVersion: "v1", resource: "services" };
export const ENDPOINT_SLICES = { apiVersion: "discovery.k8s.io/v1", resource: "endpointslices" };
export const SERVICE_NAME_LABEL = "kubernetes.io/service-name";

export interface Service extends KubeObject {
  readonly spec: {
    readonly type?: string;
    readonly selector?: Readonly<Record<string, string>>;
    readonly publishNotReadyAddresses?: boolean;
    readonly externalIPs?: readonly string[];
    readonly ports?: readonly { readonly port: number; readonly targetPort?: string | number }[];
  };
  readonly status?: { readonly loadBalancer?: { readonly ingress?: readonly unknown[] } };
}

export interface EndpointSlice extends KubeObject {
  readonly endpoints?: readonly { readonly conditions?: { readonly ready?: boolean } }[] | null;
}

export const hasReadyEndpoint = ({ endpoints }: EndpointSlice): boolean =>
  endpoints?.some(({ conditions }) => conditions?.ready !== false) ?? false;
