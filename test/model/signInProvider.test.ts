import { signInProviderMachine } from "../../machines/signin/signInProvider.ts";
import { done, exactlyWhen, failed, modelTests, whenever } from "./harness.ts";

const needed = { type: "PROVIDER.NEEDED" };
const callFailed = { type: "CALL.FAILED" };
const discovered = done("discover", { issuer: "first" });
const updated = done("update", { issuer: "second" });

modelTests({
  machine: signInProviderMachine,
  input: { backoffMs: (attempt) => 500 * attempt },
  key: ({ failures, metadata }) => `${Math.min(failures, 2)} ${metadata?.issuer}`,
  events: [
    needed,
    callFailed,
    discovered,
    failed("discover"),
    updated,
    failed("update"),
    { type: "xstate.after.maxAge.signInProvider.ready.fresh" },
    { type: "xstate.after.backoff.signInProvider.unavailable" },
  ],
  invariants: {
    "a ready provider has a document": whenever("in ready", ({ after }) => after.context.metadata !== undefined),
    "only a failed discovery is an outage": exactlyWhen("failed discover", "does reportUnavailable"),
    "a failed update keeps the provider in use": whenever("failed update", "in ready.fresh"),
    "an update replaces the document": whenever(
      ["from ready.updating", "done update"],
      ({ after }) => after.context.metadata.issuer === "second",
    ),
    "requests do not shorten the backoff": whenever(["from unavailable", "on PROVIDER.NEEDED"], "in unavailable"),
  },
  scenarios: {
    "an OIDC discovery document older than ten minutes is refreshed when a request needs it": [
      needed,
      [discovered, "ready.fresh", "does reportReady"],
      [599_999, "ready.fresh"],
      [1, "ready.stale"],
      [needed, "ready.updating", "starts update"],
      [updated, "ready.fresh"],
    ],
    "the retry delay for OIDC discovery doubles after each failure and resets after a success": [
      [needed, "discovering", "starts discover"],
      failed("discover"),
      [500, "idle"],
      needed,
      failed("discover"),
      [999, "unavailable"],
      [1, "idle"],
      needed,
      discovered,
      [callFailed, "discovering", "starts discover"],
      failed("discover"),
      [500, "idle"],
    ],
  },
});
