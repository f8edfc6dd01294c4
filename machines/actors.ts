/** What all machines need to declare their actors. */

const NOT_PROVIDED = "this actor is provided by the wiring";

/** Stands in for the logic of a promise actor until the wiring provides it. */
export const notProvided = (): Promise<never> => Promise.reject(new Error(NOT_PROVIDED));

/** The same for a callback actor. */
export function callbackNotProvided(): never {
  throw new Error(NOT_PROVIDED);
}

/** The event that XState sends when a child actor ends with an error. */
export interface ChildFailed {
  readonly type: `xstate.error.actor.${string}`;
  readonly error: unknown;
  readonly actorId: string;
}
