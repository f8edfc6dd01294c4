/** Makes an intermediate CA a trust anchor for client certificates. */

/**
 * DER of OpenSSL's trust settings, as `openssl x509 -addtrust clientAuth` appends them: SEQUENCE { SEQUENCE {
 * id-kp-clientAuth } }.
 */
const TRUST_CLIENT_AUTH = Buffer.from("300c300a06082b06010505070302", "hex");

/** Node's TLS server ignores `allowPartialTrustChain`, but its `ca` option accepts explicitly trusted certificates. */
export function trustForClientAuth(bundle: Buffer): string {
  return bundle
    .toString()
    .replace(/-----BEGIN CERTIFICATE-----([^-]+)-----END CERTIFICATE-----/g, (_, body: string) => {
      const trusted = Buffer.concat([Buffer.from(body, "base64"), TRUST_CLIENT_AUTH]).toString("base64");
      return `-----BEGIN TRUSTED CERTIFICATE-----\n${trusted.replace(/.{1,64}/g, "$&\n")}-----END TRUSTED CERTIFICATE-----`;
    });
}
