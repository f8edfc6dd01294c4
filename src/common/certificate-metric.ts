/**
 * The expiry metric of the certificate that secures the connection between controller and agent. Both sides export it.
 */
import { readFile } from "node:fs/promises";
import { join } from "node:path";
import { Gauge, type Registry } from "@prometheus-io/client";
import { readExpirySeconds } from "./pem.ts";

/**
 * Reads `tls.crt` in `directory` at each scrape, so that a renewal shows at once. An unreadable file gives no sample.
 */
export function exportCertificateExpiry(registry: Registry, directory: string): void {
  const gauge: Gauge<string> = new Gauge<string>({
    name: "haptic_transport_certificate_expiry_timestamp_seconds",
    help: "When this process's certificate for mutual TLS expires, in Unix time",
    registers: [registry],
    async collect() {
      try {
        gauge.set(readExpirySeconds(await readFile(join(directory, "tls.crt"))));
      } catch {
        gauge.remove({});
      }
    },
  });
}
