/** Value parsers and flag declarations that several commands share. */
import { isIPv4 } from "node:net";
import { parseDuration } from "../../common/durations.ts";
import { UsageError } from "../../common/errors.ts";

/** The flags of every command that connects to a cluster. `namespaceHelp` describes what the namespace selects. */
export function clusterFlags(namespaceHelp: string) {
  return {
    kubeconfig: {
      value: "file",
      help: "Kubeconfig file (default: KUBECONFIG, the pod's service account, ~/.kube/config)",
    },
    context: { value: "name", help: "Kubeconfig context (default: the current context)" },
    namespace: { short: "n", value: "name", help: namespaceHelp },
  } as const;
}

export const fileFlag = { short: "f", value: "path", multiple: true } as const;

/** For the commands that read Ingresses from files or from a cluster. */
export const ingressInputFlags = {
  file: { ...fileFlag, help: "Read this file or directory instead of the cluster; - is standard input" },
  recursive: { short: "R", help: "Also read the subdirectories of -f" },
  ...clusterFlags("Read only this namespace (default: all); with -f, the namespace of objects that have none"),
} as const;

export const haproxyFlag = {
  value: "path|version",
  help: "HAProxy binary or version used to validate configurations (default: HAPTIC_HAPROXY, PATH, the cache)",
} as const;

export const schemaDirFlag = {
  value: "path",
  multiple: true,
  env: "HAPTIC_SCHEMA_DIR",
  help: "File or directory with CRDs or OpenAPI v3 schemas, used to type-check resource fields",
} as const;

export const strictFlag = { help: "Fail on warnings, such as a setting that has no effect" } as const;

export const libraryFlag = {
  value: "name",
  multiple: true,
  help: "Add the default bundled libraries and this one; `default` adds only the default set",
} as const;

/**
 * The address of the Stately Inspector's relay. It avoids the relay's default port 8080, which HAProxy needs under
 * `haptic dev`.
 */
const RELAY_URL = "ws://localhost:8090";

export const inspectFlag = {
  value: "url",
  preset: RELAY_URL,
  help: "Stream the controller's statecharts to a Stately Inspector relay",
  parse: (name: string, text: string): string => {
    if (/^wss?:\/\/[^#]+$/.test(text) && URL.canParse(text)) return text;
    throw new UsageError(`${name} requires a WebSocket URL such as ${RELAY_URL}`);
  },
} as const;

export const outputFlag = {
  short: "o",
  value: "format",
  choices: ["text", "json"],
  default: "text",
  help: "Output format",
} as const;

export function integer(min: number, max: number): (name: string, text: string) => number {
  return (name, text) => {
    const value = /^-?\d+$/.test(text) ? Number(text) : Number.NaN;
    if (value >= min && value <= max) return value;
    throw new UsageError(`${name}: ${JSON.stringify(text)} is not an integer from ${min} to ${max}`);
  };
}

export function ipv4Address(name: string, text: string): string {
  if (isIPv4(text)) return text;
  throw new UsageError(`${name}: ${JSON.stringify(text)} is not an IPv4 address such as 127.0.0.1`);
}

/** A port number; 0 disables the listener. */
export const port = integer(0, 65_535);

/** Parses a Kubernetes memory quantity: `512Mi`, `1Gi`, `500M`, `1048576`. */
export function byteCount(name: string, text: string): number {
  const units: Readonly<Record<string, number>> = {
    "": 1,
    k: 1e3,
    M: 1e6,
    G: 1e9,
    Ki: 2 ** 10,
    Mi: 2 ** 20,
    Gi: 2 ** 30,
  };
  const [, amount, unit] = /^(\d+(?:\.\d+)?)([kMG]|[KMG]i|)$/.exec(text) ?? [];
  if (amount === undefined || unit === undefined) {
    throw new UsageError(`${name}: ${JSON.stringify(text)} is not an amount of memory such as 512Mi or 1Gi`);
  }
  return Math.round(Number(amount) * units[unit]!);
}

/** Parses a Go duration: `500ms`, `9s`, `1h30m`. */
export function milliseconds(name: string, text: string): number {
  const value = parseDuration(text);
  if (value !== undefined && value >= 0) return value;
  throw new UsageError(`${name}: ${JSON.stringify(text)} is not a duration such as 500ms, 9s or 1m30s`);
}
