/**
 * Derives the configuration's conditions from bus events and the plan store, and builds the status to write.
 */
import type { BusEvent, BusEventOf } from "../../../machines/controller/events.ts";
import type { PlanState } from "../../../machines/controller/plans/state.ts";
import type { Condition, HAProxyTemplateConfig } from "../../engine/config/index.ts";
import { type ConditionValue, keepWhilePending } from "./deployed-condition.ts";
import { isInconclusive } from "./inconclusive.ts";

/** The chart names the controllers that it rolls out together with a configuration. */
const CONTROLLER_REVISION = "haproxy-haptic.org/controller-revision";

/** The conditions by which Helm 4 and Flux tell an object that has failed from one that is not ready yet. */
const PROGRESS_TYPES = ["Stalled", "Reconciling"] as const;
type ProgressType = (typeof PROGRESS_TYPES)[number];

type Reason = "ValidationSucceeded" | "ConfigInvalid" | "HAProxyValidationFailed" | "LoadGateFailed";

export interface Verdict {
  readonly status: "True" | "False";
  readonly reason: Reason;
  readonly message: string;
}

/** The validation result of the newest configuration, and the render errors of the active one. */
export interface ConfigState {
  /** The number of the active configuration. */
  readonly iteration: number;
  /** The generation that `config` refers to; 0 if there is no result yet. */
  readonly generation: number;
  readonly config: Verdict | undefined;
  /** True if `config` is a rejection that only another configuration or controller can change. */
  readonly isFinal?: boolean;
  /** The error if the active configuration fails to render with the current objects; otherwise "". */
  readonly render: string;
  /** Set while a validator caused the render error, and the configuration has not been blamed for it. */
  readonly renderCause?: BusEventOf<"RENDER.FAILED">["cause"];
  /** This leader renders nothing until its watches have caught up. */
  readonly isPaused?: boolean;
}

export interface ConditionState extends ConfigState {
  /** This leader's first render has neither failed nor been checked yet. */
  readonly isPending: boolean;
  /** HAProxy's error if it rejected the newest render; otherwise "". */
  readonly rejection: string;
}

export interface StatusState extends ConditionState {
  readonly rollout: ConditionValue;
}

export const INITIAL_CONFIG_STATE: ConfigState = { iteration: 0, generation: 0, config: undefined, render: "" };

/** CRD limit of `validationMessage` and of a condition's message, in characters. */
const MAX_MESSAGE = 32_768;
const PASSED: Verdict = {
  status: "True",
  reason: "ValidationSucceeded",
  message: "The configuration is valid",
};

export function noteEvent(state: ConfigState, event: BusEvent): ConfigState {
  const failed = (generation: number, reason: Reason, message: string): ConfigState => ({
    ...state,
    isFinal: event.type !== "CONFIG.HELD" && !isInconclusive(message),
    generation: generation === 0 ? state.generation : generation,
    config: { status: "False", reason, message },
  });
  switch (event.type) {
    case "CONFIG.INVALID":
      return failed(event.generation, "ConfigInvalid", event.message);
    case "CONFIG.HELD":
      return failed(event.generation, "ConfigInvalid", `Holding the last-good configuration: ${event.message}`);
    case "ITERATION.REJECTED":
      return failed(event.generation, event.reason === "TestsFailed" ? "ConfigInvalid" : event.reason, event.message);
    case "ITERATION.ACCEPTED":
      if (event.isRebuild) return { ...state, iteration: event.iteration, render: "", renderCause: undefined };
      return { iteration: event.iteration, generation: event.generation, config: PASSED, render: "" };
    case "RENDER.FAILED": {
      // Keep blaming the configuration if a validator's rejection was already attributed to it. Every later render
      // repeats that rejection.
      const isAttributed =
        event.cause === "validatorRejected" && state.render !== "" && state.renderCause === undefined;
      return { ...state, render: event.message, renderCause: isAttributed ? undefined : event.cause };
    }
    case "ISOLATION.FAILED":
      return state.renderCause === "validatorRejected" ? { ...state, renderCause: undefined } : state;
    case "RENDER.DEFERRED":
      return { ...state, isPaused: true };
    case "TERM.ENDED":
    case "PLAN.RENDERED":
      return state.render === "" && state.isPaused !== true ? state : { ...state, render: "", isPaused: false };
    default:
      return state;
  }
}

export const withPlans = (state: ConfigState, { rejection, validated, renderFailure }: PlanState): ConditionState => ({
  ...state,
  isPending: (validated ?? rejection ?? renderFailure) === undefined,
  rejection: rejection !== undefined && rejection.iteration >= state.iteration ? rejection.message : "",
});

/** Returns the condition's value, or undefined if there is no result yet. */
export function verdictOf(state: ConditionState): Verdict | undefined {
  if (state.config?.status !== "True") return state.config;
  if (state.render !== "" && state.renderCause === undefined) {
    return { status: "False", reason: "ConfigInvalid", message: state.render };
  }
  if (state.rejection !== "") return { status: "False", reason: "HAProxyValidationFailed", message: state.rejection };
  if (state.render !== "" && state.renderCause === "validatorUnavailable") {
    return { ...PASSED, message: `${PASSED.message}, but changes wait for a validator that is down: ${state.render}` };
  }
  return state.config;
}

const cut = (text: string): string => (text.length <= MAX_MESSAGE ? text : `${text.slice(0, MAX_MESSAGE - 1)}…`);

const liveCondition = (config: HAProxyTemplateConfig, type = "Validated"): Condition | undefined =>
  config.status?.conditions?.find((condition) => condition.type === type);

/**
 * `Stalled` fails an upgrade at once, and may roll it back. So a failure is only `Reconciling` while it can end by
 * itself: the cluster's objects may change, a library may arrive, or new controllers may accept what this one rejects.
 */
function progressOf(
  state: ConditionState,
  { metadata }: HAProxyTemplateConfig,
  revision: string,
): ProgressType | undefined {
  if (verdictOf(state)?.status !== "False") return undefined;
  const isBeingReplaced = revision !== "" && (metadata.annotations?.[CONTROLLER_REVISION] ?? revision) !== revision;
  return state.isFinal === true && !isBeingReplaced ? "Stalled" : "Reconciling";
}

/** An invalid configuration has no `Deployed` condition. */
function deploymentOf(state: StatusState, config: HAProxyTemplateConfig): ConditionValue | undefined {
  if (verdictOf(state)?.status !== "True") return undefined;
  const waitFor = (cause: string): ConditionValue => ({
    status: "False",
    reason: "DeploymentsPaused",
    message: `Changes wait for ${cause}. See the Events`,
  });
  if (state.isPaused === true) return waitFor("a watch or a read that fails");
  if (state.render !== "" && state.renderCause === "validatorUnavailable") return waitFor("a validator that is down");
  return keepWhilePending(state.rollout, liveCondition(config, "Deployed"), state.generation);
}

function isWritten(wanted: ConditionValue | undefined, live: Condition | undefined, generation: number): boolean {
  if (wanted === undefined || live === undefined) return wanted === live;
  return (
    live.status === wanted.status &&
    live.reason === wanted.reason &&
    (live.message ?? "") === cut(wanted.message ?? "") &&
    live.observedGeneration === generation
  );
}

/** Whether the object's conditions differ from the wanted ones, ignoring timestamps. `revision` is this controller's. */
export function conditionDiffers(
  state: StatusState,
  config: HAProxyTemplateConfig | undefined,
  revision = "",
): boolean {
  const verdict = verdictOf(state);
  if (verdict === undefined || config === undefined || state.generation === 0) return false;
  const live = liveCondition(config);
  // The previous leader's error stands until this one has a result of its own.
  const isInherited = live?.status === "False" && live.observedGeneration === state.generation;
  if (state.isPending && isInherited && verdict.status === "True") return false;
  return (
    PROGRESS_TYPES.find((type) => liveCondition(config, type) !== undefined) !== progressOf(state, config, revision) ||
    !isWritten(verdict, live, state.generation) ||
    !isWritten(deploymentOf(state, config), liveCondition(config, "Deployed"), state.generation) ||
    config.status?.observedGeneration !== state.generation
  );
}

/** Builds the status for a server-side apply, which keeps other managers' conditions. `now` is in RFC 3339. */
export function conditionStatus(
  state: StatusState,
  config: HAProxyTemplateConfig,
  now: string,
  revision = "",
): unknown {
  const verdict = verdictOf(state);
  if (verdict === undefined) return {};
  const message = cut(verdict.message);
  const progress = progressOf(state, config, revision);
  const deployment = deploymentOf(state, config);
  const buildCondition = (type: string, { status, reason, message: text = "" }: ConditionValue): Condition => {
    const live = liveCondition(config, type);
    const lastTransitionTime = live?.status === status ? live.lastTransitionTime : now;
    return { type, status, reason, message: cut(text), observedGeneration: state.generation, lastTransitionTime };
  };
  const valid = verdict.status === "True";
  const isNewResult = !isWritten(verdict, liveCondition(config), state.generation);
  const lastValidated = valid && isNewResult ? now : config.status?.lastValidated;
  return {
    observedGeneration: state.generation,
    validationStatus: valid ? "Valid" : "Invalid",
    validationMessage: message,
    validationErrors: valid
      ? []
      : message
          .split("\n")
          .filter((line) => line.trim() !== "")
          .slice(0, 256),
    ...(lastValidated !== undefined && { lastValidated }),
    conditions: [
      buildCondition("Validated", verdict),
      ...(progress === undefined ? [] : [buildCondition(progress, { ...verdict, status: "True" })]),
      ...(deployment === undefined ? [] : [buildCondition("Deployed", deployment)]),
    ],
  };
}
