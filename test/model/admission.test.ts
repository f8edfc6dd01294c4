import { admissionMachine } from "../../machines/controller/admission.ts";
import { done, exactlyWhen, failed, modelTests, not, whenever } from "./harness.ts";

const received = (id, bytes = 1) => ({ type: "REQUEST.RECEIVED", id, bytes });
const closed = (id) => ({ type: "REQUEST.CLOSED", id });
const isSmall = ({ bytes }) => bytes <= 10;
const isolationRequested = { type: "ISOLATION.REQUESTED" };

modelTests({
  machine: admissionMachine,
  input: { maxQueued: 3, maxBatch: 2, largeBytes: 10, maxLargeBatchBytes: 100 },
  events: [
    received(1),
    received(2),
    received(3, 60),
    closed(2),
    done("review"),
    failed("review"),
    failed("requests"),
    isolationRequested,
    done("isolate"),
    failed("isolate"),
    { type: "xstate.after.isolationWait.admission.serving.isolation.searching.awaited" },
    { type: "xstate.after.retry.admission.detached" },
  ],
  key: ({ queue, batch }) => [queue, batch.some(({ bytes }) => bytes > 10)],
  invariants: {
    "only a full queue sheds requests": whenever(
      "does rejectAsOverloaded",
      ({ before }) => before.context.queue.length === 3,
    ),
    "a small object waits for at most one review of large ones": whenever(
      ["starts review", ({ before }) => before.context.batch[0]?.bytes > 10 && before.context.queue.some(isSmall)],
      ({ after }) => after.context.batch.every(isSmall),
    ),
    "a large object shares no review with a small one, or beyond the limit": whenever(
      "starts review",
      ({ after: { context } }) => context.batch.length === 1 || context.batch.every(isSmall),
    ),
    "the queue is bounded": whenever("on REQUEST.RECEIVED", ({ after }) => after.context.queue.length <= 3),
    "no request waits while idle": whenever("in serving.queue.idle", ({ after }) => after.context.queue.length === 0),
    "a review never waits for a search in the background": whenever(
      ["on ISOLATION.REQUESTED", "from serving.isolation.searching.background"],
      "does resumeReview",
    ),
    "a review continues when its search ends or is overdue": whenever(
      ["from serving.isolation.searching.awaited", not("in serving.isolation.searching.awaited")],
      "does resumeReview",
    ),
    "a failed search is reported": exactlyWhen("failed isolate", "does reportIsolationFailure"),
    "a failed review is answered": exactlyWhen("failed review", "does failBatch"),
  },
  scenarios: {
    "admission requests that arrive during a review are batched, and rejected once the queue is full": [
      [received(1), "serving.queue.reviewing", "starts review"],
      [received(2), "serving.queue.reviewing"],
      [received(3), "serving.queue.reviewing"],
      [received(4), "serving.queue.reviewing"],
      [received(5), "serving.queue.reviewing", "does rejectAsOverloaded id=5"],
      [done("review"), "serving.queue.reviewing", "starts review"],
      [done("review"), "serving.queue.reviewing", "starts review"],
      [done("review"), "serving.queue.idle"],
    ],
    "large objects are reviewed singly, with the waiting small ones together in between": [
      [received(1, 60), "serving.queue.reviewing", "starts review ids=[1]"],
      received(2, 60),
      received(3),
      received(4),
      [done("review"), "serving.queue.reviewing", "starts review ids=[3,4]"],
      received(5),
      [done("review"), "serving.queue.reviewing", "starts review ids=[2]"],
      [done("review"), "serving.queue.reviewing", "starts review ids=[5]"],
    ],
    "an admission request whose connection closes while it is queued is not reviewed": [
      [received(1), "serving.queue.reviewing", "starts review"],
      [received(2), "serving.queue.reviewing"],
      [closed(2), "serving.queue.reviewing"],
      [failed("review"), "serving.queue.idle", "does failBatch"],
    ],
    "an admission request waits at most 1 s for the search for invalid objects, which goes on in the background": [
      [isolationRequested, "serving.isolation.searching.awaited", "starts isolate"],
      [999, "serving.isolation.searching.awaited"],
      [1, "serving.isolation.searching.background", "does resumeReview"],
      [isolationRequested, "serving.isolation.searching.background", "does resumeReview"],
      [done("isolate"), "serving.isolation.idle"],
    ],
    "the admission request listener restarts one second after it fails": [
      [failed("requests"), "detached"],
      [1_000, "serving.queue.idle", "starts requests"],
    ],
  },
});
