/** Builds the sides (before or after) of a `haptic diff` comparison that come from files or from an HAProxy pod. */
import type { AgentState } from "../../agent/api.ts";
import { type AgentClientOptions, createAgentClient } from "../../agent/client.ts";
import { type PodState, podStateOf } from "../../controller/index.ts";
import { AgentClientError, messageOf, UsageError } from "../../common/errors.ts";
import { readText } from "../../engine/manifest/index.ts";
import { decodeChain, decodePlan } from "../../engine/plan/index.ts";
import type { Loaded } from "../../toolkit/input/loading.ts";
import { type ClusterModel, describeModel } from "../../toolkit/input/model/cluster-model.ts";
import { allWatches, loadStores } from "../../toolkit/input/resources.ts";
import { RenderedSide, type Side } from "./rendering.ts";

/** Files that are compared with a pod, so that nothing is assumed. */
export function fileSide(name: string, loaded: Loaded): Side {
  const { stores, notes: unused, warnings } = loadStores(loaded);
  return modelSide(name, { loaded, stores, warnings, unused, assumed: [], unserved: [], undecided: [] });
}

export function modelSide(name: string, model: Omit<ClusterModel, "objects" | "positions">): Side {
  const { loaded, stores, warnings } = model;
  return new RenderedSide(name, {
    loaded,
    watches: allWatches(loaded.spec),
    stores,
    notes: [...warnings.map(({ text }) => text), ...describeModel(model)],
    schemas: loaded.api.schemas,
  });
}

/**
 * A side that comes from an HAProxy pod. Its agent sidecar reports the applied configuration and the state of the
 * HAProxy worker.
 */
export interface PodSide extends Side {
  readonly state: PodState;
}

export async function agentSide(options: AgentClientOptions): Promise<PodSide> {
  const client = createAgentClient(options);
  try {
    return await podSide(`the pod at ${options.url}`, await client.state({ plan: true }));
  } catch (error) {
    if (error instanceof AgentClientError && error.status === 0 && error.hint === undefined) {
      throw new AgentClientError(error.message, 0, {
        cause: error,
        hint: `${
          options.tls === undefined
            ? "http:// requires an agent started with --no-tls"
            : "--agent-tls-dir must contain a controller's tls.crt, tls.key and ca.crt"
        }; alternatively, run \`haptic agent state --plan\` in the pod and use --state`,
      });
    }
    throw error;
  } finally {
    await client.close();
  }
}

/** Reads a side from the output of `haptic agent state --plan`. `-` is standard input. */
export async function stateSide(file: string): Promise<PodSide> {
  let state: Partial<AgentState>;
  try {
    state = JSON.parse(readText(file)) as Partial<AgentState>;
  } catch (error) {
    throw new UsageError(`--state: ${file} cannot be read: ${messageOf(error)}`);
  }
  if (typeof state.applied_plan_id !== "string" || !Array.isArray(state.agent_ops)) {
    throw new UsageError(`--state: ${file} is not the output of \`haptic agent state --plan\``);
  }
  return podSide(`the pod of ${file}`, { worker_ops_plan_id: state.applied_plan_id, ...state } as AgentState);
}

async function podSide(name: string, state: AgentState): Promise<PodSide> {
  const notes = new Set<string>();
  const blobs = state.applied_plan === undefined ? state.applied_plan_blobs : [state.applied_plan];
  if (blobs === undefined) {
    notes.add(
      state.applied_plan_stored || state.applied_plan_recorded === true
        ? `${name}: its plan is not in the state; print it with \`haptic agent state --plan\``
        : `${name} has no stored plan, so its configuration is unknown`,
    );
  }
  const [snapshot, ...deltas] = (blobs ?? []).map((blob) => Buffer.from(blob, "base64"));
  const pause = async (): Promise<void> => {};
  const plan =
    snapshot &&
    (await (deltas.length === 0
      ? decodePlan(snapshot, pause)
      : decodeChain(state.applied_plan_id, [snapshot, ...deltas], pause)));
  return { name, plan: async () => plan, notes, state: podStateOf(state) };
}
