/** An application's manifests name an IngressClass that the Helm chart installs, but do not contain it. */
import type { KubeObject } from "../../stores/index.ts";
import type { Loaded } from "../../input/loading.ts";

function classOf({ kind, spec, metadata }: KubeObject): unknown {
  if (kind !== "Ingress") return undefined;
  const named = (spec as { ingressClassName?: string } | undefined)?.ingressClassName;
  return named ?? metadata.annotations?.["kubernetes.io/ingress.class"];
}

/** Adds the classes that every validation test may assume, if the files use them and do not define them. */
export function withAssumedClasses(loaded: Loaded): { loaded: Loaded; notes: string[] } {
  const { resources, spec } = loaded;
  const fixtures = (spec.validationTests?.["_global"]?.fixtures?.["ingressClasses"] ?? []) as readonly KubeObject[];
  const controller = spec.templatingSettings?.extraContext?.["ingressController"];
  const assumed = fixtures.flatMap(({ metadata: { name } }) => {
    const user = resources.find(({ object }) => classOf(object) === name);
    const isDefined = resources.some(({ object }) => object.kind === "IngressClass" && object.metadata.name === name);
    if (user === undefined || isDefined) return [];
    const object = {
      apiVersion: "networking.k8s.io/v1",
      kind: "IngressClass",
      metadata: { name },
      spec: { controller },
    };
    return [{ ...user, object }];
  });
  return {
    loaded: { ...loaded, resources: [...resources, ...assumed] },
    notes: assumed.map(
      ({ object }) => `assuming the IngressClass ${object.metadata.name}, which the files do not contain`,
    ),
  };
}
