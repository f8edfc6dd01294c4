/** Computes the runtime changes that an HAProxy worker can take while its reload is deferred. */
export { diffInPlace, type InPlaceDiff } from "./diff.ts";
export { followMaps, withMapsOf } from "./newer-maps.ts";
export { compileFieldPattern } from "../files/map-format.ts";
export { decodeView, encodeView } from "./stored-view.ts";
export { backendOf, type WorkerView, workerView } from "./worker-view.ts";
