/** Wires the `podApply` machine to the requests of `PodSessions`. */
import { fromPromise } from "xstate";
import { podApplyMachine } from "../../../machines/controller/leader/podApply.ts";
import type { ApplyReply, KnownState, SendRequest } from "../../../machines/controller/leader/podApply.ts";
import { registered } from "../actors/component.ts";
import type { ActorRegistry } from "../actors/component.ts";
import type { PodSessions } from "./pod-sessions.ts";

interface PodAndPlan {
  readonly pod: string;
  readonly planId: string;
}

export const wirePodApply = (sessions: PodSessions, registry: ActorRegistry) =>
  registered(
    podApplyMachine.provide({
      actions: { dropConnections: ({ context }) => sessions.dropConnections(context.pod) },
      actors: {
        readState: fromPromise<KnownState, { pod: string; verify: boolean }>(({ input, signal }) =>
          sessions.readState(input.pod, input.verify, signal),
        ),
        send: fromPromise<ApplyReply, SendRequest>(({ input, signal }) =>
          sessions.send(input.pod, input.planId, input.seq, input.form, signal),
        ),
        promote: fromPromise<ApplyReply, PodAndPlan>(({ input, signal }) =>
          sessions.promote(input.pod, input.planId, signal),
        ),
        revert: fromPromise<ApplyReply, PodAndPlan>(({ input, signal }) =>
          sessions.revert(input.pod, input.planId, signal),
        ),
        storeBlob: fromPromise<void, PodAndPlan>(({ input, signal }) =>
          sessions.storeBlob(input.pod, input.planId, signal),
        ),
      },
    }),
    registry,
  );
