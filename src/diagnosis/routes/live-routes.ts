/**
 * Serves the data of the controller's debug web page: health, tables, and explanations of what HAProxy does with a URL.
 * All are computed on demand, and may use only a fraction of the controller's time.
 */
import { debounceTime, Subject } from "rxjs";
import type { ControllerStatus, DeployedRender } from "../../controller/index.ts";
import { UsageError } from "../../common/errors.ts";
import {
  type ExplainQuery,
  failure,
  type RouteReply,
  type RouteSource,
  type ViewQuery,
} from "../../adapters/observe/index.ts";
import type { RenderEffects } from "../../engine/render/types.ts";
import { pickClientSettings } from "../client/index.ts";
import { parseRequest } from "../explain/request.ts";
import { type AssessedRender, assessTable, NO_PLAN, readView } from "../health/views.ts";
import { publicAnswer } from "./answer.ts";
import type { Job } from "./messages.ts";
import { listPublicFiles } from "./public-files.ts";
import { runJob } from "./run-job.ts";
import { buildTable } from "./table.ts";
import { listSuspects } from "./unserved.ts";

export interface LiveRoutesOptions {
  readonly current: () => DeployedRender | undefined;
  readonly status: () => ControllerStatus;
  /** Path of the HAProxy binary. */
  readonly haproxy: string;
  readonly timeLimitMs?: number;
  /** Wall-clock milliseconds. */
  readonly now?: () => number;
}

interface Snapshot extends AssessedRender {
  readonly effects: RenderEffects | undefined;
  readonly key: string;
  /** Until this time, the snapshot is served even if it is outdated. */
  readonly keptUntil: number;
}

const TIME_LIMIT_MS = 30_000;
/**
 * On average, explanations run for at most this fraction of the time. A burst of them may use up to the time limit of
 * one explanation.
 */
const EXPLAIN_SHARE = 0.2;
/** While the rendered output keeps changing, rebuilding the table takes at most this fraction of the time. */
const TABLE_SHARE = 0.1;
const MAX_STALE_MS = 30_000;
const IDLE_MS = 60_000;
const HOUR_MS = 3_600_000;
const MAX_URL_LENGTH = 2_048;
const METHODS = ["GET", "HEAD", "POST", "PUT", "PATCH", "DELETE", "OPTIONS"];
const CLIENT = "192.0.2.1";
/** What the HAProxy pods report. It changes while the render stays the same. */
const OBSERVED = ["failing", "requestFindings", "traffic"] as const;

/**
 * Builds the request to explain. It has no headers, query or chosen client address, because each can be a credential.
 */
function toProbe({ url, method }: ExplainQuery): Job["probe"] {
  if (url.length > MAX_URL_LENGTH) throw new UsageError(`the URL has more than ${MAX_URL_LENGTH} characters`);
  if (!METHODS.includes(method)) throw new UsageError(`the method must be one of ${METHODS.join(", ")}`);
  const text = url.trim().replace(/[?#].*/s, "");
  if (!text.isWellFormed()) throw new UsageError("the URL is invalid");
  return parseRequest(text, { request: method, header: [], client: CLIENT });
}

/** Keeps only the ports and metadata of rendered objects, because the objects may be Secrets. */
function listPortOwners(effects: RenderEffects | undefined): Job["resources"] {
  return (effects?.resources.values() ?? []).flatMap(({ object: { apiVersion, kind, metadata, spec }, ...rest }) => {
    const { ports } = (spec ?? {}) as { ports?: unknown };
    return ports === undefined ? [] : { ...rest, object: { apiVersion, kind, metadata, spec: { ports } } };
  });
}

function listFacts({ state, failing, requestFindings }: DeployedRender): Job["facts"] {
  return {
    basis:
      state === "deployed"
        ? { source: "deployed", description: "the deployed files" }
        : { source: "cluster", description: "this controller's render, which may not be deployed" },
    notChecked: failing === undefined ? ["Whether the pods accept connections, and what recent requests got."] : [],
    quarantined: [],
    failing: [...(failing?.values() ?? [])],
    backendFindings: [...(requestFindings?.values() ?? [])],
  };
}

export class LiveRoutes implements RouteSource {
  readonly #options: Required<LiveRoutesOptions>;
  readonly #closed = new AbortController();
  readonly #used = new Subject<void>();
  /** Drops an idle snapshot, which would otherwise keep an old render in memory. */
  readonly #release = this.#used
    .pipe(debounceTime(IDLE_MS))
    .subscribe({ next: () => (this.#snapshot = undefined), error: () => {} });
  #snapshot: Snapshot | undefined;
  #building: Promise<Snapshot> | undefined;
  #explaining: Promise<RouteReply> | undefined;
  /** The time at which the rate limit has recovered from all explanations so far. */
  #budgetRestoredAt = 0;

  constructor(options: LiveRoutesOptions) {
    this.#options = { timeLimitMs: TIME_LIMIT_MS, now: Date.now, ...options };
  }

  async read(query: ViewQuery): Promise<RouteReply> {
    const snapshot = await this.#load();
    return readView(query, this.#options.status(), snapshot);
  }

  async explain(query: ExplainQuery, signal: AbortSignal): Promise<RouteReply> {
    const { now, timeLimitMs } = this.#options;
    let probe: Job["probe"];
    try {
      probe = toProbe(query);
    } catch (error) {
      if (!(error instanceof UsageError)) throw error;
      return failure(400, `${error.message.replace(/^t/, "T")}.`, "Use a URL such as https://shop.example.com/cart.");
    }
    if (this.#explaining !== undefined) return failure(429, "Another explanation is running.", "Try again shortly.");
    const startedAt = now();
    const waitMs = this.#budgetRestoredAt - startedAt - timeLimitMs / EXPLAIN_SHARE;
    if (waitMs > 0) {
      return failure(429, "Explanations have used up their time.", `Try again in ${Math.ceil(waitMs / 1_000)} s.`);
    }
    this.#explaining = this.#run(probe, signal).finally(() => {
      this.#explaining = undefined;
      this.#budgetRestoredAt = Math.max(this.#budgetRestoredAt, startedAt) + (now() - startedAt) / EXPLAIN_SHARE;
    });
    return this.#explaining;
  }

  async close(): Promise<void> {
    this.#closed.abort();
    await Promise.allSettled([this.#explaining, this.#building]);
    this.#release.unsubscribe();
  }

  async #run(probe: Job["probe"], left: AbortSignal): Promise<RouteReply> {
    const { haproxy, timeLimitMs } = this.#options;
    const timeout = AbortSignal.timeout(timeLimitMs);
    const snapshot = await this.#load();
    if (snapshot === undefined) return NO_PLAN;
    const { render, effects, table } = snapshot;
    const job = {
      probe,
      haproxy,
      facts: listFacts(render),
      settings: pickClientSettings(render.settings),
      ...listSuspects(table.warnings, probe),
      resources: listPortOwners(effects),
    };
    const files = await listPublicFiles(render.plan, probe.hostname);
    const result = await runJob(files, job, AbortSignal.any([left, timeout, this.#closed.signal]));
    if (result === undefined) {
      return timeout.aborted
        ? failure(504, `The explanation took more than ${timeLimitMs / 1_000} s.`, "Use haptic explain.")
        : failure(500, "The process for the explanation ended early.", "Check the controller's memory limit.");
    }
    if ("error" in result) return failure(422, result.error, result.hint);
    return { status: 200, body: publicAnswer(result.explanation, render, table.warnings) };
  }

  async #load(): Promise<Snapshot | undefined> {
    const { current, now } = this.#options;
    const own = current();
    if (own === undefined) return undefined;
    const render = { ...own, ...(await own.loadPublished?.()) };
    this.#used.next();
    // The key includes the hour, so that the certificates' remaining days are refreshed.
    const key = [render.plan.id, render.state, render.faults.length, Math.floor(now() / HOUR_MS)].join();
    const known = this.#snapshot;
    const isSameRender = known?.key === key && known.render.inputs === render.inputs;
    const isCurrent = isSameRender && OBSERVED.every((field) => known.render[field] === render[field]);
    if (known !== undefined && (isCurrent || now() < known.keptUntil)) return known;
    this.#building ??= this.#build(render, key, isSameRender ? known : undefined).finally(
      () => (this.#building = undefined),
    );
    return this.#building;
  }

  /** Only assesses the table again if `same` has it already. */
  async #build(render: DeployedRender, key: string, same: Snapshot | undefined): Promise<Snapshot> {
    const { now, timeLimitMs } = this.#options;
    const startedAt = now();
    // If the render's Events, statuses and objects cannot be loaded, the routes are still worth showing.
    const effects =
      same?.effects ??
      (await render
        .loadEffects(AbortSignal.any([this.#closed.signal, AbortSignal.timeout(timeLimitMs)]))
        .catch(() => undefined));
    const table = same?.effects === undefined ? await buildTable(render, effects, startedAt) : same.table;
    const assessment = await assessTable(table, render);
    const keptUntil = startedAt + Math.min(MAX_STALE_MS, (now() - startedAt) / TABLE_SHARE);
    this.#snapshot = { render, effects, table, assessment, key, keptUntil };
    return this.#snapshot;
  }
}
