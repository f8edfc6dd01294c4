/** Plans, the output of a render: building, serializing and comparing them. */
export { compress, decodePlan, decompress, type Pause } from "./blob.ts";
export { cached, getOrInsert } from "./cache.ts";
export { decodeChain, encodeDelta, encodeSnapshot } from "./delta.ts";
export { isTlsOp, type MissedOp, missedOps, stopsAtCertificate } from "./missed-ops.ts";
export { blockOf, cutBlocks, cutBytes, joinBlocks, commonEnds, rootDigest, splices, totalSize } from "./tree/chunks.ts";
export { definitionsOf } from "./diff/definitions.ts";
export { canonicalJson, sha256 } from "./tree/digest.ts";
export { type DiffOptions, diffPlans } from "./diff/diff.ts";
export { changedEntries } from "./diff/maps.ts";
export {
  backendOf,
  compileFieldPattern,
  decodeView,
  diffInPlace,
  encodeView,
  followMaps,
  type InPlaceDiff,
  withMapsOf,
  type WorkerView,
  workerView,
} from "./in-place/index.ts";
export { formatChecksum, planChecksum, checksumTerm, type ChecksumFile } from "./tree/set-checksum.ts";
export { ChunkedTree, compareKeys, treeDifferences } from "./tree/keyed-tree.ts";
export type { LoadedFiles } from "./diff/diff-builder.ts";
export {
  assemblePlan,
  backendDigest,
  emptyTrees,
  fileDigest,
  isServerLine,
  planBackend,
  planFile,
  planProfile,
  type PlanMap,
  type PlanTrees,
  profileDigest,
  meaningfulLines,
  summarize,
} from "./plan.ts";
export {
  agentVersion,
  REFUSED_PLAN,
  reloadReason,
  type ReloadReason,
  describeCause,
  describeHint,
  describeReason,
  UNKNOWN_BASELINE,
  WHOLE_SET,
  WORKER_BEHIND,
} from "./reasons/reasons.ts";
export { fewObjects, objectName } from "./diff/change-sources.ts";
export { groupCrtList } from "./files/crt-list-groups.ts";
export { splitCrtList, type CrtListLine } from "./files/crt-list.ts";
export { isPayloadSafe, textOf } from "./files/maps.ts";
export { isJwtKey, JWT_KEY_SUFFIX, wrapJwtKey } from "./files/jwt-keys.ts";
export { baseName } from "./files/paths.ts";
export { isNodeZonesMap, isServerHintsMap } from "./servers/hints.ts";
export { isSettingsMap, settingLookup, settingsMapName } from "./settings.ts";
export {
  isMarkedNoGuard,
  joinPieces,
  mountDiscriminator,
  NO_GUARD_MARKER,
  removableKey,
  POST_PROCESSING,
  PREAMBLE,
  SECTION_ORDER,
  sectionKeyword,
  structureKey,
  structurePieces,
  structureValue,
  withoutMarker,
} from "./structure.ts";
export type * from "./types.ts";
export type * from "./ops.ts";
export { LINE_LIMIT } from "./files/payloads.ts";
export { pemBlocks, withoutEmptyLines } from "./files/pem.ts";
export { annotateAlerts, findLocations, type Location, splitDiagnostics } from "./diagnostics.ts";
export { redactOperations } from "./redaction.ts";
export { startsServer } from "./ops.ts";
export { namedByServers } from "./servers/server-files.ts";
export { findWithDefaults, SECTION_START } from "./inheritance.ts";
