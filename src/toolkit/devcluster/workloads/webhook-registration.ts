/** Keeps the ValidatingWebhookConfiguration of `haptic dev` pointed at a ready controller. */
import {
  API_VERSION,
  candidateVersions,
  CONFIG_KIND,
  type HAProxyTemplateConfigSpec,
} from "../../../engine/config/index.ts";
import type { EmbeddedApi } from "../api/index.ts";

const TYPE = { apiVersion: "admissionregistration.k8s.io/v1", kind: "ValidatingWebhookConfiguration" };
const NAME = "haptic-dev";

export class WebhookRegistration {
  readonly #objects: EmbeddedApi["objects"];
  readonly #config: { readonly name: string; readonly namespace: string };
  readonly #caBundle: string;
  readonly #readyUrls = new Set<string>();
  #applied = "";

  constructor(api: EmbeddedApi, config: { readonly name: string; readonly namespace: string }, caPem: string) {
    this.#objects = api.objects;
    this.#config = config;
    this.#caBundle = Buffer.from(caPem).toString("base64");
  }

  /**
   * Records whether a controller is ready, and updates the webhook, including its rules if the configuration has
   * changed. While no controller is ready, the webhook is removed and writes are not validated.
   */
  setReady(controllerUrl: string, isReady: boolean): void {
    if (isReady) this.#readyUrls.add(controllerUrl);
    else this.#readyUrls.delete(controllerUrl);
    const [url] = this.#readyUrls;
    const rules = url === undefined ? [] : this.#rules();
    const wanted = rules.length === 0 ? "" : JSON.stringify([url, rules]);
    if (wanted === this.#applied) return;
    this.#applied = wanted;
    if (wanted === "") return void this.#objects.delete({ ...TYPE, name: NAME });
    const webhook = {
      name: "validate.haproxy-haptic.org",
      admissionReviewVersions: ["v1"],
      sideEffects: "None",
      failurePolicy: "Fail",
      clientConfig: { url, caBundle: this.#caBundle },
      rules,
    };
    this.#objects.apply({ ...TYPE, metadata: { name: NAME }, webhooks: [webhook] });
  }

  #rules(): object[] {
    if (!this.#objects.serves(API_VERSION, CONFIG_KIND)) return [];
    const config = this.#objects.get({ apiVersion: API_VERSION, kind: CONFIG_KIND, ...this.#config });
    const { watchedResources = {} } = (config?.["spec"] ?? {}) as HAProxyTemplateConfigSpec;
    return Object.values(watchedResources)
      .filter((watched) => watched.enableValidationWebhook === true)
      .flatMap((watched) =>
        candidateVersions(watched).map((apiVersion) => {
          const [version, group = ""] = apiVersion.split("/").reverse();
          return {
            apiGroups: [group],
            apiVersions: [version],
            resources: [watched.resources],
            operations: ["CREATE", "UPDATE"],
          };
        }),
      );
  }
}
