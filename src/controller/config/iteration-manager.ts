/** Holds the active iteration (a configuration with its watches and render cache) and the one that was tested last. */
import type { PodCandidate } from "../../../machines/controller/events.ts";
import type { TrialReply } from "../../../machines/controller/controller.ts";
import { ControllerError, KubeError } from "../../common/errors.ts";
import { candidatesOf } from "../watch/pod-candidates.ts";
import type { ConfigSource, LoadedConfig } from "./source.ts";
import { validateConfig } from "./validate.ts";
import type { Iteration, IterationDeps } from "./iteration.ts";
import { isAboutAccess } from "../watch/watch-requests.ts";
import { READ_FAILED, isInconclusive } from "../faults/inconclusive.ts";

function explainFailedRead(error: unknown): never {
  throw error instanceof KubeError ? new ControllerError(`${READ_FAILED}: ${error.message}`, { cause: error }) : error;
}

export class IterationManager {
  readonly #source: ConfigSource;
  readonly #deps: IterationDeps;
  readonly #agentPort: number | undefined;
  #serving: Iteration | undefined;
  /** The active configuration, before its API versions were resolved. */
  #servingConfig: LoadedConfig | undefined;
  /**
   * Either accepted and about to be activated, or rejected and kept for its watches, because a changed object may make
   * it valid.
   */
  #tried: { readonly iteration: Iteration; readonly config: LoadedConfig; readonly accepted: boolean } | undefined;
  /** The number of iterations activated so far. */
  count = 0;

  constructor(source: ConfigSource, deps: IterationDeps, agentPort: number | undefined) {
    this.#source = source;
    this.#deps = deps;
    this.#agentPort = agentPort;
  }

  get serving(): Iteration | undefined {
    return this.#serving;
  }

  /**
   * Tests the newest assembled configuration. Rejects if the test could not run, or a newer configuration superseded
   * it.
   */
  try(signal: AbortSignal): Promise<TrialReply> {
    return this.#try(this.#source.loaded, signal);
  }

  /** Whether the served APIs have changed since the active configuration was last tested. */
  async isOutdated(signal: AbortSignal): Promise<boolean> {
    return this.#servingConfig !== undefined && this.#deps.resolver.isOutdated(this.#servingConfig.assembled, signal);
  }

  /** Tests the active configuration against the served APIs. It stays outdated if the test could not run. */
  async rebuild(signal: AbortSignal): Promise<TrialReply> {
    const config = this.#servingConfig;
    try {
      return await this.#try(config, signal);
    } catch (error) {
      if (config !== undefined) this.#deps.resolver.markOutdated(config.assembled);
      throw error;
    }
  }

  async #try(config: LoadedConfig | undefined, signal: AbortSignal): Promise<TrialReply> {
    if (config === undefined) throw new ControllerError("no configuration is loaded");
    const status = this.#source.config?.status;
    const wasRejected =
      config !== this.#servingConfig &&
      status?.validationStatus === "Invalid" &&
      status.observedGeneration === config.generation &&
      !isInconclusive(status.validationMessage ?? "") &&
      !isAboutAccess(status.validationMessage ?? "");
    const history = {
      previous: this.#serving?.inputs,
      service: this.#serving?.service,
      http: this.#serving?.http,
      changes: this.#serving?.changes,
      wasRejected,
    };
    const { reply, iteration } = await validateConfig(config, this.#deps, history, signal).catch(explainFailedRead);
    if (signal.aborted) {
      iteration?.release();
      throw new ControllerError("superseded by a newer configuration");
    }
    this.#dropTried();
    this.#tried = iteration === undefined ? undefined : { iteration, config, accepted: reply.kind === "accepted" };
    const failedAtStartup = this.#serving === undefined && reply.kind === "rejected" && reply.reason === "TestsFailed";
    return failedAtStartup ? { ...reply, reason: "LoadGateFailed" } : reply;
  }

  /** Activates the accepted iteration and releases the previous one. */
  install(): void {
    const tried = this.#tried;
    if (tried?.accepted !== true || tried.iteration === this.#serving) return;
    // The lists may have changed during the validation.
    if (this.#serving !== undefined) tried.iteration.http.store.inheritLists(this.#serving.http.store);
    this.#serving?.release();
    this.#serving = tried.iteration;
    this.#servingConfig = tried.config;
    this.count += 1;
  }

  /** Returns the candidate HAProxy pods of the active configuration, or of the tested one while none is active. */
  candidates(): readonly PodCandidate[] | undefined {
    const iteration = this.#serving ?? this.#tried?.iteration;
    const pods = iteration?.ownPods();
    if (iteration === undefined || pods === undefined) return undefined;
    return candidatesOf(pods, this.#agentPort ?? iteration.agentPort);
  }

  close(): void {
    this.#dropTried();
    this.#serving?.release();
    this.#serving = undefined;
  }

  #dropTried(): void {
    if (this.#tried?.iteration !== this.#serving) this.#tried?.iteration.release();
    this.#tried = undefined;
  }
}
