/** The request tests of `haptic test`, which run against an application's manifests. */
export { runTestFiles } from "./run.ts";
export { readTestFiles } from "./test-file.ts";
