/** For commands that always send requests. Unlike index.ts, this loads the code at once. */
export { describeError } from "./trace.ts";
export { checkAssertion, toProbe } from "./definition.ts";
export { evaluateRequests } from "./request-assertions.ts";
