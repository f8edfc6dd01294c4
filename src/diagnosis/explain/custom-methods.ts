/** Node's HTTP parser rejects methods that it does not know, such as LIST, so they reach stand-in pods in a header. */
import type { IncomingMessage } from "node:http";
import { METHODS } from "../../common/node-http.ts";

const METHOD_HEADER = "haptic-explain-method";
const UNLESS_KNOWN = `unless { method ${METHODS.join(" ")} }`;

/** Node knows REPORT, and HAProxy treats it like any custom method. */
export const CUSTOM_METHOD_RULES = `http-request set-header ${METHOD_HEADER} %[method] ${UNLESS_KNOWN}
http-request set-method REPORT ${UNLESS_KNOWN}`;

/** Undoes `CUSTOM_METHOD_RULES`. */
export function restoreMethod(request: IncomingMessage): void {
  const [method] = request.headersDistinct[METHOD_HEADER] ?? [];
  if (method === undefined) return;
  request.method = method;
  delete request.headers[METHOD_HEADER];
  delete request.headersDistinct[METHOD_HEADER];
  request.rawHeaders.splice(request.rawHeaders.lastIndexOf(METHOD_HEADER), 2);
}
