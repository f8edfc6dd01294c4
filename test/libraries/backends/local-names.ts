/** Serves renders with DNS names and outside addresses, without a connection that leaves loopback. */
import { until } from "../../support/poll.ts";
import { service } from "../harness/index.ts";
import { serve } from "../harness/proxy.ts";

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
    const pending = (await proxy.runtime("show servers state"))
      .split("\n")
      .map((line) => line.split(" "))
      .filter(([, , , , address, , adminState]) => address === "255.255.255.255" || adminState === "1");
    return pending.every(([, backend, , server]) => proxy.stderr().includes(`Server ${backend}/${server} is not used`));
  });
