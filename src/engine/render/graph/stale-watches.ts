/** Implements the template functions `servedRevision`, `confirmPolicies` and `changedWhileStale`. */
import { type ChangeQuery, type ChangeState, findChange, type KubeObject } from "../../stores/index.ts";
import { CONTEXT } from "./inputs.ts";
import type { Run } from "./run.ts";

export function servedRevision(run: Run, alias: string, id: string): [KubeObject | null, boolean] {
  const { snapshot, renderMode } = run.scope.inputs.context;
  // Admission validates an object as it will be served after the wait.
  const change = renderMode === "admission" ? undefined : findChange(snapshot, { alias, id });
  return [change?.served ?? null, change !== undefined];
}

/** Only a run that has to wait depends on the answer, so a failure and its recovery rerun no other. */
export function confirmPolicies(run: Run, query: ChangeQuery): ChangeState {
  if (!servedRevision(run, query.alias, query.id)[1]) return "confirmed";
  const { inputs } = run.scope;
  const request = JSON.stringify(query);
  const read = { source: CONTEXT, key: `changeState:${request}`, request, template: run.job.id.template };
  const state = inputs.peek(read) as ChangeState | undefined;
  if (state === "confirmed") return state;
  if (state !== undefined) return run.context("changeState", request) as ChangeState;
  // The run is discarded, but goes on to find its other queries, so that they form one batch.
  inputs.queue(read);
  run.suspended = true;
  return "confirmed";
}

export function changedWhileStale(run: Run, watch: string, alias: string, id: string): [KubeObject | null, boolean] {
  const isConfirmed = confirmPolicies(run, { watch, alias, id, trustsWatch: false }) === "confirmed";
  return isConfirmed ? [null, false] : servedRevision(run, alias, id);
}
