/** Wires the `discovery` machine. A probe is one state request to the agent of a HAProxy pod. */
import { fromPromise } from "xstate";
import { discoveryMachine, discoveryReads } from "../../../../machines/controller/discovery.ts";
import { podProbeMachine } from "../../../../machines/controller/podProbe.ts";
import type { ProbeReply } from "../../../../machines/controller/podProbe.ts";
import type { AgentConnect } from "../../agent-port.ts";
import type { Bus } from "../../actors/bus.ts";
import { onBus, registered } from "../../actors/component.ts";
import type { ActorRegistry } from "../../actors/component.ts";
import type { Term } from "../../leader/term.ts";

const PROBE_TIMEOUT_MS = 75_000;

export function wireDiscovery(connect: AgentConnect, term: Term, bus: Bus, registry: ActorRegistry) {
  const podProbe = registered(
    podProbeMachine.provide({
      actors: {
        probe: fromPromise<ProbeReply, { pod: string; address: string }>(async ({ input, signal }) => {
          const port = connect(input.address);
          try {
            const state = await port.state(
              { verify: false, plan: false },
              AbortSignal.any([signal, AbortSignal.timeout(PROBE_TIMEOUT_MS)]),
            );
            term.observeEpoch(state.applied_token.leader_epoch);
            return { version: state.haproxy?.version ?? "" };
          } finally {
            await port.close();
          }
        }),
      },
    }),
    registry,
  );
  return onBus(discoveryMachine.provide({ actors: { podProbe } }), discoveryReads, bus, registry);
}
