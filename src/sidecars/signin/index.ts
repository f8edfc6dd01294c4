export { runSignIn } from "./sidecar.ts";
