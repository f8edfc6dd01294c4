/** Calls to OpenID providers, with a timeout, size and concurrency limits, and a `signInProvider` actor for each. */
import { LRUCache } from "lru-cache";
import type * as oidc from "openid-client";
import type { Logger } from "pino";
import { Agent, type Dispatcher, Pool, ProxyAgent, request } from "undici";
import { type Actor, createActor, fromPromise, waitFor } from "xstate";
import { signInProviderMachine } from "../../../machines/signin/signInProvider.ts";
import { exponentialBackoff } from "../../common/backoff.ts";
import { AccessTokenVerifier } from "./access-token.ts";
import { ProviderClient } from "./client.ts";
import { discover, type Location } from "./discovery.ts";
import { describeFailure, findOutage, ProviderUnavailableError } from "./failures.ts";
import type { SignInMetrics } from "./metrics.ts";
import type { Settings } from "./request.ts";

const MAX_PROVIDERS = 256;
const MAX_CALLS_PER_CLIENT = 64;
const MAX_RESPONSE_BYTES = 1 << 20;
/** Some firewalls reject requests without one. */
const USER_AGENT = "haptic";

interface ProviderOptions {
  /** For all calls that one request causes. */
  readonly timeoutMs: number;
  readonly log: Logger;
  readonly metrics: SignInMetrics;
}

type ProviderActor = Actor<typeof signInProviderMachine>;

interface Connection {
  readonly issuer: string;
  readonly actor: ProviderActor;
  readonly dispatcher: Dispatcher;
  readonly verifier: AccessTokenVerifier;
}

function createDispatcher({ provider }: Location): Dispatcher {
  const factory = (origin: string | URL, options: object): Pool =>
    new Pool(origin, { ...options, maxResponseSize: MAX_RESPONSE_BYTES });
  const tls = provider?.ca ? { ca: provider.ca, allowPartialTrustChain: true } : {};
  if (provider?.proxy) return new ProxyAgent({ factory, uri: provider.proxy, requestTls: tls });
  return new Agent({ factory, connect: tls });
}

export class Providers {
  readonly #options: ProviderOptions;
  readonly #runningCallsByClient = new Map<string, number>();
  readonly #connections = new LRUCache<string, Connection, Location>({
    max: MAX_PROVIDERS,
    memoMethod: (_key, _stale, { context }) => {
      const dispatcher = createDispatcher(context);
      const actor = this.#startActor(context, dispatcher);
      const { issuer } = context;
      const verifier = new AccessTokenVerifier((reason) =>
        this.#options.log.warn(
          { event: "sign_in_keys_unavailable", issuer, reason },
          "Cannot download the provider's keys, so roles in access tokens do not count. Check access to its jwks_uri",
        ),
      );
      return { issuer, actor, dispatcher, verifier };
    },
    dispose: ({ issuer, actor, dispatcher }) => {
      actor.stop();
      void dispatcher.destroy();
      this.#options.metrics.providerUp.remove({ issuer });
    },
  });

  constructor(options: ProviderOptions) {
    this.#options = options;
  }

  /** Runs `call` once the provider is discovered. Throws ProviderUnavailableError if it is down or the client is busy. */
  async use<T>(settings: Settings, call: (client: ProviderClient) => T | Promise<T>): Promise<T> {
    const { issuer, provider } = settings;
    const connectionKey = JSON.stringify([issuer, provider?.discoveryURL, provider?.ca, provider?.proxy]);
    const { actor, dispatcher, verifier } = this.#connections.memo(connectionKey, { context: { issuer, provider } });
    const clientKey = `${issuer} ${settings.clientId}`;
    const running = this.#runningCallsByClient.get(clientKey) ?? 0;
    if (running >= MAX_CALLS_PER_CLIENT) throw new ProviderUnavailableError("too many calls are waiting for it");
    this.#runningCallsByClient.set(clientKey, running + 1);
    const fetch = this.#createFetch(dispatcher);
    try {
      actor.send({ type: "PROVIDER.NEEDED" });
      const snapshot = await waitFor(actor, (state) => !state.matches("discovering"));
      if (!snapshot.matches("ready")) throw new ProviderUnavailableError("its discovery failed");
      return await call(new ProviderClient(settings, snapshot.context.metadata!, fetch, verifier));
    } catch (error) {
      const outage = findOutage(error);
      if (outage !== undefined) actor.send({ type: "CALL.FAILED" });
      throw outage ?? error;
    } finally {
      const left = this.#runningCallsByClient.get(clientKey)! - 1;
      if (left === 0) this.#runningCallsByClient.delete(clientKey);
      else this.#runningCallsByClient.set(clientKey, left);
    }
  }

  close(): void {
    this.#connections.clear();
  }

  /**
   * All calls of the returned function share one timeout. It reads the whole response, so that every way for a provider
   * to be down ends in ProviderUnavailableError.
   */
  #createFetch(dispatcher: Dispatcher): oidc.CustomFetch {
    const options = { dispatcher, signal: AbortSignal.timeout(this.#options.timeoutMs) };
    return async (url, { method, headers, body }) => {
      try {
        // Unlike fetch, request does not decompress, which would escape the size limit. It follows no redirect.
        const form = body instanceof URLSearchParams ? body.toString() : null;
        const response = await request(url, {
          ...options,
          method,
          headers: { ...headers, "user-agent": USER_AGENT },
          body: form,
        });
        const status = response.statusCode;
        const text = await response.body.text();
        if (status >= 500 || status === 429) throw new ProviderUnavailableError(`HTTP status ${status}`);
        const contentType = String(response.headers["content-type"]);
        return new Response(text || null, { status, headers: { "content-type": contentType } });
      } catch (error) {
        throw new ProviderUnavailableError(describeFailure(error));
      }
    };
  }

  #startActor(location: Location, dispatcher: Dispatcher): ProviderActor {
    const { issuer } = location;
    const { log, metrics } = this.#options;
    let reason = "";
    // "ready" or a failure's reason. Discovery is retried, so only a change is logged.
    let lastLogged = "";
    const download = (): Promise<oidc.ServerMetadata> =>
      discover(location, this.#createFetch(dispatcher)).catch((error: unknown) => {
        reason = describeFailure(error);
        throw error;
      });
    const machine = signInProviderMachine.provide({
      actors: { discover: fromPromise(download) },
      actions: {
        reportReady: () => {
          metrics.providerUp.set({ issuer }, 1);
          if (lastLogged !== "ready") log.info({ event: "sign_in_provider_ready", issuer }, "The provider is ready");
          lastLogged = "ready";
        },
        reportUnavailable: () => {
          metrics.providerUp.set({ issuer }, 0);
          if (lastLogged !== reason) {
            log.warn({ event: "sign_in_provider_unavailable", issuer, reason }, "The provider's discovery failed");
          }
          lastLogged = reason;
        },
      },
    });
    const backoffMs = (attempt: number): number => exponentialBackoff(500, 10_000, attempt - 1);
    return createActor(machine, { input: { backoffMs } }).start();
  }
}
