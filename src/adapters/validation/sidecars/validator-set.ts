/**
 * Sends rendered files to the sidecars in `spec.validators`. Results are never cached: a sidecar's rules can change.
 */
import { from, lastValueFrom, mergeMap, toArray } from "rxjs";
import pLimit, { type LimitFunction } from "p-limit";
import type { Validator } from "../../../engine/config/index.ts";
import { globMatcher } from "../../../engine/templating/index.ts";
import { messageOf, ValidatorError } from "../../../common/errors.ts";
import type { PlanFile, RenderPlan } from "../../../engine/plan/types.ts";
import type { CheckPlan } from "../../../engine/render/index.ts";
import { Connections } from "./connections.ts";
import { decodeResponse, type Diagnostic, encodeRequest, type Findings, MAX_FRAME_BYTES } from "./protocol.ts";

const MAX_IN_FLIGHT = 16;
const MAX_ERRORS = 16;
const MAX_DIAGNOSTIC_LENGTH = 1_024;

export class ValidatorSet {
  readonly #sidecars: readonly Sidecar[];
  /** True if the last validation ended without a result. */
  wasInterrupted = false;

  constructor(validators: readonly Validator[]) {
    const inFlight = pLimit(MAX_IN_FLIGHT);
    this.#sidecars = validators.map((validator) => new Sidecar(validator, inFlight));
  }

  get isEmpty(): boolean {
    return this.#sidecars.length === 0;
  }

  /** Throws ValidatorError if a sidecar returns no result. */
  async check(plan: RenderPlan, signal: AbortSignal): ReturnType<CheckPlan> {
    const files = [...plan.files.values()];
    const finished = new AbortController();
    const running = AbortSignal.any([signal, finished.signal]);
    try {
      const findings = await Promise.all(this.#sidecars.map((sidecar) => sidecar.validate(files, running)));
      this.wasInterrupted = false;
      const list = (kind: keyof Findings): string[] => {
        const lines = this.#sidecars.flatMap(({ name }, index) =>
          findings[index]!.flatMap((each) => each[kind]).map((diagnostic) => format(name, diagnostic)),
        );
        return [...new Set(lines)].sort();
      };
      const errors = list("errors").slice(0, MAX_ERRORS);
      return {
        passed: errors.length === 0,
        reason: "OutputValidationFailed",
        message: errors.join("\n"),
        warnings: list("warnings"),
      };
    } catch (error) {
      signal.throwIfAborted();
      this.wasInterrupted = true;
      throw error;
    } finally {
      finished.abort();
    }
  }

  /** A check that runs the validators and, if they pass, `next`. */
  before(next: CheckPlan): CheckPlan {
    if (this.isEmpty) return next;
    return async (plan, signal) => {
      const verdict = await this.check(plan, signal);
      return verdict.passed ? { ...(await next(plan, signal)), warnings: verdict.warnings ?? [] } : verdict;
    };
  }

  /** Returns an error message for each sidecar whose socket accepts no connection. */
  async probe(): Promise<string[]> {
    const results = await Promise.allSettled(this.#sidecars.map((sidecar) => sidecar.probe()));
    return results.flatMap((result) => (result.status === "rejected" ? messageOf(result.reason) : []));
  }

  close(): void {
    for (const { connections } of this.#sidecars) connections.close();
  }
}

class Sidecar {
  readonly name: string;
  readonly connections: Connections;
  readonly #timeoutMs: number;
  readonly #maxConnections: number;
  readonly #limit: (task: () => Promise<Findings>) => Promise<Findings>;
  readonly #isConfig: (file: PlanFile) => boolean;
  readonly #isData: (file: PlanFile) => boolean;

  constructor(
    { name, socketPath, files, dataFiles = [], timeoutMs = 5_000, maxConnections = 4 }: Validator,
    inFlight: LimitFunction,
  ) {
    this.name = name;
    this.connections = new Connections(socketPath);
    this.#timeoutMs = timeoutMs;
    this.#maxConnections = maxConnections;
    const own = pLimit(maxConnections);
    this.#limit = (task) => own(() => inFlight(task));
    this.#isConfig = matchAny(files);
    this.#isData = matchAny(dataFiles);
  }

  validate(files: readonly PlanFile[], signal: AbortSignal): Promise<Findings[]> {
    const data = files.filter(this.#isData);
    const configs = files.filter((file) => this.#isConfig(file) && !this.#isData(file));
    const send = (file: PlanFile): Promise<Findings> => this.#limit(() => this.#request(file, data, signal));
    // Queueing only a few files at a time lets admission requests and the leader's renders take turns at the sidecar.
    return lastValueFrom(from(configs).pipe(mergeMap(send, this.#maxConnections), toArray()));
  }

  probe(): Promise<void> {
    return this.#withDeadline((deadline) => this.connections.probe(deadline));
  }

  async #request(file: PlanFile, data: readonly PlanFile[], signal: AbortSignal): Promise<Findings> {
    signal.throwIfAborted();
    const frame = encodeRequest(file, data);
    if (frame === undefined) {
      // Report this as an error in the output, so that the object that made it too large can be found and excluded.
      const message = `request frame exceeds maximum size of ${MAX_FRAME_BYTES} bytes`;
      return { warnings: [], errors: [{ path: file.path, line: 0, column: 0, message }] };
    }
    return this.#withDeadline(async (deadline) =>
      decodeResponse(await this.connections.exchange(frame, AbortSignal.any([signal, deadline]))),
    );
  }

  async #withDeadline<T>(call: (deadline: AbortSignal) => Promise<T>): Promise<T> {
    const deadline = AbortSignal.timeout(this.#timeoutMs);
    try {
      return await call(deadline);
    } catch (error) {
      const problem = deadline.aborted ? `validation timed out after ${this.#timeoutMs / 1_000}s` : messageOf(error);
      throw new ValidatorError(this.name, problem);
    }
  }
}

function matchAny(patterns: readonly string[]): (file: PlanFile) => boolean {
  const globs = patterns.map((pattern) => globMatcher(pattern)!);
  return ({ path }) => globs.some((matches) => matches(path));
}

function format(validator: string, { path, line, column, message }: Diagnostic): string {
  const position = line > 0 ? `:${line}${column > 0 ? `:${column}` : ""}` : "";
  const location = path === "" ? "" : `${path}${position}: `;
  return `validator ${validator}: ${location}${message}`.slice(0, MAX_DIAGNOSTIC_LENGTH).replace(/\s+/g, " ");
}
