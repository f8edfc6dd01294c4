/**
 * Wires the `discovery` machine. A probe is one state request to the agent of a HAProxy pod.
 *
 * After a network partition, an HAProxy pod is ready as soon as its node is, with the configuration that it had before.
 * A request on an old connection can wait a minute for TCP's next retransmission. Shorter timeouts would fail slow
 * reloads, and a readiness gate would make serving depend on a controller.
 *
 * A dead node's kubelet never reports that a container has stopped, so its terminating pods look like pods that drain.
 *
 * When a pod turns ready again, the leader closes its connections to it, ends the backoff and retries any unfinished
 * request. The agent finishes an apply whose connection has closed, so a reload is neither lost nor repeated. A pod's
 * first readiness interrupts nothing, unless a request has failed.
 *
 * Every controller probes a pod that is terminating and not ready, every five seconds and on a new connection. After
 * three failures in a row, it is no deployment target until it responds again. Status, metrics and faults all follow
 * that one list, and a standby already has it when it takes over.
 *
 * The controller needs no permission to read Nodes. A returning pod still serves its old configuration until that one
 * update ends. An unreachable pod that is not terminating keeps counting, because nothing has replaced it.
 */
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
