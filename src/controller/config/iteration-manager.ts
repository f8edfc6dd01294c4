/** The serving iteration, and the one that was tried last. */
import type { PodCandidate } from "../../../machines/controller/events.ts";
import type { TrialReply } from "../../../machines/controller/controller.ts";
import { ControllerError } from "../../common/errors.ts";
import { candidatesOf } from "../agents/pod-candidates.ts";
import { isInconclusive } from "../isolation/first-render.ts";
import type { ConfigSource } from "./source.ts";
import { validateConfig } from "./validate.ts";
import type { Iteration, IterationDeps } from "./iteration.ts";

export class IterationManager {
  readonly #source: ConfigSource;
  readonly #deps: IterationDeps;
  readonly #agentPort: number | undefined;
  #serving: Iteration | undefined;
  /** To be installed, or refused and kept for its watches: a change of theirs may turn the verdict. */
  #tried: { readonly iteration: Iteration; readonly accepted: boolean } | undefined;
  /** Iterations that took over so far. */
  count = 0;

  constructor(source: ConfigSource, deps: IterationDeps, agentPort: number | undefined) {
    this.#source = source;
    this.#deps = deps;
    this.#agentPort = agentPort;
  }

  get serving(): Iteration | undefined {
    return this.#serving;
  }

  /** Tries the newest assembled configuration. Rejects when that could not be done, or a newer one came meanwhile. */
  async try(signal: AbortSignal): Promise<TrialReply> {
    const config = this.#source.loaded;
    if (config === undefined) throw new ControllerError("no configuration is loaded");
    const status = this.#source.config?.status;
    const wasRejected =
      status?.validationStatus === "Invalid" &&
      status.observedGeneration === config.generation &&
      !isInconclusive(status.validationMessage ?? "");
    const history = { previous: this.#serving?.inputs, http: this.#serving?.http, wasRejected };
    const { reply, iteration } = await validateConfig(config, this.#deps, history, signal);
    if (signal.aborted) {
      iteration?.release();
      throw new ControllerError("superseded by a newer configuration");
    }
    this.#dropTried();
    this.#tried = iteration === undefined ? undefined : { iteration, accepted: reply.kind === "accepted" };
    const failedAtStartup = this.#serving === undefined && reply.kind === "refused" && reply.reason === "TestsFailed";
    return failedAtStartup ? { ...reply, reason: "LoadGateFailed" } : reply;
  }

  /** Makes the accepted one the serving one, and lets the former go. */
  install(): void {
    const tried = this.#tried;
    if (tried?.accepted !== true || tried.iteration === this.#serving) return;
    this.#serving?.release();
    this.#serving = tried.iteration;
    this.count += 1;
  }

  /** Candidates among HAProxy's pods as the serving configuration (or, before there is one, the tried one) selects them. */
  candidates(): readonly PodCandidate[] | undefined {
    const iteration = this.#serving ?? this.#tried?.iteration;
    const pods = iteration?.pods();
    if (iteration === undefined || pods === undefined) return undefined;
    return candidatesOf(pods.list(), this.#agentPort ?? iteration.agentPort);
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
