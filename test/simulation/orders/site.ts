/** The objects of a story, and the edits that its team can make. It predicts no answer. */
import { createAuthority } from "../../../src/adapters/pki/index.ts";
import {
  adminIngress,
  clusterObjects,
  endpoints,
  httpRoute,
  ingress,
  keySecret,
  routePolicy,
  routeRef,
  secret,
  service,
  workload,
} from "../../e2e/system/objects.ts";
import { EDITS as WHOLE_EDITS } from "../../e2e/system/whole-edits/edits.ts";
import { Release } from "../../e2e/system/whole-edits/release.ts";
import { caBundle, resource } from "../../libraries/gateway/objects.ts";

const TEAM = "ann";
/** Has a route to a Service of the team. */
const PARTNER = "cat";
export const KEYS = ["old-key", "new-key"];
const { certificate } = await createAuthority("pods", new Date());

function route(site: Release, name: string, more = {}): object {
  const { rules } = httpRoute(TEAM, name, [{ type: "PathPrefix", value: `/${name}` }], {
    service: "green",
    ...more,
  }).spec;
  return site.route(name, rules);
}

function protect(site: Release, name: string, routes: string[], key = KEYS[0]): void {
  const authentication = { apiKey: { secretRef: { name } } };
  site.put({ ...secret(TEAM, name, { keys: key }), immutable: true });
  site.put(routePolicy(TEAM, name, { authentication, targetRefs: routes.map((each) => routeRef(each)) }));
}

function unprotect(site: Release, name: string): void {
  site.remove("Secret", name);
  site.remove("HAProxyRoutePolicy", name);
}

function encrypt(site: Release, name: string, services: string[]): void {
  const targetRefs = services.map((each) => ({ group: "", kind: "Service", name: each }));
  const validation = { hostname: "pod.test", caCertificateRefs: [{ group: "", kind: "ConfigMap", name: "pods" }] };
  site.put(stored(resource("BackendTLSPolicy", `${TEAM}/${name}`, { targetRefs, validation })));
}

function addService(site: Release, name: string): void {
  site.put(service(TEAM, name));
  site.put(endpoints(TEAM, "green", name));
}

/** Without the fields that an API server sets. */
const stored = (object) => ({
  ...object,
  metadata: { name: object.metadata.name, namespace: object.metadata.namespace },
});

export function createSite(): Release {
  const site = new Release(TEAM);
  site.furtherPaths = ["/private", "/reports", "/slow", "/secure", "/partner", "/new"];
  protect(site, "keys", ["private", "reports"]);
  site.put(stored(caBundle(`${TEAM}/pods`, certificate)));
  for (const name of ["secure", "shared"]) addService(site, name);
  encrypt(site, "secure", ["secure", "green-too"]);
  encrypt(site, "shared", ["shared"]);
  site.put(routePolicy(TEAM, "timeout", { backend: { timeouts: { server: "5m" } }, targetRefs: [routeRef("slow")] }));
  const from = [{ group: "gateway.networking.k8s.io", kind: "HTTPRoute", namespace: PARTNER }];
  site.put(stored(resource("ReferenceGrant", `${TEAM}/partner`, { from, to: [{ group: "", kind: "Service" }] })));
  for (const name of ["private", "reports", "slow"]) site.put(route(site, name));
  site.put(route(site, "secure", { service: "secure" }));
  const ofPartner = route(site, "partner", { backendRefs: [{ name: "shared", namespace: TEAM, port: 80 }] });
  site.put({ ...ofPartner, metadata: { name: "partner", namespace: PARTNER } });
  return site;
}

const wholeEdits = Object.entries(WHOLE_EDITS).map(([name, edit]) => [name, (site, path) => void edit(site, path)]);

/** `path` is one of the site's rules. */
export const EDITS: Record<string, (site: Release, path: string) => void> = {
  none() {},
  ...Object.fromEntries(wholeEdits),
  addRoute: (site) => site.put(route(site, "new")),
  addRouteWithKeys(site) {
    protect(site, "new", ["new"]);
    site.put(route(site, "new"));
  },
  addRouteWithTls(site) {
    addService(site, "new");
    encrypt(site, "new", ["new"]);
    site.put(route(site, "new", { service: "new" }));
  },
  addKeysToRoute: (site) => protect(site, "new", ["slow"]),
  removeKeys: (site) => unprotect(site, "keys"),
  removeRoutesWithKeys(site) {
    unprotect(site, "keys");
    for (const name of ["private", "reports"]) site.remove("HTTPRoute", name);
  },
  removeRouteAndItsTarget(site) {
    site.remove("HTTPRoute", "reports");
    protect(site, "keys", ["private"]);
  },
  retargetKeys: (site) => protect(site, "keys", ["private", "slow"]),
  renameKeys(site) {
    unprotect(site, "keys");
    protect(site, "renamed", ["private", "reports"]);
  },
  renameAndReplaceKeys(site) {
    unprotect(site, "keys");
    protect(site, "renamed", ["private", "reports"], KEYS[1]);
  },
  replaceKey: (site) => protect(site, "keys", ["private", "reports"], KEYS[1]),
  removeTimeout: (site) => site.remove("HAProxyRoutePolicy", "timeout"),
  renameTlsPolicy(site) {
    site.remove("BackendTLSPolicy", "secure");
    encrypt(site, "renamed", ["secure"]);
  },
  removeRouteAndItsTlsTarget(site) {
    site.remove("HTTPRoute", "secure");
    encrypt(site, "secure", ["green-too"]);
  },
  removePartnerRouteAndTls(site) {
    site.remove("HTTPRoute", "partner");
    site.remove("BackendTLSPolicy", "shared");
  },
  removeGrant: (site) => site.remove("ReferenceGrant", "partner"),
};

const OTHER = "bob";

export const surroundings = [
  ...(await clusterObjects()),
  { apiVersion: "v1", kind: "Namespace", metadata: { name: PARTNER } },
  ...workload(OTHER),
  keySecret(OTHER, KEYS[0]),
  ingress(OTHER, "site", ["/site"]),
  adminIngress(OTHER),
];

/** Another team's changes, each with the kind that it writes and the request that shows it. */
export const BYSTANDER_CHANGES = {
  endpoint: { object: endpoints(OTHER, "green"), resource: "endpointslices", path: "/site", answer: "green" },
  revocation: { object: keySecret(OTHER, KEYS[1]), resource: "secrets", path: "/admin", key: KEYS[0], answer: 401 },
  ingress: { object: ingress(OTHER, "new", ["/new"]), resource: "ingresses", path: "/new", answer: /blue|green/ },
};
export const BYSTANDER_HOST = `${OTHER}.test`;
