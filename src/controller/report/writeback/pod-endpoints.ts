/** The HAProxy pods in the form of EndpointSlice endpoints. Pure functions. */
import type { KubeObject } from "../../../engine/stores/types.ts";
import type { JsonObject } from "./types.ts";
import { asList, getPath } from "../../../common/json.ts";
import { readinessOf } from "../../watch/pod-readiness.ts";

/**
 * A rendered EndpointSlice with this label gets its `endpoints` from the controller, which lists the HAProxy pods
 * there.
 */
export const ENDPOINTS_LABEL = "haproxy-haptic.org/endpoints";
export const HAPROXY_PODS = "haproxy-pods";

function addressesOf(pod: KubeObject): string[] {
  const listed = asList(getPath(pod, "status", "podIPs")).map((entry) => getPath(entry, "ip"));
  return [...new Set([...listed, getPath(pod, "status", "podIP")])].filter(
    (address): address is string => typeof address === "string" && address !== "",
  );
}

/** In the order of the pods' names. `addressType` is IPv4 or IPv6. */
export function endpointsOf(pods: Iterable<KubeObject>, addressType: unknown): JsonObject[] {
  return [...pods]
    .sort((a, b) => (a.metadata.name < b.metadata.name ? -1 : 1))
    .flatMap((pod) => {
      const { name, namespace } = pod.metadata;
      const nodeName = getPath(pod, "spec", "nodeName");
      return addressesOf(pod)
        .filter((address) => addressType === (address.includes(":") ? "IPv6" : "IPv4"))
        .map((address) => ({
          addresses: [address],
          conditions: readinessOf(pod),
          targetRef: { kind: "Pod", namespace, name },
          ...(nodeName !== undefined && { nodeName }),
        }));
    });
}
