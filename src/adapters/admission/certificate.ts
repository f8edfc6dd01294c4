/** The webhook's TLS files, which the kubelet replaces while the server runs. */
import { X509Certificate } from "node:crypto";
import { readFileSync, statSync } from "node:fs";
import { join } from "node:path";
import { createSecureContext, type SecureContextOptions } from "node:tls";
import { readExpirySeconds } from "../../common/pem.ts";
import { ControllerError, messageOf } from "../../common/errors.ts";

export class ServingCertificate {
  readonly #paths: readonly string[];
  #stamp: string | undefined;
  /** Unix time, in seconds. */
  expiresAt = 0;
  /** Successful loads, including the first. */
  loads = 0;

  constructor(directory: string, clientCa: string | undefined) {
    this.#paths = [
      join(directory, "tls.crt"),
      join(directory, "tls.key"),
      ...(clientCa === undefined ? [] : [clientCa]),
    ];
  }

  /** Undefined when no file changed since the last call. Throws when the changed files are unusable. */
  loadIfChanged(): SecureContextOptions | undefined {
    const stamp = this.#paths.map(stampOf).join();
    if (stamp === this.#stamp) return undefined;
    this.#stamp = stamp;
    try {
      const [cert, key, ca] = this.#paths.map((path) => readFileSync(path));
      const options = { cert, key, ca, minVersion: "TLSv1.2" } as const;
      createSecureContext(options);
      // OpenSSL accepts a CA file without a certificate, and then rejects every client.
      if (ca !== undefined) void new X509Certificate(ca);
      this.expiresAt = readExpirySeconds(cert!);
      this.loads += 1;
      return options;
    } catch (cause) {
      throw new ControllerError(`cannot load the webhook's TLS files ${this.#paths.join(", ")}: ${messageOf(cause)}`, {
        cause,
        hint: "They must be PEM files, and the key must match the certificate.",
      });
    }
  }
}

function stampOf(path: string): string {
  try {
    const { ino, ctimeMs, size } = statSync(path);
    return `${ino}:${ctimeMs}:${size}`;
  } catch {
    return "unreadable";
  }
}
