/** Finds the HAProxy binds that a URL's port leads to. */
import { UsageError } from "../../common/errors.ts";
import type { RenderResult } from "../../engine/render/index.ts";
import { RouteData } from "../route-table/maps/route-data.ts";
import { listSharedGateways } from "../route-table/maps/shared-hosts.ts";
import type { Bind } from "./isolate.ts";

export interface Listener {
  readonly bind: Bind;
  /** `Kind namespace/name` of the object whose Service leads here, such as a Gateway. */
  readonly owner?: string;
}

type Ports = Readonly<Record<string, unknown>> | undefined;

export interface PortSettings {
  readonly ports?: Ports;
  readonly publicPorts?: Ports;
}

/** The binds that rendered Services forward to, with the Services' ports. */
export function listOwnedListeners({ effects }: RenderResult, binds: readonly Bind[]): (Listener & { port: number })[] {
  return effects.resources.values().flatMap(({ object: { kind, metadata, spec } }) => {
    const [owner] = (metadata as { ownerReferences?: { kind: string; name: string }[] }).ownerReferences ?? [];
    if (kind !== "Service" || owner === undefined) return [];
    return ((spec as { ports?: { port: number; targetPort?: unknown }[] }).ports ?? []).flatMap(
      ({ port, targetPort }) =>
        binds
          .filter((bind) => bind.port === targetPort)
          .map((bind) => ({ bind, port, owner: `${owner.kind} ${metadata.namespace}/${owner.name}` })),
    );
  });
}

export function findListeners(
  result: RenderResult,
  binds: readonly Bind[],
  { ports, publicPorts }: PortSettings,
  wanted: { readonly port: number; readonly tls: boolean; readonly gateway?: string | undefined },
): Listener[] {
  const { port, tls, gateway } = wanted;
  const scheme = tls ? "https" : "http";
  const owned = listOwnedListeners(result, binds);
  const onPodPort = (number: unknown): Listener[] =>
    binds.filter((bind) => bind.port === number).map((bind) => owned.find((each) => each.bind === bind) ?? { bind });
  const shared = Number(publicPorts?.[scheme]) === port ? onPodPort(Number(ports?.[scheme])) : [];
  let found = [...shared, ...owned.filter((each) => each.port === port)];
  if (found.length === 0) found = onPodPort(port);
  // Custom templates may not say which Service port leads to which bind, so fall back to all binds for this scheme.
  if (found.length === 0 && port === (tls ? 443 : 80)) {
    found = binds.filter((bind) => bind.tls === tls && !/^stat(s|us)$/.test(bind.frontend)).map((bind) => ({ bind }));
    // A Gateway's bind is known to belong to another port.
    const unowned = found.filter(({ bind }) => !owned.some((each) => each.bind === bind));
    if (unowned.length > 0) found = unowned;
  }
  if (gateway !== undefined) {
    const isWanted = (name: string): boolean => name.endsWith(gateway.includes("/") ? ` ${gateway}` : `/${gateway}`);
    const data = new RouteData(result.plan);
    found = found.filter(({ owner, bind }) => (owner ? [owner] : listSharedGateways(data, bind.port)).some(isWanted));
  }
  if (found.length > 0) return found.filter((each, i) => found.findIndex(({ bind }) => bind === each.bind) === i);
  if (gateway !== undefined) {
    const gateways = owned.map((each) => `${each.port} (${each.owner})`).join(", ");
    throw new UsageError(
      `no Gateway ${gateway} listens on port ${port}`,
      gateways === ""
        ? "No Gateway has an open port. Omit --gateway."
        : `Correct --gateway or the URL's port. Gateways listen on: ${gateways}.`,
    );
  }
  const known = binds.map((bind) => {
    const listener = owned.find((each) => each.bind === bind);
    return listener === undefined ? `${bind.port} (${bind.frontend})` : `${listener.port} (${listener.owner})`;
  });
  throw new UsageError(`nothing listens on port ${port}`, `Use one of these ports in the URL: ${known.join(", ")}.`);
}
