/** What a cluster really runs, or would run: the deployed files, the quarantine and the servers' states. */
export { type Deployment, readDeployment, readFiles } from "./read.ts";
export { createSubject } from "./subject.ts";
export { renderForRequests } from "./request-subject.ts";
