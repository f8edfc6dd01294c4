import { objectReadMachine } from "../../machines/controller/objectRead.ts";
import { done, exactlyWhen, failed, modelTests, whenever } from "./harness.ts";

const missed = (hasContent: boolean, graceMs = 0) => ({ type: "OBJECT.MISSED", hasContent, graceMs });
const forbidden = done("read", { kind: "failed", problem: "403", isTransient: false });
const read = done("read", { kind: "done" });
const changed = done("read", { kind: "changed" });

modelTests({
  machine: objectReadMachine,
  input: { object: "n/a", backoffMs: (failures: number) => 100 * 2 ** failures },
  events: [
    read,
    changed,
    forbidden,
    failed("read"),
    missed(false),
    missed(true),
    missed(true, 4_000),
    { type: "xstate.after.backoff.objectRead.unread.request.backingOff" },
    { type: "xstate.after.grace.objectRead.unread.content.missed.current" },
  ],
  key: ({ failures, isTransient, missed: last }) => [Math.min(failures, 2), isTransient, last],
  invariants: {
    "only a successful read releases the object": exactlyWhen("does releaseObject", "done read kind=done"),
    "the object is reported when a render first misses it": exactlyWhen("does reportUnreadable", [
      "on OBJECT.MISSED",
      "from unread.content.awaited",
    ]),
    "the readers run again when the content turns stale by itself": exactlyWhen("does rerunReaders", "after grace"),
    "an object without content is unknown": whenever(
      "on OBJECT.MISSED hasContent=false",
      "in unread.content.missed.unknown",
    ),
    "the kind of the last failure is known": whenever(
      "done read kind=failed",
      ({ after }) => !after.context.isTransient,
    ),
  },
  scenarios: {
    "a read is repeated with a growing backoff until it returns the newest revision": [
      [forbidden, "unread.request.backingOff", "waits 100"],
      [100, "unread.request.reading", "starts read object=n/a isRetry=true"],
      [changed, "unread.request.backingOff", "waits 200"],
      200,
      [failed("read"), "unread.request.backingOff", "waits 400"],
      400,
      [read, "done", "does releaseObject", "finishes"],
    ],
    "earlier content turns stale when its grace period ends": [
      [missed(true, 4_000), "unread.content.missed.current", "does reportUnreadable", "waits 4000"],
      3_000,
      [missed(true, 1_000), "unread.content.missed.current", "waits 1000"],
      [1_000, "unread.content.missed.stale", "does rerunReaders"],
      [missed(true), "unread.content.missed.stale"],
    ],
  },
});
