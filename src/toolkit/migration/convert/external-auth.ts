/** Converts the parts of external authentication that only an Ingress can have. */
import { decodeChain } from "../../../common/route-format.ts";
import { backendRefOf } from "./backends.ts";
import { take } from "./filters.ts";
import type { Installation } from "./installation.ts";
import { findRoute } from "./matches.ts";
import type { Settings } from "./placement.ts";
import { hasAccessCheck } from "./steps.ts";
import { type IngressRoute, Unconvertible } from "./types.ts";

/** A TLS URL whose host is neither one label nor plainly a name in the cluster. */
const OUTSIDE_URL = /^\w+s:\/\/(?![^/]*\.svc(?![-.\w])|[^/]*\.cluster\.local\b)([-\w]+\.[-.\w]+)/;

export function noteOnAuthCertificate({ settings }: IngressRoute): string[] {
  const url = settings["auth-url"];
  const host = url?.skipsVerification ? OUTSIDE_URL.exec(url.value as string)?.[1] : undefined;
  if (host === undefined) return [];
  return [
    `The route verifies the certificate of ${host}, unless that is a Service. ` +
      "If a private CA has issued it, add the CA to extraContext.annotations.urlHosts first.",
  ];
}

/** Returns the entries of a new ConfigMap for `auth-headers-configmap`, if one is needed. `ofHost` has the host's routes. */
export function takeAuthHeaders(
  installation: Installation,
  route: IngressRoute,
  ofHost: readonly IngressRoute[],
  settings: Settings,
): Record<string, string> | undefined {
  const headers = { ...nameAuthService(installation, route, ofHost, settings), ...route.authHeaders };
  settings.delete("auth-snippet");
  if (Object.keys(headers).length === 0 || !settings.has("auth-url")) return undefined;
  const configMap = installation.find("ConfigMap", take<string>(settings, "auth-headers-configmap") ?? "");
  return { ...(configMap?.["data"] as object), ...headers };
}

/** A route cannot ask its own host, so the URL names the Service that has the path. Returns the headers for it. */
function nameAuthService(
  installation: Installation,
  { ingress }: IngressRoute,
  ofHost: readonly IngressRoute[],
  settings: Settings,
): Record<string, string> {
  const url = settings.get("auth-url");
  const [, target] = /^[^/]+\/\/\$\w+(.*)$/.exec((url?.value as string | undefined) ?? "") ?? [];
  if (url === undefined || target === undefined) return {};
  const owner = findRoute(ofHost, target.replace(/[?$].*/, ""));
  // The auth request would skip the steps of that path. The comparison finds those that only change it.
  const [namespace] = ingress.split("/");
  if (
    !owner?.backend ||
    owner.canary ||
    hasAccessCheck(decodeChain(owner.steps), installation.context) ||
    !owner.ingress.startsWith(`${namespace}/`)
  ) {
    throw new Unconvertible(`${url.key}: a route cannot ask its own host. Name the auth service's Service in the URL.`);
  }
  const { name, port } = backendRefOf(installation, owner, owner.backend) as { name: string; port: number };
  settings.set("auth-url", {
    ...url,
    value: `http://${name}.${namespace}.svc:${port}${target}`,
    isClusterDefault: false,
  });
  return { host: "$host" };
}
