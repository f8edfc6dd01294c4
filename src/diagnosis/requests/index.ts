/** Sends the requests of validation tests and of the playground. The code loads with the first request. */
import type { EvaluateRequests } from "../../adapters/validation/index.ts";
import type { tryRequest as TryRequest } from "./request-assertions.ts";

export const evaluateRequests: EvaluateRequests = async (...input) =>
  (await import("./request-assertions.ts")).evaluateRequests(...input);

export const tryRequest: typeof TryRequest = async (...input) =>
  (await import("./request-assertions.ts")).tryRequest(...input);
