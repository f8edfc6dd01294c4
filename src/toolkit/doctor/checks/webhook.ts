/** Checks that the API server can call the admission webhook. */
import { parseCertificates } from "../../../common/pem.ts";
import type { KubeObject } from "../../../engine/stores/index.ts";
import { error, type Finding, nameOf, warning } from "../../../diagnosis/findings/index.ts";
import { INSTANCE_LABEL, type Release } from "../release.ts";
import { type EndpointSlice, hasReadyEndpoint, SERVICE_NAME_LABEL } from "../services.ts";
import { isTrusted, readTlsSecret } from "../tls-secret.ts";
import { controllerFlag, mountedSecret } from "../workloads.ts";

const REGISTRATIONS = { apiVersion: "admissionregistration.k8s.io/v1", resource: "validatingwebhookconfigurations" };

interface Registration extends KubeObject {
  readonly webhooks?: readonly {
    readonly name: string;
    readonly failurePolicy: string;
    readonly clientConfig: { readonly caBundle?: string; readonly service?: { namespace: string; name: string } };
  }[];
}

async function findServiceProblem(release: Release, name: string): Promise<string | undefined> {
  if ((await release.get(release.target("v1", "services"), name)) === undefined) return "does not exist";
  const slices = await release.list<EndpointSlice>(release.target("discovery.k8s.io/v1", "endpointslices"), {
    [SERVICE_NAME_LABEL]: name,
  });
  return slices.some(hasReadyEndpoint) ? undefined : "has no ready endpoints";
}

export async function* checkWebhook(release: Release): AsyncGenerator<Finding> {
  const deployment = await release.controller();
  const { spec } = deployment.spec.template;
  const directory = controllerFlag(spec, "--webhook-cert-dir", "WEBHOOK_CERT_DIR") ?? "";
  if (directory === "") return;
  const instance = deployment.metadata.labels?.[INSTANCE_LABEL];
  const hooks = (
    await release.list<Registration>(REGISTRATIONS, instance === undefined ? {} : { [INSTANCE_LABEL]: instance })
  )
    .flatMap((registration) => (registration.webhooks ?? []).map((hook) => ({ registration, ...hook })))
    .filter(
      ({ name, clientConfig }) =>
        name.endsWith(".haproxy-haptic.org") && clientConfig.service?.namespace === release.namespace,
    );
  if (hooks.length === 0) {
    return yield warning(
      "WebhookNotRegistered",
      nameOf("Deployment", deployment),
      "No ValidatingWebhookConfiguration points to its webhook, so invalid objects are admitted.",
      "Restore it with `helm upgrade`.",
    );
  }
  const secretName = mountedSecret(spec, "run", directory);
  const secret = secretName === undefined ? undefined : await readTlsSecret(release, secretName);
  for (const group of Map.groupBy(hooks, ({ clientConfig }) => JSON.stringify(clientConfig)).values()) {
    const { registration, clientConfig } = group[0]!;
    const object = nameOf("ValidatingWebhookConfiguration", registration);
    const failsClosed = group.some(({ failurePolicy }) => failurePolicy === "Fail");
    const effect = failsClosed ? "Writes of validated objects fail." : "Objects are admitted without validation.";
    const { name, namespace } = clientConfig.service!;
    const problem = await findServiceProblem(release, name);
    if (problem !== undefined) {
      yield error(
        "WebhookUnavailable",
        object,
        `Service ${namespace}/${name} ${problem}. ${effect}`,
        "Get a controller pod ready, or restore the Service with `helm upgrade`.",
      );
    }
    // The certificates check reports an unusable Secret.
    if (secret?.chain[0] === undefined) continue;
    const host = `${name}.${namespace}.svc`;
    const fix = "Run `helm upgrade`. With cert-manager, check its Certificate and the CA injector.";
    if (!isTrusted(secret.chain, parseCertificates(Buffer.from(clientConfig.caBundle ?? "", "base64")))) {
      yield error("WebhookUntrusted", object, `Its caBundle does not trust ${secret.object}. ${effect}`, fix);
    } else if (secret.chain[0].checkHost(host, { subject: "never" }) === undefined) {
      yield error("WebhookUntrusted", object, `${secret.object} is not valid for ${host}. ${effect}`, fix);
    }
  }
}
