/** Calls to OpenID providers, with a timeout, size and concurrency limits, and a `signInProvider` actor for each issuer. */
import { LRUCache } from "lru-cache";
import * as oidc from "openid-client";
import type { Logger } from "pino";
import { Agent, request } from "undici";
import { type Actor, createActor, fromPromise, waitFor } from "xstate";
import { signInProviderMachine } from "../../machines/signin/signInProvider.ts";
import { exponentialBackoff } from "../common/backoff.ts";
import { describeFailure, findOutage, ProviderUnavailableError } from "./failures.ts";
import type { SignInMetrics } from "./metrics.ts";
import type { Settings } from "./request.ts";

const MAX_PROVIDERS = 256;
const MAX_CALLS_PER_CLIENT = 64;
const MAX_RESPONSE_BYTES = 1 << 20;

type Client = Pick<Settings, "issuer" | "clientId" | "clientSecret">;

interface ProviderOptions {
  /** For all calls that one request causes. */
  readonly timeoutMs: number;
  readonly log: Logger;
  readonly metrics: SignInMetrics;
}

type ProviderActor = Actor<typeof signInProviderMachine>;

/** Only an issuer that the operator has allowed with `http://` may use plain HTTP. */
const extensionsFor = (issuer: string): ((config: oidc.Configuration) => void)[] =>
  issuer.startsWith("http://") ? [oidc.allowInsecureRequests] : [];

const withoutSlash = (url: string): string => url.replace(/\/$/, "");

function configure({ issuer, clientId, clientSecret }: Client, metadata: oidc.ServerMetadata): oidc.Configuration {
  // The form is preferred, because some providers do not decode the percent-encoding that Basic authentication needs.
  const acceptsForm = metadata.token_endpoint_auth_methods_supported?.includes("client_secret_post");
  const authentication = (acceptsForm ? oidc.ClientSecretPost : oidc.ClientSecretBasic)(clientSecret);
  const config = new oidc.Configuration(metadata, clientId, undefined, authentication);
  for (const extend of extensionsFor(issuer)) extend(config);
  return config;
}

export class Providers {
  readonly #options: ProviderOptions;
  readonly #dispatcher = new Agent({ maxResponseSize: MAX_RESPONSE_BYTES });
  readonly #calls = new Map<string, number>();
  readonly #actors = new LRUCache<string, ProviderActor>({
    max: MAX_PROVIDERS,
    memoMethod: (issuer) => this.#startActor(issuer),
    dispose: (actor, issuer) => {
      actor.stop();
      this.#options.metrics.providerUp.remove({ issuer });
    },
  });

  constructor(options: ProviderOptions) {
    this.#options = options;
  }

  /** Runs `call` once the provider is discovered. Throws ProviderUnavailableError if it is down or the client is busy. */
  async use<T>(client: Client, call: (config: oidc.Configuration) => T | Promise<T>): Promise<T> {
    const key = `${client.issuer} ${client.clientId}`;
    const running = this.#calls.get(key) ?? 0;
    if (running >= MAX_CALLS_PER_CLIENT) throw new ProviderUnavailableError("too many calls are waiting for it");
    this.#calls.set(key, running + 1);
    const actor = this.#actors.memo(client.issuer);
    const fetch = this.#createFetch();
    try {
      actor.send({ type: "PROVIDER.NEEDED" });
      const snapshot = await waitFor(actor, (state) => !state.matches("discovering"));
      if (!snapshot.matches("ready")) throw new ProviderUnavailableError("its discovery failed");
      const config = configure(client, snapshot.context.metadata!);
      config[oidc.customFetch] = fetch;
      return await call(config);
    } catch (error) {
      const outage = findOutage(error);
      if (outage !== undefined) actor.send({ type: "CALL.FAILED" });
      throw outage ?? error;
    } finally {
      const left = this.#calls.get(key)! - 1;
      if (left === 0) this.#calls.delete(key);
      else this.#calls.set(key, left);
    }
  }

  async close(): Promise<void> {
    this.#actors.clear();
    await this.#dispatcher.destroy();
  }

  /**
   * All calls of the returned function share one timeout. It reads the whole response, so that every way for a provider
   * to be down ends in ProviderUnavailableError.
   */
  #createFetch(): oidc.CustomFetch {
    const options = { dispatcher: this.#dispatcher, signal: AbortSignal.timeout(this.#options.timeoutMs) };
    return async (url, { method, headers, body }) => {
      try {
        // Unlike fetch, request does not decompress, which would escape the size limit. It follows no redirect.
        const form = body instanceof URLSearchParams ? body.toString() : null;
        const response = await request(url, { ...options, method, headers, body: form });
        const [status, text] = [response.statusCode, await response.body.text()];
        if (status >= 500 || status === 429) throw new ProviderUnavailableError(`HTTP status ${status}`);
        const contentType = String(response.headers["content-type"]);
        return new Response(text || null, { status, headers: { "content-type": contentType } });
      } catch (error) {
        throw new ProviderUnavailableError(describeFailure(error));
      }
    };
  }

  async #discover(issuer: string): Promise<oidc.ServerMetadata> {
    const url = new URL(`${withoutSlash(issuer)}/.well-known/openid-configuration`);
    const options = { [oidc.customFetch]: this.#createFetch(), execute: extensionsFor(issuer) };
    // The document is the same for all clients of the issuer.
    const metadata = (await oidc.discovery(url, "any", undefined, undefined, options)).serverMetadata();
    // An issuer that was derived from a discovery URL has lost its trailing slash.
    if (withoutSlash(metadata.issuer) !== withoutSlash(issuer))
      throw new ProviderUnavailableError(`its document names the issuer ${metadata.issuer.slice(0, 200)}`);
    if (!metadata.authorization_endpoint || !metadata.token_endpoint)
      throw new ProviderUnavailableError("its document lacks authorization_endpoint or token_endpoint");
    return metadata;
  }

  #startActor(issuer: string): ProviderActor {
    const { log, metrics } = this.#options;
    let [reason, reported] = ["", ""];
    const discover = (): Promise<oidc.ServerMetadata> =>
      this.#discover(issuer).catch((error: unknown) => {
        reason = describeFailure(error);
        throw error;
      });
    const machine = signInProviderMachine.provide({
      actors: { discover: fromPromise(discover) },
      actions: {
        reportReady: () => {
          metrics.providerUp.set({ issuer }, 1);
          if (reported !== "ready") log.info({ event: "sign_in_provider_ready", issuer }, "The provider is ready");
          reported = "ready";
        },
        reportUnavailable: () => {
          metrics.providerUp.set({ issuer }, 0);
          if (reported !== reason)
            log.warn({ event: "sign_in_provider_unavailable", issuer, reason }, "The provider's discovery failed");
          reported = reason;
        },
      },
    });
    const backoffMs = (attempt: number): number => exponentialBackoff(500, 10_000, attempt - 1);
    return createActor(machine, { input: { backoffMs } }).start();
  }
}
