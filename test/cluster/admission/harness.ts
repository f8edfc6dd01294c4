/** Controllers with their webhooks registered on an API server. HAProxy checks their output; there are no pods. */
import { Agent, request } from "undici";
import { EMPTY_CONFIG, withBundledLibraries } from "../../../src/engine/config/index.ts";
import { InProcessCluster } from "../../e2e/harness/in-process.ts";
import { until } from "../../support/poll.ts";
import { startRealPlane } from "../kube/real-plane.ts";

export const ingress = (
  name,
  { namespace = "default", className = "a", hosts = [`${name}.test`], service = "web", ...metadata } = {},
) => ({
  apiVersion: "networking.k8s.io/v1",
  kind: "Ingress",
  metadata: { name, namespace, ...metadata },
  spec: {
    ingressClassName: className,
    rules: hosts.map((host) => ({
      host,
      http: {
        paths: [{ path: "/", pathType: "Prefix", backend: { service: { name: service, port: { number: 80 } } } }],
      },
    })),
  },
});

export const service = (name, namespace = "default") => ({
  apiVersion: "v1",
  kind: "Service",
  metadata: { name, namespace },
  spec: { clusterIP: "None", ports: [{ name: "http", port: 80 }] },
});

function pathOf({ apiVersion, kind, metadata: { namespace } }) {
  const plural = `${kind.toLowerCase().replace(/s$/, "se").replace(/y$/, "ie")}s`;
  return `/${apiVersion === "v1" ? "api" : "apis"}/${apiVersion}${namespace ? `/namespaces/${namespace}` : ""}/${plural}`;
}

/** `address` is a loopback address that no other test uses. */
export async function startCluster(address, isReal = false) {
  const cluster = await new InProcessCluster().open(isReal ? await startRealPlane(address) : address);
  const { url, plane, identities, webhookCertDir } = cluster;
  const dispatcher = new Agent({ connect: { ca: plane?.ca } });
  const put = (object) => cluster.apply(object);

  /** `verb`: create, update, apply, get or delete. */
  async function send(verb, object, query = "") {
    const method = { create: "POST", update: "PUT", apply: "PATCH" }[verb] ?? verb.toUpperCase();
    const path = pathOf(object) + (verb === "create" ? "" : `/${object.metadata.name}`);
    const response = await request(`${url}${path}?fieldManager=test${verb === "apply" ? "&force=true" : ""}&${query}`, {
      method,
      dispatcher,
      headers: {
        "content-type": verb === "apply" ? "application/apply-patch+yaml" : "application/json",
        ...(isReal && { authorization: `Bearer ${plane.adminToken}` }),
      },
      body: method.startsWith("P") ? JSON.stringify(object) : undefined,
    });
    const body = await response.body.json();
    return {
      code: response.statusCode,
      body,
      message: body.message,
      warnings: [response.headers.warning ?? []].flat().join("\n"),
    };
  }

  /** The bundled libraries for the IngressClass `name`, in the namespace `name`. Objects labelled `unchecked` skip the webhook. */
  async function install(name, spec = {}, { beforeReady = async () => {}, failurePolicy = "Fail" } = {}) {
    const metadata = { name };
    const ingressController = `example.com/${name}`;
    await put({ apiVersion: "v1", kind: "Namespace", metadata });
    await put({
      apiVersion: "networking.k8s.io/v1",
      kind: "IngressClass",
      metadata,
      spec: { controller: ingressController },
    });
    const { config, libraries } = withBundledLibraries(["default"], {
      ...EMPTY_CONFIG,
      metadata: { name, namespace: name },
      spec: { templatingSettings: { extraContext: { ingressController } }, ...spec },
    });
    for (const { object } of libraries) await put({ ...object, spec: { ...object.spec, validationTests: undefined } });
    await put(config);
    const controller = await cluster.startReplica({
      namespace: name,
      configName: name,
      webhook: { certDir: webhookCertDir, host: address, port: 0, timeoutMs: 29_000, failurePolicy },
      debugPort: 0,
      metricsPort: 0,
      metricsHost: "127.0.0.1",
    });
    await beforeReady(controller);
    await until("the controller is ready", () => controller.ready());
    const webhookUrl = `https://${address}:${controller.webhookPort}/validate`;
    const webhook = {
      name: `${name}.example.com`,
      admissionReviewVersions: ["v1"],
      sideEffects: "None",
      timeoutSeconds: 30,
      failurePolicy,
      clientConfig: { url: webhookUrl, caBundle: btoa(identities.authority.certificate) },
      objectSelector: { matchExpressions: [{ key: "unchecked", operator: "DoesNotExist" }] },
      rules: [
        {
          apiGroups: ["networking.k8s.io"],
          apiVersions: ["v1"],
          resources: ["ingresses"],
          operations: ["CREATE", "UPDATE"],
        },
      ],
    };
    await put({
      apiVersion: "admissionregistration.k8s.io/v1",
      kind: "ValidatingWebhookConfiguration",
      metadata,
      webhooks: [webhook],
    });
    const metric = async (prefix) => {
      const text = await (await fetch(`http://127.0.0.1:${controller.metricsPort}/metrics`)).text();
      const samples = text.split("\n").filter((line) => line.startsWith(prefix));
      return samples.reduce((sum, line) => sum + Number(line.split(" ").at(-1)), 0);
    };
    await until("the API server calls the webhook", async () => {
      await send("create", ingress("probe", { className: name }), "dryRun=All");
      return (await metric("haptic_webhook_requests_total")) > 0;
    });
    return { ...controller, metric };
  }

  await put(service("web"));
  const close = async () => {
    await dispatcher.close();
    await cluster.close();
  };
  return { folder: cluster.root, plane, send, put, install, close };
}
