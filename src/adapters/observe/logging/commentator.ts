/**
 * Logs bus events, with constant messages, variable data in keys, and a `correlation_id`. Level `info` logs significant
 * changes and one line for each render; `debug` logs every event.
 */
import type { BusEvent } from "../../../../machines/controller/events.ts";
import { type Change, type ChangeState, isFailure } from "../tracing/change-record.ts";

/** The part of pino's interface that is used. */
export interface CommentLog {
  debug(fields: object, message: string): void;
  info(fields: object, message: string): void;
  warn(fields: object, message: string): void;
}

const short = (planId: string): string => planId.slice(0, 12);
const round = (milliseconds: number): number => Math.round(milliseconds * 10) / 10;
const span = (from: number | undefined, to: number | undefined): number | undefined =>
  from === undefined || to === undefined ? undefined : round(to - from);

const objectsOf = ({ objects, unnamed }: Change): object => ({ objects, more_objects: unnamed });

export class Commentator {
  readonly #log: CommentLog;

  constructor(log: CommentLog) {
    this.#log = log;
  }

  note(event: BusEvent, source: string, correlationId: string): void {
    const log = this.#log;
    const id = { correlation_id: correlationId };
    switch (event.type) {
      case "TERM.BEGAN":
        log.info({ event: "leader.elected", ...id, epoch: event.epoch }, "Leading");
        break;
      case "TERM.ENDED":
        log.info({ event: "leader.lost", ...id, epoch: event.epoch, reason: event.reason }, "Leadership ended");
        break;
      case "TERM.DEPOSED":
        log.warn({ event: "leader.deposed", ...id, epoch: event.epoch }, "Another leader has a newer epoch");
        break;
      case "TERM.CONTESTED":
        log.warn(
          { event: "leader.contested", ...id, epoch: event.epoch, times: event.times },
          "Another controller manages the same HAProxy pods; backing off",
        );
        break;
      case "TERM.UNDISPUTED":
        log.info({ event: "leader.uncontested", ...id }, "Leadership is no longer contested");
        break;
      case "LEASE.OBSERVED":
        log.info({ event: "lease.observed", ...id, holder: event.holder, epoch: event.epoch }, "Lease holder observed");
        break;
      case "LEASE.UNREACHABLE":
        log.warn({ event: "lease.unreachable", ...id, message: event.message }, "The Lease cannot be read or written");
        break;
      case "LEASE.REACHED":
        log.info({ event: "lease.recovered", ...id }, "The Lease can be read and written again");
        break;
      case "ITERATION.ACCEPTED":
        if (event.isRebuild) {
          log.info({ event: "config.rebuilt", ...id }, "Rebuilt the last valid configuration for changed APIs");
        } else {
          log.info(
            { event: "config.accepted", ...id, generation: event.generation, plan: short(event.planId) },
            "Configuration accepted",
          );
        }
        break;
      case "ITERATION.REJECTED":
        log.warn(
          { event: "config.rejected", ...id, generation: event.generation, reason: event.reason },
          "Configuration rejected; pods keep the previous one",
        );
        break;
      case "PODS.CHANGED":
        log.info(
          { event: "pods.changed", ...id, pods: event.pods.map((pod) => `${pod.namespace}/${pod.name}`) },
          "HAProxy pods changed",
        );
        break;
      case "WATCH.SYNCED":
        log.info({ event: "watch.synced", ...id, alias: event.alias }, "Watch synced");
        break;
      case "PUBLICATION.WRITTEN":
        if (event.writes > 0) {
          log.info(
            {
              event: "publish.completed",
              ...id,
              plan: short(event.planId),
              writes: event.writes,
              ms: round(event.tookMs),
            },
            "Published",
          );
        }
        break;
      case "PUBLICATION.REJECTED":
        log.warn(
          { event: "publish.rejected", ...id, reason: event.reason, message: event.message },
          "The deployed configuration cannot be published",
        );
        break;
      case "PUBLICATION.FAILED":
        log.warn(
          { event: "publish.failed", ...id, reason: event.reason, message: event.message },
          "Failed to publish; retrying",
        );
        break;
      case "PUBLICATION.RECOVERED":
        log.info({ event: "publish.recovered", ...id }, "Publishing recovered");
        break;
      case "GATE.HELD":
        log.warn(
          { event: "gate.held", ...id, plan: short(event.planId) },
          "Renders are held until HAProxy accepts one",
        );
        break;
      case "GATE.PINNED":
        log.warn(
          { event: "gate.pinned", ...id, plan: short(event.planId) },
          "HAProxy rejected another render; keeping the last good plan",
        );
        break;
      case "GATE.RECOVERED":
        log.info({ event: "gate.recovered", ...id, plan: short(event.planId) }, "HAProxy accepted a render again");
        break;
      default:
    }
    log.debug({ ...id, source, event }, "Event");
  }

  /** Logs one line for a finished render: its triggers, the duration of each step, and its outcome on the pods. */
  ended(change: Change, outcome: ChangeState): void {
    const fields = {
      correlation_id: change.id,
      outcome,
      reasons: change.reasons,
      changes: change.changes,
      ...objectsOf(change),
      ...(change.planId !== "" && { plan: short(change.planId), seq: change.seq }),
      ...(change.figures !== undefined && {
        cache_state: change.figures.cacheState,
        components: change.figures.components,
        executed: change.figures.executed,
      }),
      wait_ms: round(change.renderBeganMs),
      render_ms: span(change.renderBeganMs, change.renderedMs),
      held_ms: span(change.renderedMs, change.releasedMs),
      queue_ms: span(change.releasedMs, change.scheduledMs),
      deploy_ms: span(change.scheduledMs, change.completedMs),
      total_ms: change.completedMs === undefined ? undefined : round(change.completedMs),
      pods: change.pods.length,
      modes: [...new Set(change.pods.map((pod) => pod.mode))],
    };
    if (isFailure(outcome)) {
      this.#log.warn({ event: "reconcile.completed", ...fields }, "Reconciliation");
    } else {
      this.#log.info({ event: "reconcile.completed", ...fields }, "Reconciliation");
    }
  }

  /** Logs a change that every ready pod serves, so also after its pending reload. */
  deployed(change: Change, pods: number): void {
    const { id, reasons, modes, isBatch, enforcedMs = 0 } = change;
    const fields = { correlation_id: id, reasons, ...objectsOf(change), pods, modes, batch: isBatch };
    this.#log.info({ event: "change.deployed", ...fields, total_ms: round(enforcedMs) }, "Deployed");
  }
}
