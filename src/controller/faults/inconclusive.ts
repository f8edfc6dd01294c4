/** Phrases that mark the rejection of a configuration as inconclusive, also in its stored status. */

export const INCONCLUSIVE = "either the configuration or these objects are invalid";
export const READ_FAILED = "the configuration is validated again, because a read from the API server failed";

/**
 * Whether the configuration was rejected only for the number of failing objects, or for a failed read. That must not
 * count as `wasRejected`, whose lower threshold would keep the controller from starting after the cause is gone.
 */
export const isInconclusive = (message: string): boolean =>
  message.includes(INCONCLUSIVE) || message.includes(READ_FAILED);
