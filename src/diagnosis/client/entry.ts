/** Checks that the Service in front of the Ingress listeners leads to HAProxy. */
import type { KubeObject } from "../../engine/stores/index.ts";
import { nameOf } from "../explain/index.ts";
import { type Finding, type Selector, selects, selectsNoHaproxyPod } from "../findings/index.ts";

interface ServiceSpec {
  readonly selector?: Selector;
  readonly ports?: readonly { readonly port: number }[];
}

const specOf = ({ spec }: KubeObject): ServiceSpec => spec ?? {};
const releaseOf = ({ metadata }: KubeObject): string =>
  `${metadata.namespace}/${metadata.labels?.["app.kubernetes.io/instance"]}`;

/** Reports the release's Service for a port if it selects no HAProxy pod, unless another such Service does. */
export function findBrokenEntry(objects: readonly KubeObject[], port: number): Finding | undefined {
  const labeled = objects.filter(({ metadata }) => metadata.labels?.["app.kubernetes.io/component"] === "loadbalancer");
  const pods = labeled.filter(({ kind }) => kind === "Pod");
  const releases = new Set(pods.map(releaseOf));
  const services = labeled
    .filter((each) => each.kind === "Service" && releases.has(releaseOf(each)))
    .filter((each) => specOf(each).selector !== undefined && specOf(each).ports?.some((own) => own.port === port));
  const selectsPod = (service: KubeObject): boolean => pods.some((pod) => selects(specOf(service).selector!, pod));
  const [service] = services;
  if (service === undefined || services.some(selectsPod)) return undefined;
  return selectsNoHaproxyPod(nameOf(service), specOf(service).selector!);
}
