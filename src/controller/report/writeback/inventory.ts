/**
 * Records the kinds that this configuration has written to, in `status.writeBack`. A later leader looks there for
 * objects to clean up.
 *
 * A kind may disappear from the templates while no controller runs. Finding its objects without an inventory would
 * require permission to list every kind, so a kind is recorded before its first write.
 */
import { ControllerError } from "../../../common/errors.ts";
import type { KubeClient } from "../../../adapters/kube/types.ts";
import { sameJson } from "../../../engine/stores/index.ts";
import type { ConfigSource } from "../../config/source.ts";
import { API_VERSION } from "../../ports.ts";
import type { Scope } from "./types.ts";
import { asList, getPath } from "../../../common/json.ts";

export class Inventory {
  readonly #kube: KubeClient;
  readonly #source: ConfigSource;
  readonly #field: "resources" | "statuses";
  #saved: { readonly uid: string | undefined; readonly scopes: readonly Scope[] } | undefined;

  constructor(kube: KubeClient, source: ConfigSource, field: "resources" | "statuses") {
    this.#kube = kube;
    this.#source = source;
    this.#field = field;
  }

  load(): readonly Scope[] {
    const { config } = this.#source;
    if (this.#saved !== undefined && this.#saved.uid === config?.metadata.uid) return this.#saved.scopes;
    return asList(getPath(config, "status", "writeBack", this.#field)) as Scope[];
  }

  /**
   * Saves the list with a merge patch. If the installed CRD lacks the field, the API server then drops it instead of
   * rejecting the write.
   */
  async save(scopes: readonly Scope[], signal: AbortSignal): Promise<void> {
    if (sameJson(scopes, this.load())) return;
    const { config } = this.#source;
    if (config === undefined) throw new ControllerError("the HAProxyTemplateConfig was deleted");
    const { name, namespace = "", uid } = config.metadata;
    const target = { apiVersion: API_VERSION, resource: "haproxytemplateconfigs", namespace };
    await this.#kube.mergePatch(
      target,
      name,
      { status: { writeBack: { [this.#field]: scopes } } },
      { subresource: "status", signal },
    );
    this.#saved = { uid, scopes };
  }
}
