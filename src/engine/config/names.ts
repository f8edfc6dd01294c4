/** Names that the CRDs define or reserve. */

export const API_VERSION = "haproxy-haptic.org/v1alpha1";
export const CONFIG_KIND = "HAProxyTemplateConfig";
export const LIBRARY_KIND = "HAProxyTemplateLibrary";
/** The alias of the controller's own watch on the HAProxy pods. */
export const PODS_ALIAS = "haproxy-pods";
/** The `validationTests` entry that all tests inherit from. */
export const GLOBAL_TEST = "_global";
/** Marks a library whose tests run with its default settings instead of the user's. The bundled libraries have it. */
export const ISOLATED_TESTS_ANNOTATION = "haproxy-haptic.org/isolated-tests";
/** In `httpResources`, the mock for every URL that has none of its own. */
export const ANY_URL = "*";
