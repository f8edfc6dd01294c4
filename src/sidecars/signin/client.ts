/** One client's calls to a discovered provider. */
import type { JWTPayload } from "jose";
import * as oidc from "openid-client";
import type { AccessTokenVerifier } from "./access-token.ts";
import { extensionsFor } from "./discovery.ts";
import type { Settings } from "./request.ts";

export type Tokens = oidc.TokenEndpointResponse & oidc.TokenEndpointResponseHelpers;

/** openid-client's version also percent-encodes characters such as "-", which some providers fail to decode. */
const basicAuthentication =
  (secret: string): oidc.ClientAuth =>
  (_server, { client_id: id }, _body, headers) =>
    headers.set("authorization", `Basic ${btoa([id, secret].map(encodeURIComponent).join(":"))}`);

function configure(settings: Settings, metadata: oidc.ServerMetadata, fetch: oidc.CustomFetch): oidc.Configuration {
  const { clientId, clientSecret, authMethod } = settings;
  // The form is preferred, because some providers do not decode the percent-encoding that Basic authentication needs.
  const methods = authMethod ? [authMethod] : metadata.token_endpoint_auth_methods_supported;
  const authenticate = methods?.includes("client_secret_post") ? oidc.ClientSecretPost : basicAuthentication;
  const config = new oidc.Configuration(metadata, clientId, undefined, authenticate(clientSecret));
  for (const extend of extensionsFor(settings)) extend(config);
  config[oidc.customFetch] = fetch;
  return config;
}

export class ProviderClient {
  readonly config: oidc.Configuration;
  readonly #settings: Settings;
  readonly #metadata: oidc.ServerMetadata;
  readonly #fetch: oidc.CustomFetch;
  readonly #verifier: AccessTokenVerifier;
  readonly #issuers: string[];

  constructor(
    settings: Settings,
    metadata: oidc.ServerMetadata,
    fetch: oidc.CustomFetch,
    verifier: AccessTokenVerifier,
  ) {
    this.config = configure(settings, metadata, fetch);
    this.#settings = settings;
    this.#metadata = metadata;
    this.#fetch = fetch;
    this.#verifier = verifier;
    const tenants = settings.provider?.tenants ?? [];
    this.#issuers =
      tenants.length > 0 ? tenants.map((id) => metadata.issuer.replace("{tenantid}", id)) : [metadata.issuer];
  }

  /** Calls the token endpoint once. Each allowed tenant has its own issuer, for one of which the response must be valid. */
  async exchange(grant: (config: oidc.Configuration) => Promise<Tokens>): Promise<Tokens> {
    // An authorization code works only once, so validate copies of one response against each issuer.
    let response: Promise<Response> | undefined;
    const fetchOnce: oidc.CustomFetch = async (...args) => (await (response ??= this.#fetch(...args))).clone();
    let failure: unknown;
    for (const issuer of this.#issuers) {
      try {
        return await grant(configure(this.#settings, { ...this.#metadata, issuer }, fetchOnce));
      } catch (error) {
        failure = error;
      }
    }
    throw failure;
  }

  async verifyAccessToken(token: string, subject: string): Promise<JWTPayload | undefined> {
    const url = this.#metadata.jwks_uri;
    // Keys may come over plain HTTP only if the settings allow that for the provider's other endpoints too.
    if (url === undefined || (!url.startsWith("https:") && extensionsFor(this.#settings).length === 0)) {
      return undefined;
    }
    const download = (): Promise<Response> =>
      this.#fetch(url, { method: "GET", headers: {}, body: undefined, redirect: "manual" });
    return this.#verifier.verify(
      token,
      { issuer: this.#issuers, subject, clientId: this.#settings.clientId },
      download,
    );
  }
}
