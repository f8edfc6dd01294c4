/** Connects the webhook server to the `admission` machine, and logs and counts its decisions. */
import { fromCallback, fromPromise } from "xstate";
import { type AdmissionEvent, admissionMachine, type Batch } from "../../../machines/controller/admission.ts";
import {
  AdmissionMetrics,
  type Decision,
  findWatches,
  type PendingReview,
  reviewBatch,
} from "../../adapters/admission/index.ts";
import { objectId } from "../../engine/stores/index.ts";
import { onBus } from "../actors/component.ts";
import { component, type Feature } from "../actors/feature.ts";
import { followReviewScope, type ReviewScopeDeps } from "./scope.ts";
import type { ControllerPorts } from "../ports.ts";
import type { RunningActors } from "../actors/actor-registry.ts";
import type { ControllerMetrics } from "../../adapters/observe/index.ts";

interface AdmissionDeps extends ReviewScopeDeps {
  readonly ports: ControllerPorts;
  readonly actors: RunningActors;
  readonly observation: { readonly metrics: ControllerMetrics };
}

const LIMITS = { maxQueued: 1_024, maxBatch: 256, largeBytes: 32_000, maxLargeBatchBytes: 256_000 };
const OVERLOADED: Decision = {
  result: "overloaded",
  message: "Too many requests are waiting for validation. Try again.",
};
const NOT_READY: Decision = {
  result: "unavailable",
  message: "The controller has no active configuration yet. Try again.",
};

export function admissionFeature(deps: AdmissionDeps): Feature {
  const { webhook, clock, log } = deps.ports;
  if (webhook === undefined) return {};
  const { server } = webhook;
  const pending = new Map<number, PendingReview>();
  let lastId = 0;
  /**
   * Starts a search for invalid stored objects. Resolves when the search ends or after a short wait, so that the
   * admission review that needs it can continue.
   */
  let awaitIsolation = (): Promise<void> => Promise.resolve();
  const waitingReviews: (() => void)[] = [];
  const metrics = new AdmissionMetrics(deps.observation.metrics.registry, {
    pending: () => pending.size,
    certificate: () => server.refreshCertificate(),
  });
  const currentScope = followReviewScope(deps, (files, signal) => {
    metrics.checks.inc();
    return webhook.check(files, signal);
  });
  const decide = (ids: readonly number[], decision: Decision): void => {
    for (const id of ids) pending.get(id)?.decide(decision);
  };

  const record = async ({ request, decision }: PendingReview): Promise<void> => {
    const started = clock.now();
    const outcome = await decision;
    const ms = clock.now() - started;
    const { object, isDryRun: dryRun } = request;
    const isWatched = findWatches(currentScope()?.watches ?? [], request).length > 0;
    metrics.record(isWatched ? `${object.apiVersion}.${object.kind}` : undefined, outcome, ms / 1_000);
    const fields = { object: `${object.kind} ${objectId(object)}`, result: outcome.result, dryRun, ms: Math.round(ms) };
    if ("warnings" in outcome) return log.debug({ event: "webhook.allowed", ...fields }, "Admission request allowed");
    const message = outcome.detail ?? outcome.message;
    if (outcome.result === "denied") {
      log.info({ event: "webhook.denied", ...fields, message }, "Admission request denied");
    } else {
      log.warn({ event: "webhook.failed", ...fields, message }, "Failed to validate an admission request");
    }
  };

  const machine = admissionMachine.provide({
    actors: {
      requests: fromCallback<AdmissionEvent>(({ sendBack }) => {
        awaitIsolation = () =>
          new Promise((resolve) => {
            waitingReviews.push(resolve);
            sendBack({ type: "ISOLATION.REQUESTED" });
          });
        server.handler = (review) => {
          const id = ++lastId;
          pending.set(id, review);
          void record(review).then(() => {
            pending.delete(id);
            return sendBack({ type: "REQUEST.CLOSED", id });
          });
          sendBack({ type: "REQUEST.RECEIVED", id, bytes: JSON.stringify(review.request.object).length });
        };
        return () => {
          server.handler = undefined;
        };
      }),
      review: fromPromise<void, Batch>(async ({ input: { ids } }) => {
        const scope = currentScope();
        if (scope === undefined) return decide(ids, NOT_READY);
        await reviewBatch(
          ids.flatMap((id) => pending.get(id) ?? []),
          { ...scope, isolate: awaitIsolation },
        );
      }),
      quarantineInvalidStoredObjects: fromPromise<void>(async ({ signal }) => currentScope()?.isolate(signal)),
    },
    actions: {
      rejectAsOverloaded: (_, { id }) => decide([id], OVERLOADED),
      resumeReview: () => {
        for (const resume of waitingReviews.splice(0)) resume();
      },
      reportIsolationFailure: (_, { error }) =>
        log.warn({ event: "webhook.error", err: error }, "Failed to isolate invalid stored objects"),
      failBatch: (_, { ids, error }) =>
        decide(ids, { result: "error", message: "Internal error.", detail: String(error) }),
    },
  });
  return { components: [component("process", onBus(machine, [], deps.bus, deps.actors), () => LIMITS)] };
}
