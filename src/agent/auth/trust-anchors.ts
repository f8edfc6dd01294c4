/** Makes an intermediate CA a trust anchor for client certificates. */
import { isCertificateBlock, replacePemBlocks } from "../../common/pem.ts";

/**
 * DER of OpenSSL's trust settings, as `openssl x509 -addtrust clientAuth` appends them: SEQUENCE { SEQUENCE {
 * id-kp-clientAuth } }.
 */
const TRUST_CLIENT_AUTH = Buffer.from("300c300a06082b06010505070302", "hex");

/** Node's TLS server ignores `allowPartialTrustChain`, but its `ca` option accepts explicitly trusted certificates. */
export function trustForClientAuth(bundle: Buffer): string {
  return replacePemBlocks(bundle.toString(), (block) => {
    if (!isCertificateBlock(block)) return block.text;
    const trusted = Buffer.concat([Buffer.from(block.body, "base64"), TRUST_CLIENT_AUTH]).toString("base64");
    return `-----BEGIN TRUSTED CERTIFICATE-----\n${trusted.replace(/.{1,64}/g, "$&\n")}-----END TRUSTED CERTIFICATE-----`;
  });
}
