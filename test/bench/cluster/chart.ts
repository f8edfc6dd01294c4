/** Installs the Helm chart, which supplies the configuration, permissions, container arguments and limits of the benchmark. */
import { mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { catalog, helm } from "../../cluster/chart/render.ts";
import { TLS_GROUPS } from "../requests/peers.ts";
import { createToken, kubeconfig, patch, read, remove } from "./api.ts";
import { POD_IP } from "./objects.ts";
import { isSelected, options } from "./options.ts";
import { folder } from "./processes.ts";

const chart = join(options.checkout, "charts/haptic");

export const NAMESPACE = "haptic-system";

const reference = (apiVersion: string, kind: string, name: string) => ({
  apiVersion,
  kind,
  metadata: { name, namespace: NAMESPACE },
});

export const CONFIG = reference("haproxy-haptic.org/v1alpha1", "HAProxyTemplateConfig", "haptic");
export const LEASE = reference("coordination.k8s.io/v1", "Lease", "haptic");
export const PASSED_TESTS = reference("v1", "Secret", "haptic-passed-tests");

function chartValues() {
  const libraries = catalog
    .filter(({ name }) => options.library.includes(name) || options.library.includes("all"))
    .map(({ valuesKey }) => [valuesKey, { enabled: true }]);
  // No Service proxy runs here, so HAProxy must listen on the Gateway's own port.
  const extraContext = { tlsGroups: TLS_GROUPS, ...(options.gateway && { gateway: { service: { enabled: false } } }) };
  return {
    controller: {
      templateLibraries: Object.fromEntries(libraries),
      webhook: { objectSelector: { matchExpressions: [{ key: "unchecked", operator: "DoesNotExist" }] } },
      config: { templatingSettings: { extraContext } },
    },
  };
}

async function mountSecret(name: string): Promise<string> {
  const directory = join(folder, name);
  mkdirSync(directory);
  const { data } = await read(reference("v1", "Secret", name));
  for (const [key, value] of Object.entries(data)) writeFileSync(join(directory, key), atob(value));
  return directory;
}

/** Unlike an administrator, the service account is subject to the API server's priority and fairness limits. */
async function writeKubeconfig(): Promise<string> {
  const token = await createToken(reference("v1", "ServiceAccount", "haptic"));
  const path = join(folder, "controller.kubeconfig");
  writeFileSync(path, JSON.stringify({ ...kubeconfig, users: [{ ...kubeconfig.users[0], user: { token } }] }));
  return path;
}

const podTemplate = async (name: string) => (await read(reference("apps/v1", "Deployment", name))).spec.template;

export async function installChart() {
  const sizing = isSelected("small") ? [`--values=${chart}/values-small.yaml`] : [];
  await helm(
    ["install", "haptic", chart, `--namespace=${NAMESPACE}`, "--create-namespace", "--no-hooks", ...sizing],
    chartValues(),
  );
  await patch(
    reference("v1", "Service", "haptic"),
    { status: { loadBalancer: { ingress: [{ ip: POD_IP }] } } },
    "/status",
  );
  // The chart's webhook configuration names a Service, which is unreachable here. Its settings are reused with a URL.
  const registration = {
    apiVersion: "admissionregistration.k8s.io/v1",
    kind: "ValidatingWebhookConfiguration",
    metadata: { name: `${NAMESPACE}-haptic-webhook` },
  };
  const [{ failurePolicy, timeoutSeconds, objectSelector, matchConditions }] = (await read(registration)).webhooks;
  await remove(registration);
  return {
    config: await read(CONFIG),
    webhookSettings: { failurePolicy, timeoutSeconds, objectSelector, matchConditions },
    controllerPod: await podTemplate("haptic-controller"),
    haproxyPod: await podTemplate("haptic-haproxy"),
    controllerTls: await mountSecret("haptic-controller-tls"),
    agentTls: await mountSecret("haptic-agent-tls"),
    kubeconfig: await writeKubeconfig(),
  };
}
