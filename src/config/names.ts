/** Names that the CRDs define or reserve. */

export const API_VERSION = "haproxy-haptic.org/v1alpha1";
export const CONFIG_KIND = "HAProxyTemplateConfig";
export const LIBRARY_KIND = "HAProxyTemplateLibrary";
/** The alias of the controller's own watch on the HAProxy pods. */
export const PODS_ALIAS = "haproxy-pods";
/** The `validationTests` entry that all tests inherit from. */
export const GLOBAL_TEST = "_global";
