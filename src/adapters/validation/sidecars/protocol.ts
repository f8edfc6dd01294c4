/** Validator protocol version 1: JSON frames with a 4-byte big-endian length. See docs/guides/validators.md. */
import { isRecord } from "../../../common/json.ts";
import { joinBlocks } from "../../../engine/plan/index.ts";
import type { PlanFile } from "../../../engine/plan/types.ts";

export const HEADER_BYTES = 4;
export const MAX_FRAME_BYTES = 8 * 2 ** 20;

export interface Diagnostic {
  readonly path: string;
  /** 1-based; 0 when unknown. */
  readonly line: number;
  readonly column: number;
  readonly message: string;
}

export interface Findings {
  readonly warnings: readonly Diagnostic[];
  readonly errors: readonly Diagnostic[];
}

/** Undefined when the files do not fit into a frame. */
export function encodeRequest(config: PlanFile, data: readonly PlanFile[]): Buffer | undefined {
  const all = [config, ...data];
  if (all.reduce((sum, { size }) => sum + size, 0) > MAX_FRAME_BYTES) return undefined;
  const files = all.map((file) => ({
    path: file.path,
    content: joinBlocks(file.blocks).toString(),
    kind: file === config ? "config" : "data",
  }));
  const body = Buffer.from(JSON.stringify({ protocol_version: 1, files }));
  if (body.length > MAX_FRAME_BYTES) return undefined;
  const header = Buffer.alloc(HEADER_BYTES);
  header.writeUInt32BE(body.length);
  return Buffer.concat([header, body]);
}

const malformed = (problem: string): Error => new Error(`decode response: ${problem}`);

function expectedResult({ warnings, errors }: Findings): string {
  if (errors.length > 0) return "error";
  return warnings.length > 0 ? "warning" : "valid";
}

/** Throws if the response is malformed, or reports a sidecar error instead of findings. */
export function decodeResponse(body: Buffer): Findings {
  let response: unknown;
  try {
    response = JSON.parse(new TextDecoder("utf-8", { fatal: true, ignoreBOM: true }).decode(body));
  } catch {
    throw malformed("the body is not valid JSON in UTF-8");
  }
  if (!isRecord(response) || response["protocol_version"] !== 1) throw malformed("protocol_version must be 1");
  const warnings = decodeDiagnostics(response["warnings"]);
  const errors = decodeDiagnostics(response["errors"]);
  const expected = expectedResult({ warnings, errors });
  if (response["result"] !== expected) throw malformed(`result must be "${expected}" for these diagnostics`);
  // Errors without a path are about the request or the sidecar, not about the output.
  if (errors.length > 0 && errors.every(({ path }) => path === "")) throw new Error(errors[0]!.message.slice(0, 1_024));
  return { warnings, errors };
}

function decodeDiagnostics(value: unknown): Diagnostic[] {
  const list = value ?? [];
  if (!Array.isArray(list)) throw malformed("warnings and errors must be arrays");
  return list.map((entry: unknown) => {
    const { path = "", line = 0, column = 0, message } = isRecord(entry) ? entry : {};
    if (
      typeof path !== "string" ||
      typeof message !== "string" ||
      typeof line !== "number" ||
      typeof column !== "number"
    ) {
      throw malformed("a diagnostic has the strings path and message, and the numbers line and column");
    }
    return { path, line, column, message };
  });
}
