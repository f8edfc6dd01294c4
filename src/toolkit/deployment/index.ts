/** What a cluster really runs, or would run: the deployed files, the quarantine and the servers' states. */
export { type Access, findAccess } from "./access.ts";
export { type Deployment, readDeployment, readFiles } from "./read.ts";
export { createSubject, PODS_UNCHECKED } from "./subject.ts";
export { renderForRequests } from "./request-subject.ts";
export { completeManifests, holdBackApplication } from "./rehearsal/application.ts";
export { type ClusterVersion, ClusterVersions } from "./rehearsal/cluster-version.ts";
export { findRelease, type HelmRelease, isGeneratedSecret, isPrunable } from "./rehearsal/helm-release.ts";
export { type History, keepRejections, readHistory } from "./rehearsal/history.ts";
export {
  findDoubt,
  NoAccessError,
  type Platform,
  type Prediction,
  readTenant,
  withPrediction,
} from "./tenant/prediction.ts";
export { isRouteKind } from "./tenant/readable-objects.ts";
