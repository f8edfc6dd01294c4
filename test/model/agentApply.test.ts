import { test } from "uvu";
import * as assert from "uvu/assert";
import { agentApplyMachine } from "../../machines/agent/agentApply.ts";
import { anyOf, done, exactlyWhen, modelTests, whenever } from "./harness.ts";
import { recordedActions } from "./recorded.ts";

const failed = (actor: string) => ({ type: `xstate.error.actor.${actor}`, error: "ENOSPC" });

modelTests({
  machine: agentApplyMachine,
  input: { id: 7 },
  key: ({ next }: Record<string, unknown>) => ({ next }),
  events: [
    done("stage", "answered"),
    done("stage", "operate"),
    done("stage", "reload"),
    failed("stage"),
    done("write"),
    failed("write"),
    done("operate", true),
    done("operate", false),
    failed("operate"),
    done("commit"),
    failed("commit"),
    done("requireReload", false),
    done("requireReload", true),
    failed("requireReload"),
  ],
  invariants: {
    "the journal is written before any operation": exactlyWhen("starts operate", "done write"),
    "only a complete set of operations is committed": exactlyWhen("starts commit", "done operate value=true"),
    "a partial change is marked for a reload": exactlyWhen(
      "starts requireReload",
      anyOf("done operate value=false", "failed operate", "failed commit"),
    ),
    "a reload follows only when one is needed": exactlyWhen(
      "finishes next=reload",
      anyOf("done stage value=reload", "done requireReload value=false"),
    ),
    "the reload waits if a certificate has held up other changes": exactlyWhen(
      "finishes next=postpone",
      "done requireReload value=true",
    ),
    "an answered request ends the apply": whenever(
      anyOf("does respondWithError", "done stage value=answered"),
      "finishes next=done",
    ),
  },
  scenarios: {
    "the agent writes a reload-free update to disk, then sends it to HAProxy's Runtime API, then commits it": [
      [done("stage", "operate"), "writing", "starts write id=7"],
      done("write"),
      done("operate", true),
      [done("commit"), "done", "finishes id=7 next=done"],
    ],
  },
});

test("the agent answers a configuration update with an error if it cannot write the update's files", () => {
  const heard = (...events: { readonly type: string }[]): string[] =>
    recordedActions(agentApplyMachine, { id: 7 }, ["respondWithError"], events);
  const answered = ['respondWithError {"id":7,"error":"ENOSPC"}'];
  assert.equal(heard(failed("stage")), answered);
  assert.equal(heard(done("stage", "operate"), failed("write")), answered);
  assert.equal(heard(done("stage", "operate"), done("write"), failed("operate"), failed("requireReload")), answered);
  assert.equal(heard(done("stage", "operate"), done("write"), failed("operate"), done("requireReload")), []);
});

test("if an update through the Runtime API fails, the agent reports the error as its reason for reloading HAProxy", () => {
  const heard = (...events: { readonly type: string }[]): string[] =>
    recordedActions(agentApplyMachine, { id: 7 }, ["reportReloadCause"], events);
  const told = ['reportReloadCause {"id":7,"error":"ENOSPC"}'];
  const written = [done("stage", "operate"), done("write")];
  assert.equal(heard(...written, failed("operate")), told);
  assert.equal(heard(...written, done("operate", true), failed("commit")), told);
  assert.equal(heard(...written, done("operate", false), done("requireReload")), []);
});

test.run();
