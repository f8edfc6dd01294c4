/** Downloads and checks a provider's discovery document. */
import * as oidc from "openid-client";
import { ProviderUnavailableError } from "./failures.ts";
import type { Settings } from "./request.ts";

export type Location = Pick<Settings, "issuer" | "provider">;

const WELL_KNOWN = "/.well-known/openid-configuration";
const BACK_CHANNEL = ["token_endpoint", "userinfo_endpoint", "revocation_endpoint", "jwks_uri"] as const;

const withoutSlash = (url: string): string => url.replace(/\/$/, "");

/** `organizations` is Entra ID's name for all tenants. */
const discoveryUrl = ({ issuer, provider }: Location): string =>
  provider?.discoveryURL || withoutSlash(issuer).replace("{tenantid}", "organizations") + WELL_KNOWN;

/** Only a provider that the operator has listed with `http://` may use plain HTTP. */
export const extensionsFor = (location: Location): ((config: oidc.Configuration) => void)[] =>
  [location.issuer, discoveryUrl(location)].some((url) => url.startsWith("http://"))
    ? [oidc.allowInsecureRequests]
    : [];

/** A document from an internal address may still name public endpoints, which the pods cannot reach. */
function withInternalEndpoints(metadata: oidc.ServerMetadata, url: string): oidc.ServerMetadata {
  if (!url.endsWith(WELL_KNOWN)) return metadata;
  const publicBase = withoutSlash(metadata.issuer);
  const moved = BACK_CHANNEL.filter((name) => metadata[name]?.startsWith(`${publicBase}/`)).map(
    (name) => [name, url.slice(0, -WELL_KNOWN.length) + metadata[name]!.slice(publicBase.length)] as const,
  );
  return { ...metadata, ...Object.fromEntries(moved) };
}

export async function discover(location: Location, fetch: oidc.CustomFetch): Promise<oidc.ServerMetadata> {
  const url = discoveryUrl(location);
  const options = { [oidc.customFetch]: fetch, execute: extensionsFor(location) };
  // The document is the same for all clients of the issuer.
  const metadata = (await oidc.discovery(new URL(url), "any", undefined, undefined, options)).serverMetadata();
  // An issuer that was derived from a discovery URL has lost its trailing slash.
  if (withoutSlash(metadata.issuer) !== withoutSlash(location.issuer)) {
    throw new ProviderUnavailableError(`its document names the issuer ${metadata.issuer.slice(0, 200)}`);
  }
  if (!metadata.authorization_endpoint || !metadata.token_endpoint) {
    throw new ProviderUnavailableError("its document lacks authorization_endpoint or token_endpoint");
  }
  return withInternalEndpoints(metadata, url);
}
