/** Changes that a worker takes while it waits for a reload. */
export { diffInPlace, type InPlaceDiff } from "./diff.ts";
export { type WorkerView, workerView } from "./worker-view.ts";
