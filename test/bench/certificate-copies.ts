/** Many certificates from one, because signing 10,000 would take longer than the measurements. */
import { X509Certificate } from "node:crypto";
import type { Identity } from "../../src/adapters/pki/authority.ts";

/** As long as every route's host. */
export const PLACEHOLDER = "xxxxxxx.example.com";

/** Replaces the placeholder with a host name. The signature becomes invalid, but no proxy verifies its own certificate. */
export function copiesOf({ certificate, key }: Identity, chain = "") {
  const der = new X509Certificate(certificate).raw.toString("latin1");
  return (host: string): Identity => {
    const lines = btoa(der.replaceAll(PLACEHOLDER, host)).match(/.{1,64}/g);
    return {
      key,
      certificate: `-----BEGIN CERTIFICATE-----\n${lines.join("\n")}\n-----END CERTIFICATE-----\n${chain}`,
    };
  };
}
