/** Serves renders with DNS names and outside addresses, without a connection that leaves loopback. */
import { isFurtherAddress, UNRESOLVED } from "../../../src/common/address-servers.ts";
import { until } from "../../support/poll.ts";
import { service } from "../harness/index.ts";
import { serve } from "../harness/proxy.ts";

const DRAINING = "8";

/** An ExternalName Service whose port 80 leads to `port`. */
export const alias = (id, externalName, port) =>
  service(id, { type: "ExternalName", externalName, ports: [{ name: "http", port: 80, targetPort: port }] });

/** The libraries refuse loopback in a URL or a check, so tests name 192.0.2.N, and HAProxy gets `address` instead. */
export const servingOn =
  (address) =>
  ({ files, cfg, version }, environment) =>
    serve(
      { version, files: new Map(files).set("haproxy.cfg", cfg.replaceAll(/ 192\.0\.2\.\d\b/g, ` ${address}`)) },
      environment,
    );

/** Each name has an answer, and HAProxy has accepted or refused it. */
export const untilResolved = (proxy) =>
  until("all names have an address", async () => {
    const rows = (await proxy.runtime("show servers state")).split("\n").map((line) => line.split(" "));
    // A backend without a companion resolves its name at its first request.
    const resolved = new Set(rows.flatMap(([, name = ""]) => (name.startsWith("dns:") ? [name, name.slice(4)] : [])));
    const pending = rows
      .filter(([, backend, , server]) => resolved.has(backend) && !isFurtherAddress(server))
      .filter(([, , , , address, , adminState]) => address === UNRESOLVED || adminState === DRAINING);
    return pending.every(([, backend, , server]) =>
      proxy.stderr().includes(`Server ${backend}/${server} skips an address`),
    );
  });

/** Shortens the resolver's periods. The hold times replace only HAProxy's defaults, not those of the libraries. */
export function hurried(rendered) {
  const holds = ["nx", "timeout", "refused", "other"].map((status) => `hold ${status} 1ms`);
  const periods = ["timeout resolve 100ms", "timeout retry 50ms", "hold valid 100ms", ...holds].join("\n    ");
  const cfg = rendered.cfg.replace("timeout resolve 5s", periods).replaceAll("dns_asked) lt 5 }", "dns_asked) lt 0 }");
  return { ...rendered, files: new Map(rendered.files).set("haproxy.cfg", cfg) };
}
