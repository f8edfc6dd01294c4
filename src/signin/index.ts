export { sealSession } from "./session.ts";
export { runSignIn } from "./sidecar.ts";
