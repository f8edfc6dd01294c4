/** Watches the HAProxyTemplateConfig and the libraries in its namespace, and assembles them. */
import { fromCallback } from "xstate";
import type { AssembleReply, ConfigLoaderEvent } from "../../../machines/controller/configLoader.ts";
import { formatProblem, assembleAndCheck } from "../../engine/config/index.ts";
import type {
  Assembled,
  ConfigProblem,
  HAProxyTemplateConfig,
  HAProxyTemplateLibrary,
  Resolution,
} from "../../engine/config/index.ts";
import type { KubeClient } from "../../adapters/kube/types.ts";
import type { KubeObject } from "../../engine/stores/types.ts";

const API_VERSION = "haproxy-haptic.org/v1alpha1";

export interface LoadedConfig {
  /** Identifies the input: equal versions were assembled from the same objects. */
  readonly version: string;
  readonly generation: number;
  readonly assembled: Assembled;
  readonly warnings: readonly ConfigProblem[];
}

/** A loaded configuration with API versions resolved, and without the parts that need unavailable resources. */
export interface EffectiveConfig extends LoadedConfig {
  readonly resolution: Resolution;
}

export interface ConfigSourceOptions {
  readonly kube: KubeClient;
  readonly namespace: string;
  readonly name: string;
  readonly onLoaded: (loaded: LoadedConfig) => void;
  /** Called with the error when a watch fails, and with undefined when it recovers. */
  readonly onWatch: (resource: string, fault: string | undefined) => void;
}

export class ConfigSource {
  readonly #options: ConfigSourceOptions;
  #config: HAProxyTemplateConfig | undefined;
  readonly #libraries = new Map<string, HAProxyTemplateLibrary>();
  #loaded: LoadedConfig | undefined;
  #notifyChanged: (() => void) | undefined;

  constructor(options: ConfigSourceOptions) {
    this.#options = options;
  }

  /** The newest configuration that could be assembled. */
  get loaded(): LoadedConfig | undefined {
    return this.#loaded;
  }

  /** The live object, status included. */
  get config(): HAProxyTemplateConfig | undefined {
    return this.#config;
  }

  /** Uses the result of a status write at once, without waiting for its watch event. */
  adopt(written: KubeObject): void {
    if (this.#config !== undefined && written.metadata.uid === this.#config.metadata.uid) {
      this.#config = written as HAProxyTemplateConfig;
    }
  }

  /** Assembles and validates the configuration again although no object has changed. */
  reload(): void {
    if (this.#config !== undefined) this.#notifyChanged?.();
  }

  /**
   * Emits SOURCE.CHANGED when the spec of the configuration or of a referenced library changes. Status writes are
   * ignored.
   */
  stream() {
    return fromCallback<{ type: "unused" }>(({ sendBack }) => {
      const { kube, namespace, name } = this.#options;
      this.#notifyChanged = () => sendBack({ type: "SOURCE.CHANGED" });
      const seen = new Map<string, KubeObject>();
      const synced = { haproxytemplateconfigs: false, haproxytemplatelibraries: false };
      let reportedIdentity = "";
      const look = (): void => {
        if (!synced.haproxytemplateconfigs || !synced.haproxytemplatelibraries) return;
        const config = seen.get(`haproxytemplateconfigs/${name}`) as HAProxyTemplateConfig | undefined;
        this.#config = config;
        this.#libraries.clear();
        for (const [key, object] of seen) {
          if (key.startsWith("haproxytemplatelibraries/")) {
            this.#libraries.set(object.metadata.name, object as HAProxyTemplateLibrary);
          }
        }
        const wanted = new Set((config?.spec.libraryRefs ?? []).map((reference) => reference.name));
        const identity =
          config === undefined
            ? "gone"
            : [config, ...[...this.#libraries.values()].filter((library) => wanted.has(library.metadata.name))]
                .map(({ metadata: { name: each, uid, generation } }) => `${each} ${uid} ${generation}`)
                .sort()
                .join(",");
        if (identity === reportedIdentity) return;
        reportedIdentity = identity;
        const event: ConfigLoaderEvent = config === undefined ? { type: "SOURCE.GONE" } : { type: "SOURCE.CHANGED" };
        sendBack(event);
      };
      const follow = (resource: keyof typeof synced) => {
        let listed = new Set<string>();
        let isFaulted = false;
        return kube.listWatch({ apiVersion: API_VERSION, resource, namespace }).subscribe({
          next: (signal) => {
            if (signal.type === "FAULT" || (isFaulted && signal.type !== "RELIST")) {
              isFaulted = signal.type === "FAULT";
              this.#options.onWatch(resource, signal.type === "FAULT" ? signal.error.message : undefined);
            }
            switch (signal.type) {
              case "RELIST":
                listed = new Set();
                return;
              case "PAGE":
                for (const object of signal.objects) {
                  listed.add(`${resource}/${object.metadata.name}`);
                  seen.set(`${resource}/${object.metadata.name}`, object);
                }
                return;
              case "SYNCED":
                for (const key of seen.keys()) if (key.startsWith(`${resource}/`) && !listed.has(key)) seen.delete(key);
                synced[resource] = true;
                return look();
              case "ADDED":
              case "MODIFIED":
                seen.set(`${resource}/${signal.object.metadata.name}`, signal.object);
                return look();
              case "DELETED":
                seen.delete(`${resource}/${signal.object.metadata.name}`);
                return look();
              case "BOOKMARK":
              case "FAULT":
            }
          },
          error: (error: unknown) => {
            throw error;
          },
        });
      };
      const subscriptions = [follow("haproxytemplateconfigs"), follow("haproxytemplatelibraries")];
      return () => {
        for (const subscription of subscriptions) subscription.unsubscribe();
      };
    });
  }

  assemble(): AssembleReply {
    const config = this.#config;
    if (config === undefined) {
      return { kind: "invalid", generation: 0, message: "the configuration object was deleted" };
    }
    const generation = config.metadata.generation ?? 0;
    const checked = assembleAndCheck(config, [...this.#libraries.values()]);
    if ("state" in checked) return { kind: "held", generation, message: checked.message };
    const { assembled, problems, warnings } = checked;
    if (problems.length > 0) return { kind: "invalid", generation, message: problems.map(formatProblem).join("\n") };
    const version = `${config.metadata.uid ?? ""} ${assembled.members.join(" ")}`;
    this.#loaded = { version, generation, assembled, warnings };
    this.#options.onLoaded(this.#loaded);
    return { kind: "assembled", version, generation };
  }
}
