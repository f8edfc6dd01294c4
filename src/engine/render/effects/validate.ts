/** Validates the arguments of `statusPatch` and `recordEvent`. */
import { parseDuration } from "../../../common/durations.ts";
import { isRecord } from "../../../common/json.ts";
import { plainJson, TemplateFault } from "../../templating/index.ts";
import type { ObjectReference, StatusPatch, StatusVariant, TemplateEvent } from "../types.ts";

const text = (value: unknown): string => (typeof value === "string" ? value : "");

/** Reads the identifying fields of a Kubernetes object that a template passed to the function named `call`. */
export function referenceOf(resource: unknown, call: string): ObjectReference {
  const object = isRecord(resource) ? resource : {};
  const metadata = isRecord(object["metadata"]) ? object["metadata"] : {};
  if (text(object["kind"]) === "" || text(metadata["name"]) === "") {
    throw new TemplateFault(
      `${call} requires a resource as its first argument`,
      "pass an object of a watched resource",
    );
  }
  return {
    apiVersion: text(object["apiVersion"]),
    kind: text(object["kind"]),
    namespace: text(metadata["namespace"]),
    name: text(metadata["name"]),
    uid: text(metadata["uid"]),
    resourceVersion: text(metadata["resourceVersion"]),
    ...(typeof metadata["generation"] === "number" && { generation: metadata["generation"] }),
  };
}

/** Identifies an object across the versions of its API group. */
export function resourceKey({
  apiVersion,
  kind,
  namespace,
  name,
}: Omit<ObjectReference, "uid" | "resourceVersion">): string {
  return [apiVersion.slice(0, Math.max(0, apiVersion.indexOf("/"))), kind, namespace, name].join("/");
}

const VARIANTS: readonly StatusVariant[] = [
  "rendered",
  "deployed",
  "renderFailed",
  "deployFailed",
  "enforced",
  "lagging",
];

/** Parses the arguments of `statusPatch(resource, variants[, ownership[, gracePeriods]])`. */
export function parseStatusPatch(resource: unknown, variants: unknown, rest: readonly unknown[]): StatusPatch {
  const object = referenceOf(resource, "statusPatch");
  if (!isRecord(variants) || Object.keys(variants).length === 0) {
    throw new TemplateFault("statusPatch requires a map of variants", `its keys are ${VARIANTS.join(", ")}`);
  }
  const contents: Partial<Record<StatusVariant, Readonly<Record<string, unknown>>>> = {};
  for (const [name, content] of Object.entries(variants)) {
    const variant = VARIANTS.find((known) => known === name);
    if (variant === undefined) {
      throw new TemplateFault(
        `statusPatch: unknown variant ${JSON.stringify(name)}`,
        `use one of ${VARIANTS.join(", ")}`,
      );
    }
    if (!isRecord(content)) {
      throw new TemplateFault(`statusPatch: the variant ${name} must be a map`, "pass the fields of .status directly");
    }
    if ("status" in content && Object.keys(content).length === 1) {
      throw new TemplateFault(
        `statusPatch: the variant ${name} must not have a status key`,
        "pass the fields of .status directly",
      );
    }
    contents[variant] = plainJson(content) as Readonly<Record<string, unknown>>;
  }
  const ownership = plainJson(rest[0] ?? null);
  const gracePeriods = plainJson(rest[1] ?? null);
  if (rest.length > 2 || [ownership, gracePeriods].some((argument) => argument !== null && !isRecord(argument))) {
    throw new TemplateFault(
      "statusPatch takes a resource, variants and an optional map of owned list entries, then one of grace periods",
    );
  }
  return {
    object,
    variants: contents,
    ...(isRecord(ownership) && { ownership }),
    ...(isRecord(gracePeriods) && { gracePeriodsMs: parseGracePeriods(gracePeriods) }),
  };
}

function parseGracePeriods(periods: Readonly<Record<string, unknown>>): Record<string, number> {
  return Object.fromEntries(
    Object.entries(periods).map(([path, period]) => {
      const ms = parseDuration(period === 0 ? "0" : text(period));
      if (ms === undefined || ms < 0) {
        throw new TemplateFault(`statusPatch: the grace period of ${path} must be a duration`, 'write it like "5m"');
      }
      return [path, Math.ceil(ms)];
    }),
  );
}

/** The Event API requires a CamelCase reason and limits a message to 1,024 bytes. */
export function parseEvent(
  resource: unknown,
  reason: string,
  message: string,
  severity: readonly string[],
): TemplateEvent {
  const { resourceVersion: _version, generation: _generation, ...object } = referenceOf(resource, "recordEvent");
  if (!/^[A-Z][A-Za-z0-9]{0,127}$/.test(reason)) {
    throw new TemplateFault(
      `recordEvent: invalid reason ${JSON.stringify(reason)}`,
      "a reason is one word in CamelCase",
    );
  }
  if (severity.length > 0 && severity.join() !== "error") {
    throw new TemplateFault(
      `recordEvent: invalid severity ${JSON.stringify(severity.join())}`,
      'pass "error", or nothing',
    );
  }
  const event = { object, reason, message: message.length > 1000 ? `${message.slice(0, 1000)}…` : message };
  return severity.length > 0 ? { ...event, severity: "error" } : event;
}
