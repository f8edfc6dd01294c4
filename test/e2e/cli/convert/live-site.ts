/** Hosts of three teams, with the answers that they must give throughout a move. */
import { ingress, issue, secret, startBackend, workload } from "../../../libraries/harness/index.ts";
import { native, nginx } from "./site.ts";

export const NAMESPACES = ["infra", "shop", "blog", "docs"];
export const OFFICE = "127.0.0.9";

const issued = { "cert-manager.io/cluster-issuer": "acme" };
const office = { "allowlist-source-range": `${OFFICE}/32` };
const tls = (secretName: string, ...hosts: string[]) => ({ tls: [{ hosts, secretName }] });

export const INGRESSES = [
  ingress("shop/home", { "shop.test/": "web" }, tls("shop", "shop.test", "www.shop.test"), {
    ...issued,
    ...native({ "https-redirect": "true", "apex-www-redirect": "true" }),
  }),
  ingress("shop/admin", { "~shop.test/admin": "api" }, {}, nginx({ "whitelist-source-range": `${OFFICE}/32` })),
  ingress("shop/canary", { "shop.test/": "api" }, {}, native({ canary: "true", "canary-by-header": "X-Canary" })),
  ingress("shop/staff", { "staff.test/": "web" }, tls("staff", "staff.test"), {
    ...issued,
    ...native({ "host-defaults": "true", ...office }),
  }),
  ingress("shop/payroll", { "staff.test/payroll": "api" }),

  ingress("blog/home", { "blog.test/": "web", "plain.test/": "web" }, tls("blog", "blog.test"), issued),
  ingress("blog/drafts", { "blog.test/drafts": "web" }, tls("blog", "blog.test"), { ...issued, ...native(office) }),
  ingress("docs/manual", { "blog.test/manual": "web" }),
  ingress("docs/previews", { "*.preview.test/": "web" }),
  ingress("blog/preview", { "blog.preview.test/": "web" }),
  // Routes have no such setting, so this host stays.
  ingress("docs/legacy", { "legacy.test/old": "web" }, {}, { "traefik.ingress.kubernetes.io/router.priority": "1" }),
  ingress("docs/beside", { "legacy.test/": "web" }, {}, native(office)),
];

/** A request, and the Service that answers it or the status, and the certificate's common name. */
export const ANSWERS = [
  [{ host: "shop.test" }, 308],
  [{ host: "shop.test", tls: true }, "shop/web", "shop.test"],
  [{ host: "shop.test", tls: true, headers: { "x-canary": "always" } }, "shop/api", "shop.test"],
  [{ host: "www.shop.test", tls: true }, 308, "shop.test"],
  [{ host: "shop.test", tls: true, path: "/admin" }, 403, "shop.test"],
  [{ host: "shop.test", tls: true, path: "/admin.php" }, 403, "shop.test"],
  [{ host: "shop.test", tls: true, path: "/admin.php", from: OFFICE }, "shop/api", "shop.test"],
  [{ host: "staff.test", tls: true }, 403, "staff.test"],
  [{ host: "staff.test", tls: true, path: "/payroll" }, 403, "staff.test"],
  [{ host: "staff.test", tls: true, path: "/payroll", from: OFFICE }, "shop/api", "staff.test"],
  [{ host: "blog.test", tls: true }, "blog/web", "blog.test"],
  [{ host: "blog.test", tls: true, path: "/drafts" }, 403, "blog.test"],
  [{ host: "blog.test", tls: true, path: "/manual" }, "docs/web", "blog.test"],
  [{ host: "plain.test" }, "blog/web"],
  [{ host: "plain.test", tls: true }, "blog/web", "default"],
  [{ host: "a.preview.test" }, "docs/web"],
  [{ host: "blog.preview.test" }, "blog/web"],
  [{ host: "legacy.test" }, 403],
  [{ host: "legacy.test", path: "/old" }, "docs/web"],
] as const;

/** `address` is that of the pods. */
export async function references(address: string): Promise<object[]> {
  const pods = await Promise.all(
    ["shop/web", "shop/api", "blog/web", "docs/web"].map((name) => startBackend(name, { address })),
  );
  return [
    ...pods.flatMap((pod) => workload(pod)),
    secret("default-certificate", await issue(["default"])),
    secret("shop/shop", await issue(["shop.test", "www.shop.test"])),
    secret("shop/staff", await issue(["staff.test"])),
    secret("blog/blog", await issue(["blog.test"])),
  ];
}

const crd = (kind: string, scope: string, plural = `${kind.toLowerCase()}s`) => ({
  apiVersion: "apiextensions.k8s.io/v1",
  kind: "CustomResourceDefinition",
  metadata: { name: `${plural}.cert-manager.io` },
  spec: {
    group: "cert-manager.io",
    scope,
    names: { kind, plural },
    versions: [
      {
        name: "v1",
        served: true,
        storage: true,
        schema: { openAPIV3Schema: { type: "object", "x-kubernetes-preserve-unknown-fields": true } },
      },
    ],
  },
});
export const CERT_MANAGER_CRDS = [crd("Certificate", "Namespaced"), crd("ClusterIssuer", "Cluster")];

/** The issuer, and a Certificate in a namespace that has no routes. */
export const CERT_MANAGER_OBJECTS = [
  {
    apiVersion: "cert-manager.io/v1",
    kind: "ClusterIssuer",
    metadata: { name: "acme" },
    spec: { acme: { solvers: [{ http01: { ingress: {} } }] } },
  },
  {
    apiVersion: "cert-manager.io/v1",
    kind: "Certificate",
    metadata: { name: "central", namespace: "infra" },
    spec: { secretName: "central", dnsNames: ["plain.test"], issuerRef: { kind: "ClusterIssuer", name: "acme" } },
  },
];

/** What cert-manager creates for a stored Ingress, unless a Certificate of that name exists. */
export function certificatesOf({ metadata: { name, namespace, uid, annotations }, spec }): object[] {
  const issuer = annotations?.["cert-manager.io/cluster-issuer"];
  const ownerReferences = [{ apiVersion: "networking.k8s.io/v1", kind: "Ingress", name, uid, controller: true }];
  return (issuer === undefined ? [] : spec.tls).map(({ secretName, hosts }) => ({
    apiVersion: "cert-manager.io/v1",
    kind: "Certificate",
    metadata: { name: secretName, namespace, ownerReferences },
    spec: { secretName, dnsNames: hosts, issuerRef: { kind: "ClusterIssuer", name: issuer } },
  }));
}
