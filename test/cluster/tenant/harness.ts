/** The chart on a real kube-apiserver, without a controller. The teams `dev` and `payroll` have routes on it. */
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { parse } from "yaml";
import { Folder } from "../../e2e/cli/harness.ts";
import { endpointSlice, ingress, service } from "../../libraries/harness/index.ts";
import { missingHaproxy } from "../../support/parts.ts";
import { HelmCluster, missingParts } from "../chart/helm-cluster.ts";

export const missing = missingParts ?? missingHaproxy("3.4");
export const GATEWAY_API = "gateway.networking.k8s.io/v1";
const RBAC = "rbac.authorization.k8s.io/v1";

export const annotated = (annotations) =>
  Object.fromEntries(Object.entries(annotations).map(([name, value]) => [`haproxy-haptic.org/${name}`, value]));

/** An Ingress for `NAME.test`. */
export const site = (id, backend, annotations = {}, spec = {}) =>
  ingress(
    id,
    { [`${id.split("/")[1]}.test/app`]: backend },
    { ingressClassName: "haptic", ...spec },
    annotated(annotations),
  );

export const withPod = (id, address, ready = true) => [
  service(id, { selector: { app: "web" }, ports: [{ name: "http", port: 80 }] }),
  endpointSlice(id, { endpoints: [{ addresses: [address], conditions: { ready } }] }),
];

export class TenantCluster {
  helm = new HelmCluster();
  folder = new Folder();
  release = this.helm.release("helm", "edge");

  async start(address, values) {
    await this.helm.start(address);
    this.helm.defineGatewayApi();
    this.helm.plane.defineKinds(GATEWAY_API, ["HTTPRoute", "ReferenceGrant"], { hasStatus: false });
    this.install(values);
    this.put(
      ...["dev", "payroll"].map((name) => ({ apiVersion: "v1", kind: "Namespace", metadata: { name } })),
      ...withPod("dev/web", "10.1.0.1"),
      ...withPod("dev/crashing", "10.1.0.2", false),
      site("dev/shop", "web"),
      site("dev/office", "web", { "allowlist-source-range": "10.0.0.0/8" }),
      site("dev/crash", "crashing"),
      site("dev/typo", "wbe"),
      ...withPod("payroll/salaries", "10.2.0.1"),
      site("payroll/wages", "salaries"),
      ingress("payroll/bonus", { "shop.test/bonus": "absent" }, { ingressClassName: "haptic" }),
    );
  }

  /** No controller answers the webhook. */
  install(values = {}) {
    this.release.upgrade({ ...values, controller: { ...values.controller, webhook: { enabled: false } } });
  }

  /** The builders invent a UID, which the API server would take for a precondition. */
  put(...objects) {
    const items = objects.map((object) => ({ ...object, metadata: { ...object.metadata, uid: undefined } }));
    this.helm.kubectl("apply --server-side --validate=false -f -", { apiVersion: "v1", kind: "List", items });
  }

  /** Creates a service account of `dev` that may read these resources in `namespace`. Returns its `haptic`. */
  addUser(name, resources, namespace = "dev") {
    const metadata = { name, namespace };
    this.put(
      { apiVersion: "v1", kind: "ServiceAccount", metadata: { name, namespace: "dev" } },
      { apiVersion: RBAC, kind: "Role", metadata, rules: [{ apiGroups: ["*"], resources, verbs: ["get", "list"] }] },
      {
        apiVersion: RBAC,
        kind: "RoleBinding",
        metadata,
        roleRef: { apiGroup: "rbac.authorization.k8s.io", kind: "Role", name },
        subjects: [{ kind: "ServiceAccount", name, namespace: "dev" }],
      },
    );
    const config = parse(readFileSync(this.helm.plane.kubeconfig, "utf8"));
    config.users[0].user = { token: this.helm.kubectl(`create token ${name} -n dev`).trim() };
    const path = join(this.folder.path, `${name}.kubeconfig`);
    writeFileSync(path, JSON.stringify(config));
    return this.#commandFor(path);
  }

  get admin() {
    return this.#commandFor(this.helm.plane.kubeconfig);
  }

  /** The result has `json` if the command has `-o json`. */
  #commandFor(kubeconfig) {
    const run = async (command) => {
      const ran = await this.folder.call([...command.split(" "), `--kubeconfig=${kubeconfig}`]);
      return { ...ran, json: command.includes("-o json") && ran.out !== "" ? JSON.parse(ran.out) : undefined };
    };
    return Object.assign(run, { kubeconfig });
  }

  async close() {
    await this.helm.plane?.close();
    this.folder.remove();
  }
}
