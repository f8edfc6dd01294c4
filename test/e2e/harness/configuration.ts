/** The objects that configure a test cluster: the bundled libraries as the Helm chart installs them, or the ingress example. */
import { readFileSync } from "node:fs";
import { join, resolve } from "node:path";
import { parse } from "yaml";
import { candidateVersions, EMPTY_CONFIG, withBundledLibraries } from "../../../src/engine/config/index.ts";
import type { Authority } from "../../../src/adapters/pki/authority.ts";
import { tlsSecret } from "../../unit/examples/objects.ts";
import { scaled } from "../../support/time-factor.ts";

export const ROOT = resolve(import.meta.dirname, "../../..");
export const NAMESPACE = "default";
export const CONFIG = {
  target: { apiVersion: "haproxy-haptic.org/v1alpha1", resource: "haproxytemplateconfigs", namespace: NAMESPACE },
  name: "ingress",
} as const;
export const GATEWAY = { name: "edge", domain: "gateway.example" } as const;

/** The parts of a HAProxyTemplateConfig that tests change. Only the example has its own `haproxyConfig`. */
export interface TestConfig {
  readonly spec: {
    dataplane?: object;
    readonly templatingSettings: { readonly extraContext: Record<string, unknown> };
    readonly haproxyConfig?: { template: string };
    readonly templateSnippets: Record<string, { readonly template: string }>;
  };
}

export const exampleConfig = (): TestConfig =>
  parse(readFileSync(join(ROOT, "examples/ingress/config.yaml"), "utf8")) as TestConfig;

/** A user configuration that adds nothing to the bundled libraries. */
export const emptyConfig = (): TestConfig => ({
  ...EMPTY_CONFIG,
  metadata: { name: CONFIG.name, namespace: NAMESPACE },
  spec: { templatingSettings: { extraContext: {} }, templateSnippets: {} },
});

/** The default libraries and the named ones, followed by the configuration that refers to them. */
export function withLibraries(names: readonly string[], own: TestConfig): { libraries: object[]; config: TestConfig } {
  const { config, libraries } = withBundledLibraries(names, own);
  return { libraries: libraries.map(({ object }) => object), config };
}

/** The Gateway that all HTTPRoutes of a cluster attach to, and its certificate. */
export async function gatewayObjects(authority: Authority): Promise<object[]> {
  const { certificate, key } = await authority.issue([`*.${GATEWAY.domain}`], "server");
  const secretName = `${GATEWAY.name}-tls`;
  return [
    { ...tlsSecret(secretName, certificate, key), metadata: { name: secretName, namespace: NAMESPACE } },
    {
      apiVersion: "gateway.networking.k8s.io/v1",
      kind: "Gateway",
      metadata: { name: GATEWAY.name, namespace: NAMESPACE },
      spec: {
        gatewayClassName: "haptic",
        listeners: [
          { name: "http", protocol: "HTTP", port: 80, allowedRoutes: { namespaces: { from: "All" } } },
          { name: "https", protocol: "HTTPS", port: 443, tls: { certificateRefs: [{ name: secretName }] } },
        ],
      },
    },
  ];
}

/** How long the API server waits for the webhook. Kubernetes allows 30 s at most. */
export const WEBHOOK_SECONDS: number = Math.min(30, scaled(10));
/** The controller's own limit for a review, which ends earlier. */
export const ADMISSION_MS: number = 900 * WEBHOOK_SECONDS;

/**
 * Builds the webhook registration that sends the validated kinds to one controller. Writes are admitted while the
 * controller is down, unless `settings`, which overrides the webhook's fields, sets another `failurePolicy`.
 */
export function webhookRegistration(config: TestConfig, url: string, authority: Authority, settings = {}): object {
  const rules = Object.values(config.spec.watchedResources ?? {})
    .filter((watched) => watched.enableValidationWebhook === true)
    .flatMap((watched) =>
      candidateVersions(watched).map((apiVersion) => {
        const [version, group = ""] = apiVersion.split("/").reverse();
        const operations = ["CREATE", "UPDATE"];
        return { apiGroups: [group], apiVersions: [version], resources: [watched.resources], operations };
      }),
    );
  return {
    apiVersion: "admissionregistration.k8s.io/v1",
    kind: "ValidatingWebhookConfiguration",
    metadata: { name: "haptic" },
    webhooks: [
      {
        name: "validate.haproxy-haptic.org",
        admissionReviewVersions: ["v1"],
        sideEffects: "None",
        failurePolicy: "Ignore",
        clientConfig: { url, caBundle: Buffer.from(authority.certificate).toString("base64") },
        rules,
        ...settings,
      },
    ],
  };
}
