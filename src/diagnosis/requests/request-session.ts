/** Sends the requests of one test, or of the playground, to a private HAProxy with a fixed clock and stated verdicts. */
import { decodeStep } from "../../common/route-format.ts";
import type { TestRequest, TestVerdict } from "../../engine/config/index.ts";
import { objectId, originalOf } from "../../engine/stores/index.ts";
import type { RequestSubject } from "../../adapters/validation/index.ts";
import {
  type Bind,
  explain,
  type Explanation,
  findListeners,
  fixRandomFetches,
  type Observation,
  type Probe,
  type Sandbox,
  startSandbox,
  type Subject,
} from "../explain/index.ts";
import { hasStepTrait } from "../route-table/maps/step-descriptions.ts";
import { listAskedAgents, listVerdictCommands, stubAgents, variablesOf, VERDICT_MAP } from "./agents.ts";
import { checkVerdicts, toProbe } from "./definition.ts";
import { fixConfigClock, fixLuaClock } from "./fixed-clock.ts";
import { type AuthCall, namesOf, type PodRequest, STUB_LUA, StubPods, withoutStubHeaders } from "./stub-pods.ts";

/** Random choices take their lowest value, so that a test has the same result each time. */
const FIXED_RANDOM_LUA = `
function math.random(low, high)
  if low ~= (high or 1) then report("note", "random") end
  return high and low or low and 1 or 0.0
end
`;
const PASSED_THROUGH = "the connection is passed through, so only the pod could answer";

export interface Exchange {
  /** 0 if HAProxy closed the connection without a response. */
  readonly status: number;
  readonly reason: string | undefined;
  readonly headers: PodRequest["headers"];
  readonly body: string;
  readonly forwarded: PodRequest | undefined;
  /** The names of the backend whose pod got the request or connection, the preferred one first. */
  readonly backend: readonly string[];
  /** A pod got the raw connection. Only the response is in doubt, not `backend`. */
  readonly isStream: boolean;
  /** The route chose its backend at random. */
  readonly isSplit: boolean;
  /** The stated verdicts that the request needed. */
  readonly verdicts: readonly TestVerdict[];
  readonly hasAskedAuth: boolean;
  readonly luaErrors: readonly string[];
  /** Why a real HAProxy might answer differently. */
  readonly doubt: string | undefined;
  /** Finds the source of each step, which takes a render for each annotation. */
  explain(): Promise<Explanation>;
}

function toExplainSubject({ outcome, context, service, aliases, signal }: RequestSubject): Subject {
  const stored = aliases.flatMap((alias) =>
    (context.snapshot.alias(alias)?.list() ?? []).map((object) => ({ alias, object: originalOf(object) })),
  );
  return {
    outcome,
    objects: [...new Set(stored.map(({ object }) => object))],
    locate: async () => undefined,
    async renderWith(original, object) {
      const entries = stored
        .filter((each) => each.object === original)
        .map(({ alias }) => ({ alias, id: objectId(original), object, stored: true }));
      const snapshot = context.snapshot.overlay(entries);
      return (await service.begin({ ...context, snapshot }, signal)).outcome.result?.plan;
    },
  };
}

function findMissingVerdict(calls: readonly AuthCall[], agents: readonly AuthCall[]): string | undefined {
  const missing = [...agents, ...calls].find(({ verdict }) => verdict === undefined)?.service;
  if (missing !== undefined) {
    return `the request needs the answer of ${missing}; add {service: ${missing}, verdict: allow} to verdicts`;
  }
  const vague = agents.find(
    ({ verdict }) => verdict!.verdict !== "allow" && Object.keys(variablesOf(verdict!)).length === 0,
  );
  return vague && `the answer of ${vague.service} needs the variables that this agent sets`;
}

function findDoubt({ log, notes, luaErrors = [], status }: Observation): string | undefined {
  if (notes?.has("isolated")) return "Lua tried to connect to an address, which a test does not allow";
  if (luaErrors.length > 0) return "a Lua function failed; in a test, Lua cannot use files, programs or modules";
  if (log.reason === "sign_in_unavailable") return "only the login sidecar could answer";
  return log.frontend === undefined && status === undefined ? "HAProxy did not finish the request" : undefined;
}

function startInstrumented(
  { outcome, haproxy, now }: RequestSubject,
  verdicts: readonly TestVerdict[],
  pods: StubPods,
  rules: "deployed" | "traced",
): Promise<Sandbox> {
  return startSandbox(outcome.result!.plan, haproxy, "confined", {
    rules,
    lua: fixLuaClock(now) + FIXED_RANDOM_LUA + STUB_LUA,
    files: { [VERDICT_MAP]: "" },
    pods: (request, response) => pods.respond(request, response),
    rewrite: (config) => fixRandomFetches(stubAgents(fixConfigClock(config, now), verdicts)),
  });
}

/** Results come from the deployed rules. Only Lua reports its steps, so a trace takes those from a second HAProxy. */
export class RequestSession {
  readonly #subject: Subject;
  readonly #settings: RequestSubject["extraContext"];
  readonly #sandbox: Sandbox;
  readonly #pods: StubPods;
  readonly #startTracer: () => Promise<Sandbox>;
  #tracer: Sandbox | undefined;
  #isClosed = false;

  private constructor(subject: RequestSubject, verdicts: readonly TestVerdict[], sandbox: Sandbox, pods: StubPods) {
    this.#subject = toExplainSubject(subject);
    this.#settings = subject.extraContext;
    this.#sandbox = sandbox;
    this.#pods = pods;
    this.#startTracer = () => startInstrumented(subject, verdicts, pods, "traced");
  }

  /** `verdicts` are the checked ones of all requests that will be sent. Throws ConfigError. */
  static async start(subject: RequestSubject, verdicts: readonly TestVerdict[]): Promise<RequestSession> {
    const pods = new StubPods(subject.outcome.result!.plan);
    return new RequestSession(subject, verdicts, await startInstrumented(subject, verdicts, pods, "deployed"), pods);
  }

  /** Calls must not overlap, also with those of `Exchange.explain`. Throws UsageError and ConfigError. */
  async send(request: TestRequest, verdicts: readonly TestVerdict[]): Promise<Exchange> {
    checkVerdicts(verdicts);
    const probe = toProbe(request);
    const subject = this.#subject;
    const sandbox = this.#sandbox;
    const wanted = { ...probe, gateway: request.gateway };
    const listeners = findListeners(subject.outcome.result!, sandbox.config.binds, this.#settings, wanted);
    for (const command of listVerdictCommands(verdicts)) await sandbox.command(command);
    const trials = new Map<Bind, { observed: Observation; calls: readonly AuthCall[] }>();
    for (const { bind } of listeners) {
      const calls = this.#pods.expect(verdicts);
      trials.set(bind, { calls, observed: await sandbox.send(bind, probe) });
    }
    const replay: Sandbox = { ...sandbox, send: async (bind) => trials.get(bind)!.observed };
    const traced: Sandbox = {
      ...sandbox,
      send: (bind) => this.#trace(trials.get(bind)!.observed, bind, probe, verdicts),
    };
    const outline = await explain({ ...subject, renderWith: async () => undefined }, replay, listeners, probe);
    const chosen = listeners.find(({ bind }) => bind.port === outline.listener.podPort)!;
    const { observed, calls } = trials.get(chosen.bind)!;
    const agents = listAskedAgents(observed.log.explain_agent).map((service) => ({
      service,
      verdict: verdicts.find((each) => each.service === service),
    }));
    const steps = [...observed.steps].map(([text, status]) => ({ name: decodeStep(text).name, status }));
    const isUnchecked = calls.length === 0 && steps.some((s) => hasStepTrait(s.name, "callsService") && s.status === 0);
    const doubt =
      findMissingVerdict(calls, agents) ??
      (isUnchecked ? "an auth step passed without the stated answer" : findDoubt(observed));
    const isStream = doubt === undefined && outline.outcome === "passthrough";
    const forwarded = this.#pods.findRequest(observed);
    const isSplitInLua =
      observed.notes?.has("random") === true && steps.some(({ name }) => hasStepTrait(name, "splitsTraffic"));
    const isTcp = isStream || forwarded?.backend.length === 0;
    return {
      status: observed.status ?? 0,
      reason: observed.log.reason ?? outline.cause?.reason,
      headers: withoutStubHeaders(observed.headers),
      body: observed.body ?? "",
      forwarded,
      backend: isTcp ? namesOf(subject.outcome.result!.plan, outline.backend?.name ?? "") : (forwarded?.backend ?? []),
      isStream,
      isSplit: isSplitInLua || observed.log.haptic_draw !== undefined,
      verdicts: verdicts.filter((each) => [...agents, ...calls].some(({ verdict }) => verdict === each)),
      luaErrors: observed.luaErrors ?? [],
      hasAskedAuth: calls.length > 0,
      doubt: doubt ?? (isStream ? PASSED_THROUGH : undefined),
      explain: () => explain(subject, traced, listeners, probe),
    };
  }

  /** Adds Lua's steps if it reaches the same result. It may not, as when earlier requests used up a rate limit. */
  async #trace(
    observed: Observation,
    bind: Bind,
    probe: Probe,
    verdicts: readonly TestVerdict[],
  ): Promise<Observation> {
    if (this.#isClosed || observed.log.path === undefined) return observed;
    this.#tracer ??= await this.#startTracer();
    for (const command of listVerdictCommands(verdicts)) await this.#tracer.command(command);
    this.#pods.expect(verdicts);
    const { status, log, steps, candidates } = await this.#tracer.send(bind, probe);
    const agrees =
      status === observed.status && log.route_id === observed.log.route_id && log.reason === observed.log.reason;
    return agrees ? { ...observed, log: { ...log, ...observed.log }, steps, candidates } : observed;
  }

  async close(): Promise<void> {
    this.#isClosed = true;
    await Promise.all([this.#sandbox.close(), this.#tracer?.close()]);
  }
}
