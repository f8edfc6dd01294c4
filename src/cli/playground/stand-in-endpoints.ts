/** Manifests rarely have EndpointSlices, and without them each request would get 503. */
import { parseObjects } from "../../config/index.ts";
import type { KubeObject } from "../../stores/index.ts";
import type { SourceFile } from "./protocol.ts";

const SERVICE_LABEL = "kubernetes.io/service-name";

interface ServiceSpec {
  readonly selector?: unknown;
  readonly ports?: readonly ({
    readonly name?: string;
    readonly port?: number;
    readonly targetPort?: unknown;
  } | null)[];
}

function sliceOf({ metadata: { name, namespace }, spec }: KubeObject): object[] {
  const { selector, ports }: ServiceSpec = spec ?? {};
  if (selector === undefined || !Array.isArray(ports)) return [];
  const toPort = (each: NonNullable<ServiceSpec["ports"]>[number]): object => ({
    name: each?.name ?? "",
    port: typeof each?.targetPort === "number" ? each.targetPort : each?.port,
  });
  const metadata = { name: `${name}-stand-in`, namespace, labels: { [SERVICE_LABEL]: name } };
  const endpoints = [{ addresses: ["192.0.2.10"], targetRef: { kind: "Pod", name: "stand-in" } }];
  const type = { apiVersion: "discovery.k8s.io/v1", kind: "EndpointSlice", addressType: "IPv4" };
  return [{ ...type, metadata, endpoints, ports: ports.map(toPort) }];
}

/** Adds a ready endpoint to each Service that has a selector and no EndpointSlice. */
export function withStandInEndpoints(files: readonly SourceFile[]): readonly SourceFile[] {
  const objects = files.flatMap(({ name, text }) => parseObjects(text, name).objects.map(({ object }) => object));
  const hasSlice = ({ metadata: { name, namespace = "default" } }: KubeObject): boolean =>
    objects.some(
      ({ kind, metadata }) =>
        kind === "EndpointSlice" &&
        metadata.labels?.[SERVICE_LABEL] === name &&
        (metadata.namespace ?? "default") === namespace,
    );
  const slices = objects.filter((each) => each.kind === "Service" && !hasSlice(each)).flatMap(sliceOf);
  return [...files, ...slices.map((slice, index) => ({ name: `stand-in-${index}.json`, text: JSON.stringify(slice) }))];
}
