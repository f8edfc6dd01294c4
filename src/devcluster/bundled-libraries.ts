/** Adds the bundled libraries to the manifests of `haptic dev`, as the Helm chart does in a cluster. */
import { type HAProxyTemplateConfig, withBundledLibraries } from "../config/index.ts";
import type { KubeObject } from "../stores/index.ts";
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

/**
 * Merges the libraries into each configuration without a main template, or into all if `names` is not empty. A folder
 * that has no configuration at startup gets the default one.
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
  let startedWithConfig: boolean | undefined;
  return {
    replace: (object) =>
      isMergeable(object) && (names.length > 0 || !hasOwnMainTemplate(object)) ? extend(object) : [object],
    defaults(objects) {
      startedWithConfig ??= objects.some(isConfig);
      return startedWithConfig || objects.length === 0 ? [] : extend();
    },
  };
}
