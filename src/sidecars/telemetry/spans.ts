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
import { detectResources, resourceAttributesEnvDetector, resourceFromAttributes } from "@opentelemetry/resources";
import { AlwaysOnSampler, BatchSpanProcessor, TracerProvider } from "@opentelemetry/sdk-trace";
import type { Logger } from "pino";
import { Counter, type Registry } from "@prometheus-io/client";
import type { RequestRecord } from "./record.ts";
import { createSpanExporter } from "./span-exporter.ts";
import { type Outcome, parseTraceFields } from "./trace-fields.ts";

export interface OtlpOptions {
  readonly url: string;
  readonly serviceName: string;
  readonly clusterName: string | undefined;
  readonly podName: string | undefined;
  readonly podNamespace: string | undefined;
}

export interface SpanWriter {
  write(record: RequestRecord): void;
  /** True while full batches wait behind the one that is being exported. */
  hasBacklog(): boolean;
  close(): Promise<void>;
}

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
  const exporter = createSpanExporter(options.url, ({ exported, failed, error }) => {
    if (failed > 0 && !isFailing) log.warn({ event: "telemetry.export_failed", error }, "Failed to export spans");
    isFailing = failed > 0;
    pending -= exported + failed;
    spans.inc({ result: "exported" }, exported);
    spans.inc({ result: "failed" }, failed);
  });

  // HAProxy has chosen the ids and made the sampling decision.
  const next = { traceId: "", spanId: "" };
  const provider = new TracerProvider({
    idGenerator: { generateTraceId: () => next.traceId, generateSpanId: () => next.spanId },
    sampler: new AlwaysOnSampler(),
    resource: detectResources({ detectors: [resourceAttributesEnvDetector] }).merge(
      resourceFromAttributes({
        "service.name": options.serviceName,
        ...(options.clusterName !== undefined && { "k8s.cluster.name": options.clusterName }),
        ...(options.podName !== undefined && { "k8s.pod.name": options.podName }),
        ...(options.podNamespace !== undefined && { "k8s.namespace.name": options.podNamespace }),
      }),
    ),
    spanProcessors: [
      new BatchSpanProcessor({ exporter, maxQueueSize: MAX_PENDING_SPANS, maxExportBatchSize: BATCH_SIZE }),
    ],
  });
  const tracer = provider.getTracer("haptic");

  function write(record: RequestRecord): void {
    const request = parseTraceFields(record);
    if (request === undefined) return;
    const { traceId, parentId, startMs, pod } = request;
    const count = pod === undefined ? 1 : 2;
    if (pending + count > MAX_PENDING_SPANS) return spans.inc({ result: "dropped" }, count);
    pending += count;

    const { route } = record;
    const method = METHODS.has(request.method) ? request.method : undefined;
    // Without a route, the host is arbitrary client input and would make the names unbounded.
    const name = route === "" ? (method ?? "HTTP") : `${method ?? "HTTP"} ${request.host} ${route}`;
    const common: Attributes = {
      "http.request.method": method ?? "_OTHER",
      ...(method === undefined && { "http.request.method_original": request.method }),
    };
    const endMs = startMs + record.durationMs;
    const end = (span: Span, { status, errorType }: Outcome): void => {
      if (status !== undefined) span.setAttribute("http.response.status_code", status);
      if (errorType !== undefined) span.setAttribute("error.type", errorType).setStatus({ code: SpanStatusCode.ERROR });
      span.end(new Date(endMs));
    };

    const context =
      parentId === undefined
        ? ROOT_CONTEXT
        : trace.setSpanContext(ROOT_CONTEXT, {
            traceId,
            spanId: parentId,
            traceFlags: TraceFlags.SAMPLED,
            isRemote: true,
          });
    Object.assign(next, { traceId, spanId: request.serverId });
    const attributes = {
      ...common,
      "url.scheme": request.scheme,
      "server.address": request.host,
      ...(route !== "" && { "haptic.route": route }),
      ...(record.reason !== "" && { "haptic.reason": record.reason }),
    };
    const server = tracer.startSpan(name, { kind: SpanKind.SERVER, startTime: new Date(startMs), attributes }, context);
    end(server, request.response);
    if (pod === undefined) return;

    next.spanId = request.clientId;
    const client = {
      kind: SpanKind.CLIENT,
      startTime: new Date(Math.min(endMs, startMs + request.headersMs)),
      attributes: {
        ...common,
        "server.address": pod.endpoint?.address ?? record.service,
        ...(pod.endpoint !== undefined && { "server.port": pod.endpoint.port }),
        "haptic.service": record.service,
      },
    };
    end(tracer.startSpan(name, client, trace.setSpan(ROOT_CONTEXT, server)), pod);
  }

  return { write, hasBacklog: () => pending >= 2 * BATCH_SIZE, close: () => provider.shutdown() };
}
