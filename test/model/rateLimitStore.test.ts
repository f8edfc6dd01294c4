import { rateLimitStoreMachine } from "../../machines/ratelimit/rateLimitStore.ts";
import { anyOf, done, failed, modelTests, whenever } from "./harness.ts";

const commandFailed = { type: "COMMAND.FAILED" };
const closed = { type: "CONNECTION.CLOSED" };
const primaryChanged = { type: "PRIMARY.CHANGED", primary: { host: "valkey-1", port: 6379 } };

modelTests({
  machine: rateLimitStoreMachine,
  input: { backoffMs: (attempt) => 250 * attempt },
  key: ({ failures }) => Math.min(failures, 2),
  events: [
    done("connect"),
    failed("connect"),
    done("probe"),
    failed("probe"),
    commandFailed,
    closed,
    primaryChanged,
    done("switchPrimary"),
    failed("switchPrimary"),
    { type: "xstate.after.connectTimeout.rateLimitStore.ready.switching" },
    { type: "xstate.after.connectTimeout.rateLimitStore.connecting" },
    { type: "xstate.after.probeTimeout.rateLimitStore.probing" },
    { type: "xstate.after.backoff.rateLimitStore.unavailable" },
  ],
  invariants: {
    "a hanging store loses its connection": whenever(
      anyOf("after probeTimeout", "after connectTimeout"),
      "does disconnect",
    ),
    "a store that rejects writes is bypassed": whenever(
      anyOf("failed probe", "failed switchPrimary"),
      "in unavailable",
    ),
    "a new primary ends an attempt to reach the former one": whenever(
      ["on PRIMARY.CHANGED", anyOf("from connecting", "from probing")],
      "does disconnect",
    ),
    "a failed connection is reported": whenever("failed connect", "does reportUnavailable"),
    "a new connection is probed before it is used": whenever("done connect", "in probing"),
  },
  scenarios: {
    "after a failed command, the connection to the Valkey rate limit store is kept if a health check succeeds": [
      done("connect"),
      done("probe"),
      [commandFailed, "probing", "starts probe"],
      [done("probe"), "ready.connected", "does reportReady"],
    ],
    "the Valkey rate limit store stays ready while the client switches to a new primary": [
      done("connect"),
      done("probe"),
      [primaryChanged, "ready.switching", "starts switchPrimary"],
      [done("switchPrimary"), "ready.connected"],
    ],
    "the delay between connection attempts to the rate limit store doubles, and resets once it is ready": [
      failed("connect"),
      [250, "connecting", "starts connect"],
      failed("connect"),
      [499, "unavailable"],
      [1, "connecting", "starts connect"],
      done("connect"),
      done("probe"),
      closed,
      [250, "connecting", "starts connect"],
    ],
  },
});
