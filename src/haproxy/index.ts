/** The haproxy binary: where it is, what it can do, and its judgement of a configuration. */
export { capabilitiesOf } from "./capabilities.ts";
export {
  checkConfiguration,
  type Checker,
  type CheckerOptions,
  type CheckVerdict,
  createChecker,
  judge,
  refusalWords,
} from "./check.ts";
export {
  cacheFolder,
  installableVersions,
  type LocatedHaproxy,
  type LocateOptions,
  locateHaproxy,
  type HaproxySource,
} from "./locate.ts";
export { haproxyEnvironment, maskVariables } from "./environment.ts";
export { claimScratch } from "./scratch.ts";
export { type Comparison, reducePlan } from "./reduce/reduce.ts";
export { createSpawner, type Spawner, type SpawnRequest, type SpawnResult } from "./spawner.ts";
export { compareVersions, type HaproxyVersion, haproxyVersion, lowestVersion, parseHaproxyVersion } from "./version.ts";
export { countIdleConnections, hasOnlyIdleConnections, oldWorkerDescriptors } from "./connections.ts";
export { masterProcesses, masterReload, type ReloadVerdict } from "./master.ts";
export { checkConfig } from "./process.ts";
export { getEntry, parseMapFile } from "./runtime-maps.ts";
export { runOps } from "./runtime-ops.ts";
export { type OpOutcome, safeWord } from "./runtime-protocol.ts";
export { type Removal, removeBackend, removeServer, unpublishBackend } from "./runtime-removal.ts";
export { readServers, type ServerRow } from "./runtime-servers.ts";
export { readServerStats, type ServerStats } from "./runtime-stats.ts";
export { RuntimeSession, sameWorker, type WorkerIdentity, type WorkerInfo } from "./runtime.ts";
export { connectWorker, type HaproxySockets } from "./worker-connection.ts";
