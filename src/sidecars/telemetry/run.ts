/** Wires the telemetry state machine to its sockets and metrics. */
import type { Socket } from "node:dgram";
import type { Logger } from "pino";
import { Registry } from "@prometheus-io/client";
import { type ActorOptions, type AnyActorLogic, createActor, fromPromise, toPromise } from "xstate";
import { telemetryMachine } from "../../../machines/telemetry/telemetry.ts";
import { readDeployedRoutes } from "./deployed-routes.ts";
import { openRecordSocket, readKernelDrops } from "./record-socket.ts";
import { isNotice, parseRecord } from "./record.ts";
import { RouteMetrics } from "./route-metrics.ts";
import { type ScrapeServer, startScrapeServer } from "./scrape-server.ts";
import type { OtlpOptions } from "./spans.ts";
import { createScrapedMetrics } from "../../common/scraped-metrics.ts";

export interface TelemetryOptions {
  readonly port: number;
  readonly metricsAddress: { readonly host?: string; readonly port: number };
  readonly mapsDir: string;
  readonly maxRoutes: number;
  /** Without it, no spans are exported. */
  readonly otlp?: OtlpOptions;
  readonly log: Logger;
  readonly clock?: ActorOptions<AnyActorLogic>["clock"];
}

export async function runTelemetry(options: TelemetryOptions): Promise<{ close(): Promise<void> }> {
  const { port, log, clock } = options;
  const routes = new RouteMetrics(options.maxRoutes);
  const registry = new Registry();
  const dropped = { buffer_full: 0, malformed: 0 };
  createScrapedMetrics(registry).counter(
    "haptic_telemetry_dropped_records_total",
    "Request records that were not counted",
    async () => {
      dropped.buffer_full = (await readKernelDrops(port)) ?? dropped.buffer_full;
      return Object.entries(dropped).map(([reason, count]) => [{ reason }, count]);
    },
    ["reason"],
  );

  const spans = options.otlp && (await import("./spans.ts")).createSpanWriter(options.otlp, registry, log);

  function receive(datagram: string): void {
    const record = parseRecord(datagram);
    if (record === undefined) {
      if (!isNotice(datagram)) dropped.malformed++;
      return;
    }
    routes.observe(record);
    spans?.write(record);
  }

  let socket: Socket | undefined;
  let server: ScrapeServer | undefined;
  async function closePorts(): Promise<void> {
    socket?.close();
    socket = undefined;
    await server?.close();
  }

  async function listen(signal: AbortSignal): Promise<void> {
    try {
      socket = await openRecordSocket(port, receive, () => !server?.isScraping() && !spans?.hasBacklog());
      socket.on("error", (err) => log.warn({ event: "telemetry.receive_failed", err }, "Failed to receive a record"));
      server = await startScrapeServer(options.metricsAddress, registry, routes);
      signal.throwIfAborted();
    } catch (error) {
      await closePorts();
      throw error;
    }
    log.info({ event: "telemetry.started", port, metricsPort: server.port }, "Receiving request records");
  }

  const machine = telemetryMachine.provide({
    actors: {
      listen: fromPromise(({ signal }) => listen(signal)),
      removeMetricsOfDeletedRoutes: fromPromise(async () => routes.sweep(await readDeployedRoutes(options.mapsDir))),
      flush: fromPromise(async () => {
        await closePorts();
        await spans?.close();
      }),
    },
    actions: {
      reportFailure: (_args, { step, error }) =>
        log.error({ event: "telemetry.step_failed", step, err: error }, "A telemetry step failed"),
    },
  });
  const actor = createActor(machine, clock === undefined ? {} : { clock }).start();
  return {
    async close() {
      actor.send({ type: "STOP.REQUESTED" });
      await toPromise(actor);
    },
  };
}
