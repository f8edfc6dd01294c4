/** Stands in for the auth Services that guards call. They often belong to another team, so a repository lacks them. */
import { isRecord } from "../../../common/json.ts";
import type { HAProxyTemplateConfigSpec } from "../../../engine/config/index.ts";
import type { KubeObject } from "../../../engine/stores/index.ts";
import {
  type BackendReference,
  describeObject,
  GATEWAY_GROUP,
  isGatewayApi,
  keyOf,
  listServicesAt,
  type Reference,
  valuesAt,
} from "./references.ts";
import { settingsOf } from "../settings.ts";

/** The hosts that ingress-annotations-compat/urls.yaml always takes for a Service. */
const SERVICE_URL = /^(\w+):\/\/([-a-z\d]+)(?:\.([-a-z\d]+)\.svc(?:\.[-.a-z\d]*local)?\.?)?(?::([-\w]+))?(?:[/?$]|$)/;

/** Reads a URL such as `http://auth.sso.svc:8080/check` or `svc://sso/auth:8080`. Empty for any other host. */
function parseServiceUrl(url: string, ownNamespace: string | undefined): BackendReference[] {
  const plain = url.trim().replace(/^(?:svc|service):\/\/([-\w]+)\/([-\w]+):/, "http://$2.$1.svc:");
  const [, scheme = "", name, namespace = ownNamespace, written] = SERVICE_URL.exec(plain.toLowerCase()) ?? [];
  if (name === undefined || namespace === undefined) return [];
  const port = written ?? (/^(https|grpcs)$/.test(scheme) ? "443" : "80");
  return [{ namespace, name, port: /^\d+$/.test(port) ? Number(port) : port }];
}

const listFilterServices = (object: KubeObject): BackendReference[] =>
  ["rules.filters", "listeners.filters.requests"].flatMap((path) =>
    listServicesAt(object, `${path}.externalAuth.backendRef`),
  );

/** `settings` are an object's annotations, or the platform's `routeDefaults`. */
function listUrlServices(settings: unknown, namespace?: string): BackendReference[] {
  if (!isRecord(settings)) return [];
  const names = Object.keys(settings).filter((name) => /(^|\/)auth-url$/.test(name));
  return names.flatMap((name) => parseServiceUrl(String(settings[name]), namespace));
}

/** The Services of ExternalAuth filters, and those in the `auth-url` of any dialect or of the platform's `routeDefaults`. */
export function listAuthServices(objects: readonly KubeObject[], spec: HAProxyTemplateConfigSpec): BackendReference[] {
  const ofFilters = objects.filter(isGatewayApi).flatMap(listFilterServices);
  const ofAnnotations = objects.flatMap(({ metadata }) => listUrlServices(metadata.annotations, metadata.namespace));
  const ofDefaults = valuesAt(settingsOf(spec), "routeDefaults").flatMap((defaults) => listUrlServices(defaults));
  return [...ofFilters, ...ofAnnotations, ...ofDefaults];
}

/** Lets `route`, or a Gateway, refer to an object of another namespace. */
export const createGrant = (
  route: KubeObject,
  kind: "Service" | "Secret",
  { namespace, name }: Reference,
): KubeObject => ({
  apiVersion: `${GATEWAY_GROUP}/v1`,
  kind: "ReferenceGrant",
  metadata: { namespace, name: `${name}-for-${route.metadata.namespace}-${route.kind.toLowerCase()}s` },
  spec: {
    from: [{ group: GATEWAY_GROUP, kind: route.kind, namespace: route.metadata.namespace }],
    to: [{ group: "", kind, name }],
  },
});

/** The grant for an ExternalAuth filter is in the namespace of its Service, so it is assumed with that Service. */
export function createAuthGrants(objects: readonly KubeObject[], assumed: ReadonlySet<string>): KubeObject[] {
  const grants = new Map<string, KubeObject>();
  for (const route of objects.filter(isGatewayApi)) {
    for (const service of listFilterServices(route)) {
      if (service.namespace === route.metadata.namespace || !assumed.has(keyOf("Service", service))) continue;
      const grant = createGrant(route, "Service", service);
      grants.set(describeObject(grant), grant);
    }
  }
  return [...grants.values()];
}
