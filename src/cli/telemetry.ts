/** `haptic telemetry`: the sidecar for per-route metrics and traces. */
import { pino } from "pino";
import { UsageError } from "../common/errors.ts";
import { runTelemetry } from "../sidecars/telemetry/index.ts";
import { defineCommand } from "./program/command.ts";
import { integer } from "./program/flags.ts";
import { stopSignal } from "./program/signals.ts";

const port = integer(1, 65_535);

function tracesUrl(name: string, text: string): string {
  const url = URL.parse(text);
  if (url === null || !/^https?:$/.test(url.protocol)) {
    throw new UsageError(`${name} requires a URL such as http://collector:4318`);
  }
  if (url.pathname === "/") url.pathname = "/v1/traces";
  return url.href;
}

export const command = defineCommand({
  description: "Turn HAProxy's request records into per-route metrics and traces, until SIGTERM, SIGUSR1 or SIGINT.",
  flags: {
    port: { value: "port", default: "5558", parse: port, help: "UDP port on 127.0.0.1 that receives the records" },
    "metrics-port": { value: "port", default: "5559", parse: port, help: "Port of /metrics" },
    "metrics-host": { value: "address", help: "Listen address of /metrics (default: all)" },
    "maps-dir": { value: "dir", default: "/etc/haproxy/maps", help: "HAProxy's map files, which list the routes" },
    "max-routes": {
      value: "count",
      default: "2000",
      parse: integer(1, 100_000),
      help: "Pairs of route and Service with their own series",
    },
    "otlp-endpoint": { value: "url", parse: tracesUrl, help: "OTLP/HTTP collector that receives spans" },
    "service-name": { value: "name", default: "haptic", help: "The spans' service.name" },
    "cluster-name": { value: "name", help: "The spans' k8s.cluster.name" },
    "pod-name": { value: "name", env: "HAPTIC_POD_NAME", help: "The spans' k8s.pod.name" },
    "pod-namespace": { value: "name", env: "HAPTIC_POD_NAMESPACE", help: "The spans' k8s.namespace.name" },
  },
  async run(flags) {
    const { "metrics-host": host, "otlp-endpoint": url } = flags;
    const telemetry = await runTelemetry({
      port: flags.port,
      metricsAddress: { port: flags["metrics-port"], ...(host !== undefined && { host }) },
      mapsDir: flags["maps-dir"],
      maxRoutes: flags["max-routes"],
      ...(url !== undefined && {
        otlp: {
          url,
          serviceName: flags["service-name"],
          clusterName: flags["cluster-name"],
          podName: flags["pod-name"],
          podNamespace: flags["pod-namespace"],
        },
      }),
      log: pino(),
    });
    await stopSignal();
    await telemetry.close();
    return 0;
  },
});
