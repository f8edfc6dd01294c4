/**
 * The first render of a configuration, which has to tell a bad configuration from bad objects. An object is quarantined
 * while its newest revision is kept out of renders because it breaks the configuration.
 */
import type { RejectionReason } from "../../../machines/controller/events.ts";
import { annotateAlerts } from "../../engine/plan/index.ts";
import type { RenderPlan } from "../../engine/plan/types.ts";
import type { CheckPlan } from "../../engine/render/index.ts";
import type { StoreSnapshot } from "../../engine/stores/types.ts";
import type { AcceptedInputs } from "./accepted-inputs.ts";
import type { Rejection } from "./attribution.ts";
import { findObject } from "./inputs.ts";
import type { QuarantineRecord } from "./records.ts";
import { INCONCLUSIVE } from "../faults/inconclusive.ts";

export type FirstRender =
  | { readonly plan: RenderPlan }
  | { readonly reason: RejectionReason; readonly message: string };

export interface FirstRenderOptions {
  readonly inputs: AcceptedInputs;
  /** The inputs of the active configuration; undefined at a cold start. */
  readonly previous: AcceptedInputs | undefined;
  /** The status says that a controller has already rejected this generation. */
  readonly wasRejected: boolean;
  /** A controller has already served this generation, so any number of failures is the objects' fault. */
  readonly wasValidated?: boolean;
  /** The objects that the last leader had quarantined. Used only when this process has no active configuration yet. */
  readonly records?: readonly QuarantineRecord[];
  readonly check: CheckPlan;
}

/** With fewer bad objects than this, the configuration is not blamed, even if no object of their kind is valid. */
const MIN_EXCESSIVE = 3;
/** Objects keep changing during a search, so the render after it can fail again. */
const MAX_SEARCHES = 3;

const MAX_NAMED = 10;

const nameOf = ({ input: { object } }: Rejection): string =>
  `${object.kind} ${object.metadata.namespace ?? ""}/${object.metadata.name}`;

function describeExcess(rejections: readonly Rejection[], { previous, wasRejected }: FirstRenderOptions): string {
  const names = rejections.slice(0, MAX_NAMED).map(nameOf);
  if (rejections.length > MAX_NAMED) names.push(`${rejections.length - MAX_NAMED} more`);
  const caveat = previous === undefined && !wasRejected ? `, so ${INCONCLUSIVE}` : "";
  return `the templates fail on most objects of a kind${caveat}: ${names.join(", ")}. For example:\n${rejections[0]!.message}`;
}

/** Most objects of one kind are rejected. */
function isMajority(rejections: readonly Rejection[], snapshot: StoreSnapshot, minimum: number): boolean {
  return [...Map.groupBy(rejections, ({ input }) => input.fallback[0]?.alias).values()].some((group) => {
    const total = Math.max(...group[0]!.input.fallback.map(({ alias }) => snapshot.alias(alias)?.size ?? 0));
    return group.length >= minimum && 2 * group.length > total;
  });
}

/** Finds an object on which a snippet now fails, although the previous configuration serves the same revision. */
const findRegression = (rejections: readonly Rejection[], served: StoreSnapshot): Rejection | undefined =>
  rejections.find(
    ({ input, reason }) => reason === "TemplateFailed" && findObject(served, input.fallback) === input.object,
  );

export async function renderFirst(options: FirstRenderOptions, signal: AbortSignal): Promise<FirstRender> {
  const { inputs, previous, check, wasValidated = false, wasRejected } = options;
  const { snapshot } = inputs.context();
  const served = previous && inputs.inherit(previous);
  if (previous === undefined) inputs.restore(options.records ?? []);
  const alreadyQuarantined = new Set(inputs.quarantine.list().map(({ input }) => input.key));
  const onlyNew = (rejections: readonly Rejection[]): Rejection[] =>
    rejections.filter(
      ({ input: { key } }) => !alreadyQuarantined.has(key) && previous?.quarantine.get(key) === undefined,
    );
  // Set by `isExcessive` when so many objects fail that the configuration is blamed instead.
  let configurationFault: FirstRender | undefined;
  const isExcessive = (rejections: readonly Rejection[]): boolean => {
    const newRejections = onlyNew(rejections);
    if (wasValidated || !isMajority(newRejections, snapshot, wasRejected ? 1 : MIN_EXCESSIVE)) return false;
    const { reason } = newRejections[0]!;
    configurationFault = {
      reason: reason === "HAProxyValidationFailed" ? reason : "ConfigInvalid",
      message: describeExcess(newRejections, options),
    };
    return true;
  };
  for (let searches = 0; ; searches += 1) {
    const { result, problems } = await inputs.render(signal);
    if (isExcessive(inputs.quarantine.list())) return configurationFault!;
    const regression = served && findRegression(onlyNew(inputs.quarantine.list()), served);
    if (regression !== undefined) {
      return {
        reason: "ConfigInvalid",
        message: `${nameOf(regression)}, which is served now, would fail:\n${regression.message}`,
      };
    }
    const verdict = result && (await check(result.plan, signal));
    if (result !== undefined && verdict?.passed === true) {
      inputs.notePassed(inputs.attempted!.snapshot);
      return { plan: result.plan };
    }
    // `isolate` returns no failure if quarantining objects made the rest valid, so render again.
    if (searches < MAX_SEARCHES && (await inputs.isolate(signal, isExcessive)) === undefined) continue;
    if (configurationFault !== undefined) return configurationFault;
    return result === undefined || verdict === undefined
      ? { reason: "ConfigInvalid", message: problems.map(({ text }) => text).join("\n") }
      : {
          reason: verdict.reason === undefined ? "HAProxyValidationFailed" : "ConfigInvalid",
          message: annotateAlerts(verdict.message, result.plan),
        };
  }
}
