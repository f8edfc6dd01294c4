/** Sends the requests of one test, or of the playground, to a private HAProxy with a fixed clock and stated verdicts. */
import { decodeStep } from "../../common/route-format.ts";
import type { TestRequest, TestVerdict } from "../../config/index.ts";
import { objectId, originalOf } from "../../stores/index.ts";
import type { RequestSubject } from "../../validation/index.ts";
import {
  type Bind,
  explain,
  type Explanation,
  findListeners,
  type Observation,
  type Sandbox,
  startSandbox,
  type Subject,
} from "../explain/index.ts";
import { hasStepTrait } from "../route-maps/step-descriptions.ts";
import { listAskedAgents, listVerdictCommands, stubAgents, variablesOf, VERDICT_MAP } from "./agents.ts";
import { checkVerdicts, toProbe } from "./definition.ts";
import { fixConfigClock, fixLuaClock } from "./fixed-clock.ts";
import { type AuthCall, type PodRequest, STUB_LUA, StubPods, withoutStubHeaders } from "./stub-pods.ts";

/** Random choices take their lowest value, so that a test has the same result each time. */
const FIXED_RANDOM_LUA = `
function math.random(low, high)
  if low ~= (high or 1) then report("note", "random") end
  return high and low or low and 1 or 0.0
end
`;
const RANDOM_FETCH = /(?<=\{ |^acl \S+ |\[|set-var\(\S+\) )rand(\(\d*\))?(?=[,\] ]|$)/gm;

export interface Exchange {
  /** 0 if HAProxy closed the connection without a response. */
  readonly status: number;
  readonly reason: string | undefined;
  readonly headers: PodRequest["headers"];
  readonly body: string;
  readonly forwarded: PodRequest | undefined;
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
  if (missing !== undefined)
    return `the request needs the verdict of ${missing}; add {service: ${missing}, verdict: allow} to verdicts`;
  const vague = agents.find(
    ({ verdict }) => verdict!.verdict !== "allow" && Object.keys(variablesOf(verdict!)).length === 0,
  );
  return vague && `the verdict of ${vague.service} needs the variables that this agent sets`;
}

function findDoubt({ log, notes, luaErrors = [], status }: Observation, { outcome }: Explanation): string | undefined {
  if (notes?.has("isolated")) return "Lua tried to connect to an address, which a test does not allow";
  if (luaErrors.length > 0) return "a Lua function failed; in a test, Lua cannot use files, programs or modules";
  if (outcome === "passthrough") return "the connection is passed through, so only the pod could answer";
  if (log.reason === "sign_in_unavailable") return "only the sign-in sidecar could answer";
  return log.frontend === undefined && status === undefined ? "HAProxy did not finish the request" : undefined;
}

export class RequestSession {
  readonly #subject: Subject;
  readonly #settings: RequestSubject["extraContext"];
  readonly #sandbox: Sandbox;
  readonly #pods: StubPods;

  private constructor(subject: RequestSubject, sandbox: Sandbox, pods: StubPods) {
    this.#subject = toExplainSubject(subject);
    this.#settings = subject.extraContext;
    this.#sandbox = sandbox;
    this.#pods = pods;
  }

  /** `verdicts` are the checked ones of all requests that will be sent. Throws ConfigError. */
  static async start(subject: RequestSubject, verdicts: readonly TestVerdict[]): Promise<RequestSession> {
    const { outcome, haproxy, now } = subject;
    const { plan } = outcome.result!;
    const pods = new StubPods(plan);
    const sandbox = await startSandbox(plan, haproxy, "confined", {
      lua: fixLuaClock(now) + FIXED_RANDOM_LUA + STUB_LUA,
      files: { [VERDICT_MAP]: "" },
      pods: (request, response) => pods.respond(request, response),
      rewrite: (config) => stubAgents(fixConfigClock(config, now), verdicts).replaceAll(RANDOM_FETCH, "int(0)"),
    });
    return new RequestSession(subject, sandbox, pods);
  }

  /** Calls must not overlap. Throws UsageError and ConfigError. */
  async send(request: TestRequest, verdicts: readonly TestVerdict[]): Promise<Exchange> {
    checkVerdicts(verdicts);
    const probe = toProbe(request);
    const [subject, sandbox] = [this.#subject, this.#sandbox];
    const wanted = { ...probe, gateway: request.gateway };
    const listeners = findListeners(subject.outcome.result!, sandbox.config.binds, this.#settings, wanted);
    for (const command of listVerdictCommands(verdicts)) await sandbox.command(command);
    const trials = new Map<Bind, { observed: Observation; calls: readonly AuthCall[] }>();
    for (const { bind } of listeners) {
      const calls = this.#pods.expect(verdicts);
      trials.set(bind, { calls, observed: await sandbox.send(bind, probe) });
    }
    const replay: Sandbox = { ...sandbox, send: async (bind) => trials.get(bind)!.observed };
    const outline = await explain({ ...subject, renderWith: async () => undefined }, replay, listeners, probe);
    const chosen = listeners.find(({ bind }) => bind.port === outline.listener.podPort)!;
    const { observed, calls } = trials.get(chosen.bind)!;
    const agents = listAskedAgents(observed.log.explain_agent).map((service) => ({
      service,
      verdict: verdicts.find((each) => each.service === service),
    }));
    const steps = [...observed.steps].map(([text, status]) => ({ name: decodeStep(text).name, status }));
    const isUnchecked = calls.length === 0 && steps.some((s) => hasStepTrait(s.name, "callsService") && s.status === 0);
    return {
      status: observed.status ?? 0,
      reason: observed.log.reason ?? outline.cause?.reason,
      headers: withoutStubHeaders(observed.headers),
      body: observed.body ?? "",
      forwarded: this.#pods.findRequest(observed),
      isSplit: observed.notes?.has("random") === true && steps.some(({ name }) => hasStepTrait(name, "splitsTraffic")),
      verdicts: verdicts.filter((each) => [...agents, ...calls].some(({ verdict }) => verdict === each)),
      luaErrors: observed.luaErrors ?? [],
      hasAskedAuth: calls.length > 0,
      doubt:
        findMissingVerdict(calls, agents) ??
        (isUnchecked ? "an auth step passed without the stated verdict" : findDoubt(observed, outline)),
      explain: () => explain(subject, replay, listeners, probe),
    };
  }

  close(): Promise<void> {
    return this.#sandbox.close();
  }
}
