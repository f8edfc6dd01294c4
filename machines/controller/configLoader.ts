/**
 * Watches the HAProxyTemplateConfig and the libraries that it references, and assembles them into one configuration.
 *
 * Runs as long as the process.
 * Reads: SOURCE.CHANGED, SOURCE.GONE, from its own stream actor only.
 * Emits: CONFIG.LOADED, CONFIG.HELD, CONFIG.INVALID, CONFIG.MISSING.
 *
 * If a library does not have the referenced revision, an update is in progress: the loader waits (`holding`), and the
 * last good configuration stays active. It also stays active if the new one is invalid. Only spec changes are reported,
 * because the controller's own status writes also arrive as watch events.
 */
import { emit, fromCallback, fromPromise, setup } from "xstate";
import type { ConfigLoaderEmitted } from "./events.ts";
import { callbackNotProvided, notProvided } from "../actors.ts";

export type AssembleReply =
  | { readonly kind: "assembled"; readonly version: string; readonly generation: number }
  | { readonly kind: "held"; readonly generation: number; readonly message: string }
  | { readonly kind: "invalid"; readonly generation: number; readonly message: string };

export type ConfigLoaderEvent = { readonly type: "SOURCE.CHANGED" } | { readonly type: "SOURCE.GONE" };

export const configLoaderMachine = setup({
  types: {
    events: {} as ConfigLoaderEvent,
    emitted: {} as ConfigLoaderEmitted,
  },
  actors: {
    source: fromCallback<{ type: "unused" }>(callbackNotProvided),
    assemble: fromPromise<AssembleReply>(notProvided),
  },
  actions: {
    announceLoaded: emit((_, params: { version: string; generation: number }) => ({
      type: "CONFIG.LOADED",
      ...params,
    })),
    announceHeld: emit((_, params: { generation: number; message: string }) => ({ type: "CONFIG.HELD", ...params })),
    announceInvalid: emit((_, params: { generation: number; message: string }) => ({
      type: "CONFIG.INVALID",
      ...params,
    })),
    announceMissing: emit({ type: "CONFIG.MISSING" }),
  },
  guards: {
    isConfigAssembled: (_, params: { reply: AssembleReply }) => params.reply.kind === "assembled",
    isLibraryMissingOrAtOtherRevision: (_, params: { reply: AssembleReply }) => params.reply.kind === "held",
  },
  delays: { sourceRestart: 5_000 },
}).createMachine({
  id: "configLoader",
  initial: "following",
  states: {
    following: {
      invoke: {
        id: "source",
        src: "source",
        onError: "broken",
      },
      initial: "waiting",
      on: {
        "SOURCE.CHANGED": ".assembling",
        "SOURCE.GONE": { target: ".missing", actions: "announceMissing" },
      },
      states: {
        waiting: {},
        assembling: {
          invoke: {
            id: "assemble",
            src: "assemble",
            onDone: [
              {
                guard: { type: "isConfigAssembled", params: ({ event }) => ({ reply: event.output }) },
                target: "current",
                actions: {
                  type: "announceLoaded",
                  params: ({ event: { output } }) => ({
                    version: output.kind === "assembled" ? output.version : "",
                    generation: output.generation,
                  }),
                },
              },
              {
                guard: { type: "isLibraryMissingOrAtOtherRevision", params: ({ event }) => ({ reply: event.output }) },
                target: "holding",
                actions: {
                  type: "announceHeld",
                  params: ({ event: { output } }) => ({
                    generation: output.generation,
                    message: output.kind === "held" ? output.message : "",
                  }),
                },
              },
              {
                target: "invalid",
                actions: {
                  type: "announceInvalid",
                  params: ({ event: { output } }) => ({
                    generation: output.generation,
                    message: output.kind === "invalid" ? output.message : "",
                  }),
                },
              },
            ],
            onError: {
              target: "invalid",
              actions: {
                type: "announceInvalid",
                params: ({ event }) => ({ generation: 0, message: String(event.error) }),
              },
            },
          },
        },
        current: {},
        holding: {},
        invalid: {},
        missing: {},
      },
    },
    broken: { after: { sourceRestart: "following" } },
  },
});
