/**
 * Runs one apply (an update from the controller) in the agent: validates the request, writes a journal entry, runs the
 * runtime operations, commits and responds.
 *
 * Reads and emits no events. Its output tells the agent whether a reload must follow. If none does, the response has
 * already been sent.
 */
import { assign, fromPromise, setup } from "xstate";
import { notProvided } from "../actors.ts";

/** `answered` means that the response (conflict, missing, noop or failed) has already been sent. */
export type StageDecision = "answered" | "operate" | "reload";

export interface ApplyInput {
  /** The request's id. The request itself is kept outside the machine. */
  readonly id: number;
}

/** With `postpone`, the reload waits for one interval, in which the leader can repeat the skipped operations. */
export type NextStep = "done" | "reload" | "postpone";

export interface ApplyOutput {
  readonly id: number;
  readonly next: NextStep;
}

interface Failure {
  readonly id: number;
  readonly error: unknown;
}

interface ApplyContext {
  readonly id: number;
  readonly next: NextStep;
}

export const agentApplyMachine = setup({
  types: {
    context: {} as ApplyContext,
    input: {} as ApplyInput,
    output: {} as ApplyOutput,
  },
  actors: {
    /**
     * Makes a validated configuration the rollback target if requested, rejects requests from a controller that is no
     * longer the leader, and validates the request. Responds itself if there is nothing to apply.
     */
    stage: fromPromise<StageDecision, ApplyInput>(notProvided),
    /** Writes the journal entry. A large change is written directly to the files. */
    write: fromPromise<void, ApplyInput>(notProvided),
    /** Runs the runtime operations. Resolves to true if HAProxy accepted all of them. */
    operate: fromPromise<boolean, ApplyInput>(notProvided),
    /** Writes the journal's `done` record, makes the new files the current set, and responds. */
    commit: fromPromise<void, ApplyInput>(notProvided),
    /**
     * Makes the new files the current set although an operation failed, and marks a reload as pending. Resolves to true
     * if a rejected certificate has held up other changes. HAProxy would probably reject their reload too.
     */
    acceptFilesAndRequireReload: fromPromise<boolean, ApplyInput>(notProvided),
  },
  actions: {
    /** Responds with the error. The previous files stay in place. */
    respondWithError: (_args, _params: Failure) => {},
    /** Reports why a reload is needed, in the log and in the response. */
    reportReloadCause: (_args, _params: Failure) => {},
    requestReload: assign({ next: "reload" }),
    postponeReload: assign({ next: "postpone" }),
  },
  guards: {
    isResponseSent: (_args, params: { decision: StageDecision }) => params.decision === "answered",
    needsReload: (_args, params: { decision: StageDecision }) => params.decision === "reload",
    allOperationsSucceeded: (_args, params: { ok: boolean }) => params.ok,
    didCertificateHoldUpChanges: (_args, params: { value: boolean }) => params.value,
  },
}).createMachine({
  id: "agentApply",
  description: "A crash leaves the old or the new file set; the journal entry is the commit point.",
  context: ({ input }) => ({ id: input.id, next: "done" }),
  initial: "staging",
  output: ({ context }) => ({ id: context.id, next: context.next }),
  states: {
    staging: {
      invoke: {
        id: "stage",
        src: "stage",
        input: ({ context }) => ({ id: context.id }),
        onDone: [
          { guard: { type: "isResponseSent", params: ({ event }) => ({ decision: event.output }) }, target: "done" },
          {
            guard: { type: "needsReload", params: ({ event }) => ({ decision: event.output }) },
            target: "done",
            actions: "requestReload",
          },
          { target: "writing" },
        ],
        onError: {
          target: "done",
          actions: {
            type: "respondWithError",
            params: ({ context, event }) => ({ id: context.id, error: event.error }),
          },
        },
      },
    },
    writing: {
      invoke: {
        id: "write",
        src: "write",
        input: ({ context }) => ({ id: context.id }),
        onDone: "operating",
        onError: {
          target: "done",
          actions: {
            type: "respondWithError",
            params: ({ context, event }) => ({ id: context.id, error: event.error }),
          },
        },
      },
    },
    operating: {
      invoke: {
        id: "operate",
        src: "operate",
        input: ({ context }) => ({ id: context.id }),
        onDone: [
          {
            guard: { type: "allOperationsSucceeded", params: ({ event }) => ({ ok: event.output }) },
            target: "committing",
          },
          { target: "requiringReload" },
        ],
        onError: {
          target: "requiringReload",
          actions: {
            type: "reportReloadCause",
            params: ({ context, event }) => ({ id: context.id, error: event.error }),
          },
        },
      },
    },
    committing: {
      invoke: {
        id: "commit",
        src: "commit",
        input: ({ context }) => ({ id: context.id }),
        onDone: "done",
        onError: {
          target: "requiringReload",
          actions: {
            type: "reportReloadCause",
            params: ({ context, event }) => ({ id: context.id, error: event.error }),
          },
        },
      },
    },
    requiringReload: {
      invoke: {
        id: "requireReload",
        src: "acceptFilesAndRequireReload",
        input: ({ context }) => ({ id: context.id }),
        onDone: [
          {
            guard: { type: "didCertificateHoldUpChanges", params: ({ event }) => ({ value: event.output }) },
            target: "done",
            actions: "postponeReload",
          },
          { target: "done", actions: "requestReload" },
        ],
        onError: {
          target: "done",
          actions: {
            type: "respondWithError",
            params: ({ context, event }) => ({ id: context.id, error: event.error }),
          },
        },
      },
    },
    done: { type: "final" },
  },
});
