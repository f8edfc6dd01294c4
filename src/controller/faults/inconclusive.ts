/** Phrases that mark the rejection of a configuration as inconclusive, also in its stored status. */
import { OutOfMemoryError } from "../../common/errors.ts";

export const INCONCLUSIVE = "either the configuration or these objects are invalid";
export const READ_FAILED = "the configuration is validated again, because a read from the API server failed";

/**
 * Whether the configuration was rejected only for the number of failing objects, a failed read or low memory. That must
 * not count as `wasRejected`, whose lower threshold would keep the controller from starting after the cause is gone.
 */
export const isInconclusive = (message: string): boolean =>
  [INCONCLUSIVE, READ_FAILED, OutOfMemoryError.PROBLEM].some((phrase) => message.includes(phrase));
