/** Asks the API server whether the controller's service account has the permissions that it needs. */
import { API_VERSION, watchSpecs } from "../../../engine/config/index.ts";
import { error, type Finding } from "../../../diagnosis/findings/index.ts";
import type { Release } from "../release.ts";

const REVIEWS = { apiVersion: "authorization.k8s.io/v1", resource: "subjectaccessreviews" };

interface Permission {
  readonly apiVersion: string;
  /** May name a subresource, as in `haproxycfgs/status`. */
  readonly resource: string;
  readonly verbs: readonly string[];
  /** "" means all namespaces. */
  readonly namespace: string;
}

const FILES = ["haproxymapfiles", "haproxygeneralfiles", "haproxycrtlistfiles"];

/** The permissions that the controller needs in the release's namespace. */
const OWN: readonly (readonly [apiVersion: string, resources: readonly string[], verbs: readonly string[]])[] = [
  [API_VERSION, ["haproxytemplateconfigs", "haproxytemplatelibraries"], ["list", "watch"]],
  [API_VERSION, ["haproxycfgs"], ["get", "create", "patch"]],
  [API_VERSION, FILES, ["get", "list", "create", "delete"]],
  [API_VERSION, ["haproxytemplateconfigs", "haproxycfgs", ...FILES].map((name) => `${name}/status`), ["patch"]],
  ["v1", ["pods"], ["list", "watch"]],
  ["v1", ["secrets"], ["get", "list", "create", "patch", "delete"]],
  ["events.k8s.io/v1", ["events"], ["create", "patch"]],
  ["coordination.k8s.io/v1", ["leases"], ["get", "watch", "update"]],
];

async function requiredPermissions(release: Release): Promise<Permission[]> {
  const { assembled, resolution } = await release.resolved();
  const watches = watchSpecs(assembled.spec).filter(({ alias }) => !resolution.missing.includes(alias));
  const all = [
    ...OWN.flatMap(([apiVersion, resources, verbs]) =>
      resources.map((resource) => ({ apiVersion, resource, verbs, namespace: release.namespace })),
    ),
    ...watches.flatMap(({ target, namespaces = [""], onDemand }) =>
      namespaces.map((namespace) => ({ ...target, verbs: [...(onDemand ? ["get"] : []), "list", "watch"], namespace })),
    ),
  ];
  return [...new Map(all.map((permission) => [JSON.stringify(permission), permission])).values()];
}

export async function* checkRbac(release: Release): AsyncGenerator<Finding> {
  const account = (await release.controller()).spec.template.spec.serviceAccountName ?? "default";
  const subject = {
    user: `system:serviceaccount:${release.namespace}:${account}`,
    groups: ["system:serviceaccounts", `system:serviceaccounts:${release.namespace}`, "system:authenticated"],
  };
  const isAllowed = async (resourceAttributes: object): Promise<boolean> => {
    const spec = { ...subject, resourceAttributes };
    const review = { apiVersion: REVIEWS.apiVersion, kind: "SubjectAccessReview", metadata: { name: "" }, spec };
    const { status } = await release.kube.create(REVIEWS, review, { signal: release.signal });
    return (status as { allowed: boolean }).allowed;
  };
  for (const { apiVersion, resource: path, verbs, namespace } of await requiredPermissions(release)) {
    const group = apiVersion.includes("/") ? apiVersion.split("/")[0] : "";
    const [resource, subresource] = path.split("/");
    const allowed = await Promise.all(
      verbs.map((verb) => isAllowed({ group, resource, subresource, verb, namespace })),
    );
    const denied = verbs.filter((_, index) => !allowed[index]).join(", ");
    if (denied === "") continue;
    yield error(
      "PermissionMissing",
      `ServiceAccount ${release.namespace}/${account}`,
      `It cannot ${denied} ${path} in ${namespace === "" ? "all namespaces" : `namespace ${namespace}`}.`,
      `Restore the chart's roles with \`helm upgrade\`, or grant {apiGroups: ["${group}"], resources: [${path}], verbs: [${denied}]}.`,
    );
  }
}
