/** Classifies failed provider calls, and describes them without secrets. */
import { AuthorizationResponseError, ResponseBodyError } from "openid-client";

/** The provider timed out, could not be reached or answered with a 5xx status. */
export class ProviderUnavailableError extends Error {}

/** openid-client wraps the errors of its fetch function. */
export const findOutage = (error: unknown): ProviderUnavailableError | undefined =>
  [error, (error as Error).cause].find((each) => each instanceof ProviderUnavailableError);

/** Errors whose messages are constant. Others, such as those of JSON.parse, may quote a token. */
const QUOTABLE = new Set(["ClientError", "OperationProcessingError", "UnsupportedOperationError"]);

export function describeFailure(error: unknown): string {
  const outage = findOutage(error);
  if (outage !== undefined) return outage.message;
  if (error instanceof AuthorizationResponseError || error instanceof ResponseBodyError) {
    return /^[a-z_]{1,40}$/.test(error.error) ? error.error : "an unknown error code";
  }
  const { name, message, code, cause } = error as NodeJS.ErrnoException;
  if (!QUOTABLE.has(name)) return typeof code === "string" ? code : name;
  if (cause instanceof Response) return `${message}: ${cause.status}`;
  return cause instanceof Error ? `${message}: ${describeFailure(cause)}` : message;
}
