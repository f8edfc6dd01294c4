/** Turns failed requests into KubeErrors that name the verb and object, but never the object's content. */
import { errors as undici } from "undici";
import { HapticError, KubeError, type KubeErrorCode } from "../../../common/errors.ts";

interface StatusBody {
  readonly kind?: string;
  readonly message?: string;
  readonly reason?: string;
  readonly code?: number;
  readonly details?: { readonly retryAfterSeconds?: number };
}

const LONGEST_MESSAGE = 400;

function codeOf(status: number): KubeErrorCode {
  if (status === 401) return "HAPTIC_E_KUBE_UNAUTHORIZED";
  if (status === 403) return "HAPTIC_E_KUBE_FORBIDDEN";
  if (status === 404) return "HAPTIC_E_KUBE_NOT_FOUND";
  if (status === 409) return "HAPTIC_E_KUBE_CONFLICT";
  if (status === 410) return "HAPTIC_E_KUBE_EXPIRED";
  if (status === 429 || status >= 500) return "HAPTIC_E_KUBE_UNAVAILABLE";
  if (status >= 400) return "HAPTIC_E_KUBE_INVALID";
  return "HAPTIC_E_KUBE_PROTOCOL";
}

/** Removes the rejected values that the server quotes in some messages, because they may be secret. */
function withoutValues(message: string): string {
  const cleaned = message
    .replace(/((?:Invalid|Unsupported|Duplicate) value: )("(?:[^"\\]|\\.)*"|[^\s:,\]]+)/g, "$1…")
    .replace(/, got &.*/g, "");
  return cleaned.length > LONGEST_MESSAGE ? `${cleaned.slice(0, LONGEST_MESSAGE)}…` : cleaned;
}

/** `what` = verb and object: `update leases.coordination.k8s.io default/haptic-leader`. */
export function statusError(what: string, status: number, body: unknown, retryAfter?: string): KubeError {
  const statusBody: StatusBody =
    typeof body === "object" && body !== null && (body as StatusBody).kind === "Status" ? body : {};
  const seconds = statusBody.details?.retryAfterSeconds ?? (retryAfter === undefined ? NaN : Number(retryAfter));
  const detail =
    typeof statusBody.message === "string" && statusBody.message !== "" ? `: ${withoutValues(statusBody.message)}` : "";
  return new KubeError(
    codeOf(status),
    `${what}: ${status}${statusBody.reason ? ` ${statusBody.reason}` : ""}${detail}`,
    {
      status,
      reason: statusBody.reason ?? "",
      retryAfterMs: Number.isFinite(seconds) && seconds > 0 ? seconds * 1000 : undefined,
    },
  );
}

/** Converts the Status in a watch's ERROR event to a KubeError. */
export function watchError(what: string, object: unknown): KubeError {
  const code = (object as StatusBody | null)?.code;
  return statusError(what, typeof code === "number" ? code : 500, object);
}

const TIMEOUTS = new Set(["UND_ERR_HEADERS_TIMEOUT", "UND_ERR_BODY_TIMEOUT", "UND_ERR_CONNECT_TIMEOUT", "ETIMEDOUT"]);

/**
 * Whether the connection broke in a way that says nothing about the request, so that a read may be sent again at once.
 */
export function brokenConnection(error: unknown): boolean {
  const code = (error as { code?: string } | null)?.code;
  return error instanceof undici.SocketError || code === "ECONNRESET" || code === "EPIPE";
}

/** Wraps a transport error. A HapticError, such as for unreadable credentials, is returned unchanged. */
export function unreachable(what: string, cause: unknown): HapticError {
  if (cause instanceof HapticError) return cause;
  const { code, message } = cause as { code?: string; message?: string };
  const timeout = code !== undefined && TIMEOUTS.has(code);
  const certificate = code !== undefined && /CERT|SSL|TLS|SELF_SIGNED|VERIFY|ISSUER/.test(code);
  return new KubeError(
    timeout ? "HAPTIC_E_KUBE_TIMEOUT" : "HAPTIC_E_KUBE_UNREACHABLE",
    `${what}: ${message ?? String(cause)}`,
    {
      cause,
      ...(certificate && { hint: "the server's certificate is not trusted: check the CA and the server name" }),
    },
  );
}
