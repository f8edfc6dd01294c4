/**
 * Exports a server span for each sampled request, and a client span if the request was forwarded to a pod. Imported
 * only if an OTLP endpoint is configured.
 */
import {
  type Attributes,
  ROOT_CONTEXT,
  type Span,
  SpanKind,
  SpanStatusCode,
  trace,
  TraceFlags,
} from "@opentelemetry/api";
import { OTLPTraceExporter } from "@opentelemetry/exporter-trace-otlp-proto";
import { resourceFromAttributes } from "@opentelemetry/resources";
import { AlwaysOnSampler, BatchSpanProcessor, type SpanExporter, TracerProvider } from "@opentelemetry/sdk-trace";
import type { Logger } from "pino";
import { Counter, type Registry } from "prom-client";
import type { RequestRecord } from "./record.ts";

export interface OtlpOptions {
  readonly url: string;
  readonly serviceName: string;
  readonly clusterName: string | undefined;
}

export interface SpanWriter {
  write(record: RequestRecord): void;
  /** True while full batches wait behind the one that is being exported. */
  hasBacklog(): boolean;
  close(): Promise<void>;
}

/**
 * Matches the trace fields that the snippet `telemetry-trace-fields` logs, but only if the request is sampled, that is,
 * if its W3C trace flags have the lowest bit set.
 */
const SAMPLED = new RegExp(
  String.raw`^[\da-f][13579bdf] (?<traceId>[\da-f]{32}) (?<parentId>[\da-f]{16}|-) (?<serverId>[\da-f]{16}) ` +
    String.raw`(?<clientId>[\da-f]{16}) (?<startMs>\d+) (?<headersMs>-?\d+) (?<address>\S+) (?<port>\S+) ` +
    String.raw`(?<scheme>\S+) (?<method>\S+) (?<host>\S+)`,
);
type Field = "traceId" | "parentId" | "serverId" | "clientId" | "startMs" | "headersMs";
type TraceFields = Record<Field | "address" | "port" | "scheme" | "method" | "host", string>;

const METHODS = new Set(["GET", "HEAD", "POST", "PUT", "DELETE", "CONNECT", "OPTIONS", "TRACE", "PATCH"]);
const MAX_PENDING_SPANS = 4_096;
/** Spans per export. It is small, because HAProxy's request records cannot be received while a batch is serialized. */
const BATCH_SIZE = 256;

export function createSpanWriter(options: OtlpOptions, registry: Registry, log: Logger): SpanWriter {
  const spans = new Counter({
    name: "haptic_telemetry_spans_total",
    help: "Spans by result",
    labelNames: ["result"],
    registers: [registry],
  });
  for (const result of ["exported", "failed", "dropped"]) spans.inc({ result }, 0);

  let pending = 0;
  let isFailing = false;
  const otlp = new OTLPTraceExporter({ url: options.url, timeoutMillis: 4_000 });
  const exporter: SpanExporter = {
    export: (batch, done) =>
      otlp.export(batch, (result) => {
        const failed = result.error !== undefined;
        if (failed && !isFailing)
          log.warn({ event: "telemetry.export_failed", error: result.error?.message }, "Failed to export spans");
        isFailing = failed;
        pending -= batch.length;
        spans.inc({ result: failed ? "failed" : "exported" }, batch.length);
        done(result);
      }),
    shutdown: () => otlp.shutdown(),
  };

  // HAProxy has chosen the ids and made the sampling decision.
  const next = { traceId: "", spanId: "" };
  const provider = new TracerProvider({
    idGenerator: { generateTraceId: () => next.traceId, generateSpanId: () => next.spanId },
    sampler: new AlwaysOnSampler(),
    resource: resourceFromAttributes({
      "service.name": options.serviceName,
      ...(options.clusterName !== undefined && { "k8s.cluster.name": options.clusterName }),
    }),
    spanProcessors: [
      new BatchSpanProcessor({ exporter, maxQueueSize: MAX_PENDING_SPANS, maxExportBatchSize: BATCH_SIZE }),
    ],
  });
  const tracer = provider.getTracer("haptic");

  function write(record: RequestRecord): void {
    const fields = SAMPLED.exec(record.rest)?.groups as TraceFields | undefined;
    if (fields === undefined) return;
    const { traceId, parentId, address } = fields;
    const count = address === "-" ? 1 : 2;
    if (pending + count > MAX_PENDING_SPANS) return spans.inc({ result: "dropped" }, count);
    pending += count;

    const { status, route } = record;
    const method = METHODS.has(fields.method) ? fields.method : undefined;
    // Without a route, the host is arbitrary client input and would make the names unbounded.
    const name = route === "" ? (method ?? "HTTP") : `${method ?? "HTTP"} ${fields.host} ${route}`;
    const common: Attributes = {
      "http.request.method": method ?? "_OTHER",
      ...(status > 0 && { "http.response.status_code": status }),
    };
    const startMs = Number(fields.startMs);
    const endMs = startMs + record.durationMs;
    const end = (span: Span, firstErrorStatus: number): void => {
      if (status <= 0 || status >= firstErrorStatus) span.setStatus({ code: SpanStatusCode.ERROR });
      span.end(new Date(endMs));
    };

    const parent = { traceId, spanId: parentId, traceFlags: TraceFlags.SAMPLED, isRemote: true };
    const context = parentId === "-" ? ROOT_CONTEXT : trace.setSpanContext(ROOT_CONTEXT, parent);
    Object.assign(next, { traceId, spanId: fields.serverId });
    const attributes = {
      ...common,
      "url.scheme": fields.scheme,
      "server.address": fields.host,
      ...(route !== "" && { "haptic.route": route }),
      ...(record.reason !== "" && { "haptic.reason": record.reason }),
    };
    const server = tracer.startSpan(name, { kind: SpanKind.SERVER, startTime: new Date(startMs), attributes }, context);
    end(server, 500);
    if (count === 1) return;

    next.spanId = fields.clientId;
    const client = {
      kind: SpanKind.CLIENT,
      startTime: new Date(Math.min(endMs, startMs + Math.max(0, Number(fields.headersMs)))),
      attributes: {
        ...common,
        "server.address": address,
        "server.port": Number(fields.port),
        "haptic.service": record.service,
      },
    };
    end(tracer.startSpan(name, client, trace.setSpan(ROOT_CONTEXT, server)), 400);
  }

  return { write, hasBacklog: () => pending >= 2 * BATCH_SIZE, close: () => provider.shutdown() };
}
