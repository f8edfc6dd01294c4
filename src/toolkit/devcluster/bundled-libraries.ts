/** Adds the bundled libraries to the manifests of `haptic dev`, as the Helm chart does in a cluster. */
import { type HAProxyTemplateConfig, withBundledLibraries } from "../../engine/config/index.ts";
import type { KubeObject } from "../../engine/stores/index.ts";
import type { ManifestTransform } from "./api/index.ts";

const isConfig = ({ kind }: KubeObject): boolean => kind === "HAProxyTemplateConfig";

/** A malformed configuration is passed unchanged to the API, which reports the error. */
function isMergeable(object: KubeObject): object is KubeObject & HAProxyTemplateConfig {
  const { spec } = object as Partial<HAProxyTemplateConfig>;
  if (!isConfig(object) || !spec) return false;
  return [spec.libraryRefs, spec.watchedResourcesIgnoreFields].every((list) => Array.isArray(list ?? []));
}

const hasOwnMainTemplate = ({ spec }: HAProxyTemplateConfig): boolean =>
  spec.haproxyConfig !== undefined || spec.libraryRefs !== undefined;

const INGRESS_CLASS: KubeObject = {
  apiVersion: "networking.k8s.io/v1",
  kind: "IngressClass",
  metadata: { name: "haptic" },
  spec: { controller: "haproxy-haptic.org/ingress" },
};

/**
 * Merges the libraries into each configuration without a main template, or into all if `names` is not empty. A folder
 * that has no configuration at startup gets the default one, and likewise the chart's IngressClass.
 */
export function addBundledLibraries(names: readonly string[], podAddresses: readonly string[]): ManifestTransform {
  const extend = (own?: HAProxyTemplateConfig): KubeObject[] => {
    const { config, libraries } = withBundledLibraries(names, own);
    const settings = config.spec.templatingSettings;
    // There is no load balancer: clients connect to the pods.
    const extraContext = {
      publicPorts: { http: 8080, https: 8443, ...(settings?.extraContext?.["ports"] as object) },
      fallbackAddresses: podAddresses,
      ...settings?.extraContext,
    };
    return [
      ...libraries.map(({ object }) => object),
      { ...config, spec: { ...config.spec, templatingSettings: { ...settings, extraContext } } },
    ];
  };
  let defaults: readonly KubeObject[] | undefined;
  return {
    replace: (object) =>
      isMergeable(object) && (names.length > 0 || !hasOwnMainTemplate(object)) ? extend(object) : [object],
    defaults(objects) {
      // They stay while a file is empty, as it is during `helm template > FILE`.
      if (objects.length === 0) return defaults ?? [];
      const hasClass = objects.some(({ kind }) => kind === INGRESS_CLASS.kind);
      return (defaults ??= [...(objects.some(isConfig) ? [] : extend()), ...(hasClass ? [] : [INGRESS_CLASS])]);
    },
  };
}
