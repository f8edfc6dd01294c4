/** Chooses the Gateway, its address and where its listeners go. */
import { UsageError } from "../../../common/errors.ts";
import type { KubeObject } from "../../../engine/stores/index.ts";
import { gatewaySpecOf } from "./existing.ts";
import type { ConversionContext, Reference } from "./types.ts";

export interface TargetFlags {
  readonly gateway: Partial<Reference> & Pick<Reference, "name">;
  readonly address: "shared" | "own" | undefined;
  readonly listeners: "sets" | "gateway" | undefined;
}

export interface Target extends Reference {
  readonly className: string;
  /** It has the address of the Ingresses. */
  readonly isShared: boolean;
  /** HTTPS listeners go into ListenerSets even if the Gateway has room. */
  readonly usesSets: boolean;
}

interface Surroundings {
  readonly context: ConversionContext;
  readonly ingresses: readonly KubeObject[];
  readonly existing: readonly KubeObject[];
  readonly releaseNamespace: string;
  readonly lacksListenerSets: boolean;
}

/** Throws UsageError. */
export function chooseTarget({ gateway, address, listeners }: TargetFlags, surroundings: Surroundings): Target {
  const { context, ingresses, existing, releaseNamespace, lacksListenerSets } = surroundings;
  const classes = { own: context.gatewayClass.name, shared: context.sharedAddress?.className };
  const sharing = context.sharedAddress?.namespaces ?? [];
  const usable = address === undefined ? Object.values(classes) : [classes[address]];
  const classOf = (each: KubeObject): string => gatewaySpecOf(each).gatewayClassName ?? "";
  const named = existing.filter(({ kind, metadata }) => kind === "Gateway" && metadata.name === gateway.name);

  const [first, second] = new Set(ingresses.map(({ metadata }) => metadata.namespace));
  const preferred = [...(second === undefined ? [first!] : []), releaseNamespace];
  const inUse = named.filter((each) => usable.includes(classOf(each))).map(({ metadata }) => metadata.namespace!);
  const choose = (namespaces: readonly string[]): string | undefined =>
    preferred.find((each) => namespaces.includes(each)) ?? namespaces[0];
  // On the shared address, the choice must not depend on the Ingresses of one run.
  const forSharing = sharing.includes(releaseNamespace) ? releaseNamespace : sharing[0];
  const namespace = gateway.namespace ?? choose(inUse) ?? (address === "own" ? undefined : forSharing) ?? preferred[0]!;

  const found = named.find(({ metadata }) => metadata.namespace === namespace);
  if (found !== undefined && !usable.includes(classOf(found))) {
    throw new UsageError(
      `the Gateway ${namespace}/${gateway.name} exists with the class ${JSON.stringify(classOf(found))}`,
      "Name another one with --gateway. If that class is the release's, pass its --values and omit --address.",
    );
  }
  const isShared =
    found === undefined
      ? address === "shared" || (address === undefined && sharing.includes(namespace))
      : classOf(found) === classes.shared;
  if (isShared && !sharing.includes(namespace)) {
    throw new UsageError(
      `the release does not share its address with Gateways in the namespace ${namespace}`,
      "List the namespace in the Helm value sharedAddress.namespaces. With -f, pass all values of the release with --values.",
    );
  }
  return {
    namespace,
    name: gateway.name,
    className: isShared ? classes.shared! : classes.own,
    isShared,
    usesSets: listeners === undefined ? !lacksListenerSets : listeners === "sets",
  };
}
