/**
 * What the controller has reported on a tenant's objects. It sees the whole cluster and the real traffic, so this covers
 * problems that no prediction can find.
 */
import type { KubeObject } from "../../../engine/stores/index.ts";
import { type Finding, formatObject, fromConditions, fromWarning } from "../../../diagnosis/findings/index.ts";
import { type Cluster, listIfAllowed } from "../../input/cluster.ts";
import { describeObject, isGatewayApi, valuesAt } from "../../input/model/references.ts";

interface Event extends KubeObject {
  readonly involvedObject: { readonly kind: string; readonly namespace?: string; readonly name: string };
  readonly type: string;
  readonly reason: string;
  readonly message: string;
  readonly lastTimestamp: string;
  readonly reportingComponent?: string;
}

/** The controller repeats an unresolved warning every five minutes. This allows for one late repeat. */
const MAX_AGE_MS = 11 * 60_000;
const CONDITION_PATHS = ["conditions", "parents.conditions", "ancestors.conditions"];

function hasCurrentStatus({ metadata, status }: KubeObject): boolean {
  const generations = CONDITION_PATHS.flatMap((path) => valuesAt(status, `${path}.observedGeneration`));
  return generations.includes(metadata.generation);
}

function listUnresolved(events: readonly Event[], now: number): Event[] {
  const recent = events.filter(({ lastTimestamp }) => now - Date.parse(lastTimestamp) < MAX_AGE_MS);
  return [...Map.groupBy(recent, ({ involvedObject }) => formatObject(involvedObject)).values()].flatMap((ofObject) => {
    const isResolved = ({ reason, lastTimestamp }: Event): boolean =>
      ofObject.some((each) => each.message.startsWith(`${reason} is resolved`) && each.lastTimestamp >= lastTimestamp);
    return ofObject.filter((event) => event.type === "Warning" && !isResolved(event));
  });
}

/** Such as `The ingress shop/web` and `HTTPRoute/shop/web`. */
const ROUTE_NAME = /(?:the )?\b(?:ingress |\w*route\w* |(?:http|grpc|tls|tcp)route\/)([-a-z\d]+)\/[-.a-z\d]*[a-z\d]/gi;

/** The report of a conflict names the route that wins. A tenant's output leaves out the routes of others. */
function withoutOthersRoutes(finding: Finding, ownNamespace: string): Finding {
  const cause = finding.cause.replaceAll(ROUTE_NAME, (name, namespace: string, offset: number) => {
    if (namespace === ownNamespace) return name;
    return `${offset === 0 ? "A" : "a"} route of another namespace`;
  });
  return { ...finding, cause };
}

export interface Reports {
  readonly findings: readonly Finding[];
  readonly hasEvents: boolean;
}

/** `objects` are in the cluster's selected namespace. */
export async function readReports(
  { kube, namespace }: Cluster,
  objects: readonly KubeObject[],
  now: number,
  signal: AbortSignal,
): Promise<Reports> {
  const events = await listIfAllowed(kube, { apiVersion: "v1", resource: "events", namespace }, signal);
  const ours = ((events ?? []) as Event[]).filter(({ reportingComponent }) => reportingComponent === "haptic");
  const names = new Set(objects.map(describeObject));
  const ofEvents = listUnresolved(ours, now)
    .map(({ involvedObject: object, reason, message }) => fromWarning({ object, reason, message }))
    .filter(({ object }) => names.has(object));
  const ofConditions = objects
    .filter((object) => (isGatewayApi(object) || object.kind === "HAProxyRoutePolicy") && hasCurrentStatus(object))
    .flatMap((object) => fromConditions(describeObject(object), object["status"]));
  const findings = [...ofConditions, ...ofEvents].map((finding) => withoutOthersRoutes(finding, namespace));
  return { findings, hasEvents: events !== undefined };
}
