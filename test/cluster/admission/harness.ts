/** Controllers with their webhooks registered on an API server. HAProxy checks their output; there are no pods. */
import { mkdtempSync, readdirSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { pino } from "pino";
import { Agent, request } from "undici";
import { parse } from "yaml";
import { EMPTY_CONFIG, withBundledLibraries } from "../../../src/config/index.ts";
import { startController } from "../../../src/controller/index.ts";
import { startEmbeddedApi } from "../../../src/devcluster/api/index.ts";
import { createAuthority, writeIdentity } from "../../../src/devcluster/host/certificates.ts";
import { createKubeClient, directConnection, findConnection } from "../../../src/kube/index.ts";
import { until as poll } from "../../e2e/agent/harness.ts";
import { testHaproxy } from "../../support/parts.ts";
import { startRealPlane } from "../kube/real-plane.ts";

export const until = (what, condition) => poll(what, condition, 90_000);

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
  const folder = mkdtempSync(join(tmpdir(), "haptic-admission-"));
  const api = isReal ? await startRealPlane(address) : await startEmbeddedApi({ host: address });
  const url = api.url ?? `https://${address}:${api.port}`;
  const connection = isReal ? await findConnection({ kubeconfig: api.kubeconfig }) : directConnection({ server: url });
  const dispatcher = new Agent({ connect: { ca: api.ca } });
  const closers: (() => unknown)[] = [
    () => rmSync(folder, { recursive: true }),
    () => api.close(),
    () => dispatcher.close(),
  ];
  const authority = await createAuthority("test", new Date());
  writeIdentity(folder, await authority.issue([address], "server"), authority);

  /** `verb`: create, update, apply, get or delete. */
  async function send(verb, object, query = "") {
    const method = { create: "POST", update: "PUT", apply: "PATCH" }[verb] ?? verb.toUpperCase();
    const path = pathOf(object) + (verb === "create" ? "" : `/${object.metadata.name}`);
    const response = await request(`${url}${path}?fieldManager=test${verb === "apply" ? "&force=true" : ""}&${query}`, {
      method,
      dispatcher,
      headers: {
        "content-type": verb === "apply" ? "application/apply-patch+yaml" : "application/json",
        ...(isReal && { authorization: `Bearer ${api.adminToken}` }),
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

  /** Applies an object, retrying until the API server serves its kind. */
  async function put(object) {
    let reply;
    await until(
      `${object.kind} is served`,
      async () => (reply = await send("apply", object).catch(() => ({ code: 404 }))).code !== 404,
    );
    if (reply.code >= 300) throw new Error(reply.message);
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
    const kube = createKubeClient(connection);
    const controller = await startController({
      kube,
      namespace: name,
      configName: name,
      agents: { tls: { dir: folder, serverName: "unused" } },
      haproxyBinary: testHaproxy("3.4"),
      webhook: { certDir: folder, host: address, port: 0, timeoutMs: 29_000, failurePolicy },
      debugPort: 0,
      metricsPort: 0,
      metricsHost: "127.0.0.1",
      log: pino({ level: process.env.TEST_LOG ?? "silent" }),
    });
    let closed;
    const close = () => (closed ??= controller.close().then(() => kube.close()));
    closers.push(close);
    await beforeReady(controller);
    await until("the controller is ready", () => controller.ready());
    const webhookUrl = `https://${address}:${controller.webhookPort}/validate`;
    const webhook = {
      name: `${name}.example.com`,
      admissionReviewVersions: ["v1"],
      sideEffects: "None",
      timeoutSeconds: 30,
      failurePolicy,
      clientConfig: { url: webhookUrl, caBundle: btoa(authority.certificate) },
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
    return { ...controller, close, metric };
  }

  const crds = new URL("../../../crds/", import.meta.url);
  for (const file of readdirSync(crds)) await put(parse(readFileSync(new URL(file, crds), "utf8")));
  await put(service("web"));
  const close = async () => {
    for (const closer of closers.toReversed()) await closer();
  };
  return { api, folder, ca: authority.certificate, send, put, install, close };
}
