/**
 * Makes a browser's callbacks in one cookie domain take turns. Parallel ones would not see each other's sessions, and
 * together exceed the budget. Each sets a small cookie, and redirects to itself until that is the oldest.
 */
import { once } from "node:events";
import { CookieGroup } from "./cookies.ts";
import type { Reply } from "./reply.ts";
import type { ClientRequest, Settings } from "./request.ts";
import { cookieDomainOf } from "./slots.ts";

const ATTEMPT = "haptic-attempt";
/** Browsers follow 20 redirects, of which the provider needs some. A closed tab blocks the others only this long. */
const MAX_ATTEMPTS = 8;
const WAIT_STEP_MS = 200;
const MAX_WAIT_MS = 3_000;
const PLACE_SECONDS = 20;

/** `suffix` identifies the sign-in. `finish` gets the query as the provider has sent it. */
export async function inTurn(
  request: ClientRequest,
  settings: Settings,
  suffix: string,
  finish: (query: URLSearchParams) => Promise<Reply>,
): Promise<Reply> {
  const domain = cookieDomainOf(request, settings);
  if (domain === undefined) return finish(request.query);
  const queue = new CookieGroup(request, "queue", domain);
  const position = [...queue.received.keys()].indexOf(suffix);
  const query = new URLSearchParams(request.query);
  const attempt = Math.abs(Math.trunc(Number(query.get(ATTEMPT)))) || 0;
  query.delete(ATTEMPT);
  if (position === 0 || attempt >= MAX_ATTEMPTS) {
    const reply = await finish(query);
    return { ...reply, cookies: [...(reply.cookies ?? []), queue.delete(suffix)] };
  }
  if (position > 0) await once(AbortSignal.timeout(Math.min(MAX_WAIT_MS, WAIT_STEP_MS * position * attempt)), "abort");
  query.set(ATTEMPT, String(attempt + 1));
  return {
    status: 302,
    reason: "queued",
    location: `${request.origin}${settings.callbackPath}?${query.toString()}`,
    cookies: position < 0 ? queue.write([suffix], "1", PLACE_SECONDS) : [],
  };
}
