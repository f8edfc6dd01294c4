import { admissionMachine } from "../../machines/controller/admission.ts";
import { done, exactlyWhen, failed, modelTests, whenever } from "./harness.ts";

const received = (id) => ({ type: "REQUEST.RECEIVED", id });
const closed = (id) => ({ type: "REQUEST.CLOSED", id });

modelTests({
  machine: admissionMachine,
  input: { maxQueued: 3, maxBatch: 2 },
  events: [
    received(1),
    received(2),
    closed(2),
    done("review"),
    failed("review"),
    failed("requests"),
    { type: "xstate.after.retry.admission.detached" },
  ],
  key: ({ queue }) => queue,
  invariants: {
    "only a full queue sheds requests": whenever("does shed", ({ before }) => before.context.queue.length === 3),
    "the queue is bounded": whenever("on REQUEST.RECEIVED", ({ after }) => after.context.queue.length <= 3),
    "no request waits while idle": whenever("in serving.idle", ({ after }) => after.context.queue.length === 0),
    "a failed review is answered": exactlyWhen("failed review", "does failBatch"),
  },
  scenarios: {
    "requests that arrive during a review form the next batches": [
      [received(1), "serving.reviewing", "starts review"],
      [received(2), "serving.reviewing"],
      [received(3), "serving.reviewing"],
      [received(4), "serving.reviewing"],
      [received(5), "serving.reviewing", "does shed id=5"],
      [done("review"), "serving.reviewing", "starts review"],
      [done("review"), "serving.reviewing", "starts review"],
      [done("review"), "serving.idle"],
    ],
    "a request that closes in the queue is not reviewed": [
      [received(1), "serving.reviewing", "starts review"],
      [received(2), "serving.reviewing"],
      [closed(2), "serving.reviewing"],
      [failed("review"), "serving.idle", "does failBatch"],
    ],
    "the server is attached again after a failure": [
      [failed("requests"), "detached"],
      [1_000, "serving.idle", "starts requests"],
    ],
  },
});
