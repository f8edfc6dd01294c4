/** Sends spans over OTLP/HTTP. The SDK's own exporter hides how many spans of an accepted batch the collector rejected. */
import { OTLPExporterBase } from "@opentelemetry/otlp-exporter-base";
import { convertLegacyHttpOptions, createOtlpHttpExportDelegate } from "@opentelemetry/otlp-exporter-base/node-http";
import { ProtobufTraceSerializer, TraceExporterMetricsHelper } from "@opentelemetry/otlp-transformer";
import type { SpanExporter } from "@opentelemetry/sdk-trace";

export interface ExportOutcome {
  readonly exported: number;
  readonly failed: number;
  readonly error: string | undefined;
}

export function createSpanExporter(url: string, report: (outcome: ExportOutcome) => void): SpanExporter {
  // The SDK decodes a response and calls its batch's callback in one synchronous step.
  let partialSuccess: { rejectedSpans?: number; errorMessage?: string } | undefined;
  const serializer: typeof ProtobufTraceSerializer = {
    serializeRequest: (spans) => ProtobufTraceSerializer.serializeRequest(spans),
    deserializeResponse(data) {
      const response = ProtobufTraceSerializer.deserializeResponse(data);
      partialSuccess = response.partialSuccess;
      return response;
    },
  };
  const headers = { "Content-Type": "application/x-protobuf" };
  const options = convertLegacyHttpOptions({ url, timeoutMillis: 4_000 }, "TRACES", "v1/traces", headers);
  const otlp = new OTLPExporterBase(
    createOtlpHttpExportDelegate(options, serializer, "otlp_http_span_exporter", TraceExporterMetricsHelper, undefined),
  );
  return {
    export: (batch, done) =>
      otlp.export(batch, (result) => {
        const { rejectedSpans = 0, errorMessage } = partialSuccess ?? {};
        partialSuccess = undefined;
        const failed = result.error ? batch.length : Math.min(batch.length, Math.max(0, rejectedSpans));
        report({ exported: batch.length - failed, failed, error: result.error?.message ?? errorMessage });
        done(result);
      }),
    shutdown: () => otlp.shutdown(),
  };
}
