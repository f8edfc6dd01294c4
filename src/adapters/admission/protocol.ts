/** The admission.k8s.io/v1 wire format. */
import { isRecord, parseJson } from "../../common/json.ts";
import type { KubeObject } from "../../engine/stores/types.ts";
import type { AdmissionRequest, Decision } from "./types.ts";

const ENVELOPE = { apiVersion: "admission.k8s.io/v1", kind: "AdmissionReview" } as const;
const STATUSES = {
  malformed: { code: 400, reason: "BadRequest" },
  denied: { code: 403, reason: "Forbidden" },
  // With retryAfterSeconds, Kubernetes clients retry by themselves.
  overloaded: { code: 429, reason: "TooManyRequests", details: { retryAfterSeconds: 1 } },
  error: { code: 500, reason: "InternalError" },
  unavailable: { code: 503, reason: "ServiceUnavailable" },
  timeout: { code: 504, reason: "Timeout" },
} as const;
const MAX_MESSAGE_LENGTH = 4096;
/** The API server truncates warnings beyond 4,096 characters in total. */
const MAX_WARNINGS = 10;
const MAX_WARNING_LENGTH = 400;

type Review = { readonly uid: string } & ({ readonly request: AdmissionRequest } | { readonly decision: Decision });

const text = (value: unknown): string => (typeof value === "string" ? value : "");

/** Undefined when the body is not an AdmissionReview. A request that needs no render comes with its decision. */
export function decodeReview(body: string, now: Date): Review | undefined {
  let review: unknown;
  try {
    review = parseJson(body);
  } catch {
    return undefined;
  }
  if (!isRecord(review) || review["apiVersion"] !== ENVELOPE.apiVersion || !isRecord(review["request"])) {
    return undefined;
  }
  const { uid, operation, resource, subResource, namespace, object, oldObject, dryRun } = review["request"];
  if (typeof uid !== "string" || !isRecord(resource)) return undefined;
  if (operation === "DELETE" || operation === "CONNECT" || text(subResource) !== "") {
    return { uid, decision: { result: "allowed", warnings: [] } };
  }
  if (!isObject(object) || text(object.metadata.name) + text(object.metadata["generateName"]) === "") {
    const message = "request.object needs apiVersion, kind, and metadata.name or metadata.generateName.";
    return { uid, decision: { result: "malformed", message } };
  }
  const { namespace: ownNamespace, ...given } = object.metadata;
  const home = text(ownNamespace) || (object.kind === "Namespace" ? "" : text(namespace));
  const metadata = {
    ...given,
    ...(home !== "" && { namespace: home }),
    name: text(given.name) || `${text(given["generateName"])}${uid.slice(0, 5)}`,
    // Without a timestamp, a new object would rank as the oldest and win every conflict.
    creationTimestamp: text(given["creationTimestamp"]) || now.toISOString().replace(/\.\d+/, ""),
  };
  return {
    uid,
    request: {
      resource: {
        group: text(resource["group"]),
        version: text(resource["version"]),
        resource: text(resource["resource"]),
      },
      object: { ...object, metadata },
      oldObject: isObject(oldObject) ? oldObject : undefined,
      isDryRun: dryRun === true,
    },
  };
}

function isObject(value: unknown): value is KubeObject {
  return (
    isRecord(value) && text(value["apiVersion"]) !== "" && text(value["kind"]) !== "" && isRecord(value["metadata"])
  );
}

/**
 * The API server applies `failurePolicy` only to calls that fail, never to a denial, so the webhook has to apply
 * `Ignore` itself.
 */
export function ignoreFailure(decision: Decision): Decision {
  if (!("message" in decision) || decision.result === "denied" || decision.result === "malformed") return decision;
  return { result: "allowed", warnings: [`Not validated: ${decision.message.replace(/ Try again.*/, "")}`] };
}

export function encodeReview(uid: string, decision: Decision): string {
  if ("message" in decision) {
    const status = { ...STATUSES[decision.result], message: truncate(decision.message, MAX_MESSAGE_LENGTH) };
    return JSON.stringify({ ...ENVELOPE, response: { uid, allowed: false, status } });
  }
  // Warnings become HTTP headers; the API server drops those with control characters.
  const all = [...new Set(decision.warnings)];
  const warnings = all
    .slice(0, MAX_WARNINGS)
    .map((each) => truncate(each.replace(/\p{Cc}+/gu, " "), MAX_WARNING_LENGTH));
  if (all.length > MAX_WARNINGS) warnings.push(`${all.length - MAX_WARNINGS} more warnings are not shown.`);
  return JSON.stringify({ ...ENVELOPE, response: { uid, allowed: true, warnings } });
}

function truncate(message: string, length: number): string {
  return message.length <= length ? message : `${message.slice(0, length - 3).toWellFormed()}...`;
}
