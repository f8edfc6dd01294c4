/**
 * Renders and validates newly fetched HTTP content without deploying it. All these trial renders use the same
 * Kubernetes objects.
 */
import type { Contents, ContentStore } from "../../adapters/httpcontent/index.ts";
import type {
  CheckPlan,
  ExternalRead,
  HttpRequest,
  IsolatedFault,
  RenderContext,
  RenderTransaction,
  TransactionSource,
} from "../../engine/render/index.ts";
import type { AcceptedInputs } from "../isolation/accepted-inputs.ts";

export interface TrialDeps {
  readonly service: TransactionSource;
  readonly inputs: AcceptedInputs;
  readonly check: CheckPlan;
}

export const requestsOf = (reads: readonly ExternalRead[]): HttpRequest[] =>
  reads.flatMap(({ source, request }) => (source === "http" ? (request as HttpRequest) : []));

const faultKey = ({ source, id, problem }: IsolatedFault): string => `${source}\0${id}\0${problem.template}`;

export class ContentTrials {
  /** Keys of the requests that any trial made. */
  readonly requested = new Set<string>();
  readonly #deps: TrialDeps;
  readonly #store: ContentStore;
  readonly #signal: AbortSignal;
  readonly #context: RenderContext;
  #baseline: RenderTransaction | undefined;

  constructor(deps: TrialDeps, store: ContentStore, signal: AbortSignal) {
    this.#deps = deps;
    this.#store = store;
    this.#signal = signal;
    this.#context = deps.inputs.context();
  }

  /** The first render is the baseline of the others. */
  async render(contents: Contents, snapshot = this.#context.snapshot): Promise<RenderTransaction> {
    const context = { ...this.#context, snapshot, external: this.#store.view(contents) };
    const transaction = await (this.#baseline ?? this.#deps.service).begin(context, this.#signal);
    this.#baseline ??= transaction;
    for (const { key } of requestsOf(transaction.externalReads())) this.requested.add(key);
    return transaction;
  }

  /** Why a render is invalid, if it is. A snippet that fails counts unless it fails in the baseline too. */
  async findProblem({ outcome: { result, problems, isolated } }: RenderTransaction): Promise<string | undefined> {
    if (result === undefined) return problems.map(({ text }) => text).join("\n");
    const known = new Set(this.#baseline?.outcome.isolated.map(faultKey));
    const broken = isolated.find((fault) => !known.has(faultKey(fault)));
    if (broken !== undefined) return broken.problem.text;
    const { passed, message } = await this.#deps.check(result.plan, this.#signal);
    this.#signal.throwIfAborted();
    return passed ? undefined : message;
  }
}
