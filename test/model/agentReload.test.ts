import { test } from "uvu";
import * as assert from "uvu/assert";
import { agentReloadMachine } from "../../machines/agent/agentReload.ts";
import { anyOf, done, exactlyWhen, modelTests, whenever } from "./harness.ts";
import { recordedActions } from "./recorded.ts";

const failed = (actor: string) => ({ type: `xstate.error.actor.${actor}`, error: "ECONNREFUSED" });

modelTests({
  machine: agentReloadMachine,
  input: { id: 7, attempts: 1 },
  key: ({ attempts, end, restored }: Record<string, unknown>) => ({ attempts, end, restored }),
  events: [
    done("take", true),
    done("take", false),
    failed("take"),
    done("load", true),
    done("load", false),
    failed("load"),
    { type: "xstate.after.retryPause.agentReload.loadPausing" },
    done("adopt"),
    failed("adopt"),
    { type: "xstate.after.retryPause.agentReload.adoptPausing" },
    done("restore", true),
    done("restore", false),
    failed("restore"),
    done("answer"),
    failed("answer"),
  ],
  invariants: {
    "a missing worker is retried or reported": whenever("failed adopt", anyOf("in adoptPausing", "starts answer")),
    "every reload ends with a response": exactlyWhen("finishes", "from answering"),
    "the previous files are restored at most once": whenever("starts restore", [
      "done load value=false",
      ({ before }) => !before.context.restored,
    ]),
    "success means a new worker, or nothing to load": whenever(
      "starts answer end=loaded",
      anyOf("done adopt", "done take value=false"),
    ),
    "files that could not be prepared count as rejected": whenever(
      anyOf("failed take", "failed restore", "done restore value=false"),
      "starts answer end=refused",
    ),
  },
  scenarios: {
    "the agent retries a failed reload command, and a failed lookup of the new worker, after 20 ms": [
      [done("take", true), "loading", "starts load"],
      [failed("load"), "loadPausing"],
      [20, "loading", "starts load"],
      [done("load", true), "adopting", "starts adopt"],
      [failed("adopt"), "adoptPausing"],
      [20, "adopting", "starts adopt"],
      [done("adopt"), "answering", "starts answer end=loaded"],
    ],
    "if HAProxy rejects a partly applied configuration, the agent restores the old one and reloads": [
      done("take", true),
      [done("load", false), "restoring", "starts restore"],
      [done("restore", true), "loading", "starts load"],
      done("load", true),
      [done("adopt"), "answering", "starts answer end=refused"],
    ],
    "the agent gives up a reload and reports it if HAProxy's master process stays unreachable": [
      done("take", true),
      failed("load"),
      20,
      [failed("load"), "answering", "starts answer end=lost"],
    ],
  },
});

test("a reload request gets an error response if preparing the reload or building its response fails", () => {
  const heard = (...events: { readonly type: string }[]): string[] =>
    recordedActions(agentReloadMachine, { id: 7, attempts: 1 }, ["respondWithError"], events);
  const answered = ['respondWithError {"id":7,"error":"ECONNREFUSED"}'];
  assert.equal(heard(failed("take")), answered);
  assert.equal(heard(done("take", false), failed("answer")), answered);
});

test.run();
