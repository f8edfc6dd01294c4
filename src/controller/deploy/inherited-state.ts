/** What a new leader reads from the agents about its predecessor's last deployment. */
import type { AgentState } from "../../agent/api.ts";
import type { RenderPlan } from "../../engine/plan/types.ts";
import type { AgentPort } from "../agent-port.ts";
import type { IterationManager } from "../config/iteration-manager.ts";
import type { PlanCache } from "../plans/plan-cache.ts";
import type { ControllerPorts } from "../ports.ts";
import { podStateOf } from "./apply-request.ts";
import { PodRecord } from "./pod-record.ts";

interface InheritedStateDeps {
  readonly ports: ControllerPorts;
  readonly iterations: IterationManager;
  readonly plans: PlanCache;
}

/** `state` is undefined if the agent did not respond. */
interface Reply {
  readonly agent: AgentPort;
  readonly state: AgentState | undefined;
}

/** An agent that does not respond must not delay the other pods' endpoints for long. */
const STATE_TIMEOUT_MS = 2_000;

async function withStates<T>(
  { ports, iterations }: InheritedStateDeps,
  signal: AbortSignal,
  use: (replies: readonly Reply[]) => T | Promise<T>,
): Promise<T> {
  const agents = (iterations.candidates() ?? []).map(({ address }) => ports.connect(address));
  const timeout = new AbortController();
  const timer = ports.clock.setTimeout(() => timeout.abort(), STATE_TIMEOUT_MS);
  const read = async (agent: AgentPort): Promise<Reply> => {
    const state = agent.state({ verify: false, plan: false }, AbortSignal.any([signal, timeout.signal]));
    return { agent, state: await state.catch(() => undefined) };
  };
  try {
    return await use(await Promise.all(agents.map(read)));
  } finally {
    ports.clock.clearTimeout(timer);
    await Promise.allSettled(agents.map((agent) => agent.close()));
  }
}

/** The plan of the pod that was updated last. Undefined if no agent can describe it. */
export function readDeployedPlan(deps: InheritedStateDeps, signal: AbortSignal): Promise<RenderPlan | undefined> {
  return withStates(deps, signal, (replies) => {
    const [newest] = replies
      .flatMap(({ agent, state }) => (state === undefined ? [] : { agent, ...podStateOf(state) }))
      .sort(({ token: a }, { token: b }) => b.leader_epoch - a.leader_epoch || b.render_seq - a.render_seq);
    const record = newest && new PodRecord(newest.agent, deps.plans, deps.ports.pause);
    return record?.readBaseline(newest!, signal).catch(() => undefined);
  });
}

/** The `input_versions` of each pod that may have a plan. */
export function readPodPositions(deps: InheritedStateDeps, signal: AbortSignal): Promise<(string | undefined)[]> {
  return withStates(deps, signal, (replies) =>
    replies.filter(({ state }) => state?.applied_token.leader_epoch !== 0).map(({ state }) => state?.input_versions),
  );
}
