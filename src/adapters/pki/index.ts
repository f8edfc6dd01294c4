/** Issues certificates for local use. Its X.509 package is large, so code that runs in a pod imports this on demand. */
export {
  type Authority,
  createAuthority,
  createStandInIssuer,
  type IssueStandIn,
  isStandInKey,
  writeIdentity,
} from "./authority.ts";
