/** Tests the error message for an apply that an agent rejected. */
import { test } from "uvu";
import * as assert from "uvu/assert";
import type { ApplyResult } from "../../../../src/agent/api.ts";
import { describeRejection } from "../../../../src/controller/deploy/apply-error.ts";

const OUTPUT = `[NOTICE]   (31107) : Initializing new worker (31998)
[NOTICE]   (31998) : haproxy version is 3.4.7-1
[ALERT]    (31998) : config : parsing [/etc/haproxy/current/haproxy.cfg:10]: unmatched quote at position 30:
  user admin insecure-password hunter2 "
                                       ^
[ALERT]    (31998) : config : Error(s) found in configuration file : /etc/haproxy/current/haproxy.cfg
[ALERT]    (31998) : config : Fatal errors found in configuration.
[WARNING]  (31107) : Failed to load worker (31998) exited with code 1 (Exit)`;
const WORDS =
  "[ALERT] config : parsing [/etc/haproxy/current/haproxy.cfg:10]: unmatched quote at position 30: 'user ***'";

const refused = (performed: boolean, output = OUTPUT): Pick<ApplyResult, "op_results" | "reload"> => ({
  op_results: [],
  reload: { performed, ok: false, worker_pid: 1, took_ms: 0, output },
});

test("the error for a failed reload contains only HAProxy's [ALERT] lines, with passwords masked", () => {
  const error = { stage: "reload", message: OUTPUT } as const;
  assert.is(describeRejection({ ...refused(true), error }), `reload: ${WORDS}`);
});

test("if a pod is sent a configuration that its HAProxy already rejected, the error says when and why it was rejected", () => {
  const error = { stage: "known_bad", message: `HAProxy rejected these files at noon: ${OUTPUT}` } as const;
  assert.is(
    describeRejection({ ...refused(false), error }),
    `known_bad: HAProxy rejected these files at noon: ${WORDS}`,
  );
});

test("if an HAProxy worker crashes during a reload without an [ALERT] line, the error contains all of HAProxy's output", () => {
  const output =
    "[NOTICE]   (1) : Initializing new worker (2)\n[WARNING]  (1) : Failed to load worker (2) exited with code 139";
  const error = { stage: "reload", message: output } as const;
  assert.is(
    describeRejection({ ...refused(true, output), error }),
    "reload: [NOTICE] Initializing new worker (2)\n[WARNING] Failed to load worker (2) exited with code 139",
  );
});

test("a pod update that fails for a reason other than a reload is reported with the agent's error message", () => {
  const error = { stage: "files", message: "ENOSPC" };
  assert.is(describeRejection({ op_results: [], error }), "files: ENOSPC");
  const failed = { kind: "map_add", ok: false, output: "no such map" } as const;
  assert.is(describeRejection({ op_results: [failed] }), "map_add: no such map");
  assert.is(describeRejection({ op_results: [] }), "the agent rejected the update");
});

test.run();
