/** Guesses the platform's Gateways from the routes that attach to them. */
import type { KubeObject } from "../../../engine/stores/index.ts";
import {
  GATEWAY_GROUP,
  groupByTarget,
  integerAt,
  isGatewayApi,
  listParents,
  type ParentReference,
  stringsAt,
} from "./references.ts";

interface Listener {
  readonly name: string;
  readonly protocol: string;
  readonly port: number;
  readonly hostname: string | undefined;
}

const EVERY_NAMESPACE = { namespaces: { from: "All" } };

function guessProtocols({ child, sectionName, port }: ParentReference): string[] {
  if (child.kind === "TCPRoute" || child.kind === "TLSRoute") return [child.kind.slice(0, 3)];
  if (child.kind === "ListenerSet") return ["HTTP"];
  if (sectionName === undefined && port === undefined) return ["HTTP", "HTTPS"];
  return [/https|tls|ssl|(?<!in)secure|443/.test(`${sectionName} ${port}`) ? "HTTPS" : "HTTP"];
}

function guessPort({ child, port }: ParentReference, protocol: string): number {
  const ofBackend = protocol === "TCP" ? integerAt(child.spec, "rules.backendRefs.port") : undefined;
  return port ?? ofBackend ?? (protocol === "HTTP" ? 80 : 443);
}

function guessListeners(references: readonly ParentReference[]): Listener[] {
  const listeners: Listener[] = [];
  // Named sections come first, because the other references can share their listeners. TLSRoutes come last, because
  // they have hostnames to share the port of HTTPS.
  const rank = ({ sectionName, child }: ParentReference): string =>
    `${child.kind === "TLSRoute"} ${sectionName ?? "~"} ${child.metadata.namespace}/${child.metadata.name}`;
  for (const reference of references.toSorted((a, b) => (rank(a) < rank(b) ? -1 : 1))) {
    const { sectionName, child } = reference;
    for (const protocol of guessProtocols(reference)) {
      const port = guessPort(reference, protocol);
      const first = listeners.find((each) => each.port === port);
      const exists = sectionName ? listeners.some(({ name }) => name === sectionName) : first?.protocol === protocol;
      // Listeners on one port must differ in their hostnames.
      const hostname = first && stringsAt(child.spec, "hostnames").sort()[0];
      if (exists || listeners.some((each) => each.port === port && each.hostname === hostname)) continue;
      listeners.push({ name: sectionName ?? `assumed-${listeners.length + 1}`, protocol, port, hostname });
    }
  }
  return listeners;
}

/** The Gateways that the references name. */
export function createGateways(parents: readonly ParentReference[], gatewayClassName: string): KubeObject[] {
  return groupByTarget(parents.filter(({ kind }) => kind === "Gateway")).map(([metadata, references]) => {
    const certificateRefs = [{ name: `${metadata.name}-stand-in` }];
    const listeners = guessListeners(references).map(({ hostname, ...listener }) => ({
      ...listener,
      ...(hostname !== undefined && { hostname }),
      ...(listener.protocol === "HTTPS" && { tls: { mode: "Terminate", certificateRefs } }),
      ...(listener.protocol === "TLS" && { tls: { mode: "Passthrough" } }),
      allowedRoutes: EVERY_NAMESPACE,
    }));
    const hasSets = references.some(({ child }) => child.kind === "ListenerSet");
    const spec = { gatewayClassName, listeners, ...(hasSets && { allowedListeners: EVERY_NAMESPACE }) };
    return { apiVersion: `${GATEWAY_GROUP}/v1`, kind: "Gateway", metadata, spec };
  });
}

/** If the files have a Gateway with the same name or namespace, the reference is more likely a mistake. */
export function assumeGateways(objects: readonly KubeObject[], gatewayClassName: string): KubeObject[] {
  const given = objects.filter((object) => object.kind === "Gateway" && isGatewayApi(object));
  const isElsewhere = ({ namespace, name }: ParentReference): boolean =>
    !given.some(({ metadata }) => metadata.namespace === namespace || metadata.name === name);
  return createGateways(objects.flatMap(listParents).filter(isElsewhere), gatewayClassName);
}

/** For a Gateway from `createGateways`. */
export function describeListeners({ spec }: KubeObject): string {
  return (spec as { listeners: Listener[] }).listeners
    .map(({ protocol, port, hostname }) => `${protocol} on ${hostname ?? "*"}:${port}`)
    .join(", ");
}
