/** Reads the TLS decisions that the ingress library's tls-decision.yaml records. */
import { wildcardOf } from "../hosts.ts";
import type { RouteData } from "./route-data.ts";

export interface TlsSource {
  /** The rule that chose it, such as `listed`. docs/guides/explain.md has all. */
  readonly source: string;
  /** Undefined for the default certificate. */
  readonly object: string | undefined;
}

export interface TlsDecision {
  /** The host, or its wildcard. */
  readonly name: string;
  readonly certificate?: TlsSource;
  readonly settings?: TlsSource;
  readonly passthrough?: TlsSource;
}

/** `secret` is the one that the client was offered, or undefined if the connection was passed through. */
export function findTlsDecision(data: RouteData, host: string, secret: string | undefined): TlsDecision | undefined {
  const entries = data.readMap("annotation-data");
  const sourceOf = (source: string, id: string): TlsSource => ({
    source,
    object: id === "/" ? undefined : `${entries.get(`kind/${id}`) ?? "Ingress"} ${id}`,
  });
  for (const name of [host, wildcardOf(host)]) {
    const owner = entries.get(`passthrough/${name}`);
    if (secret === undefined && owner !== undefined) return { name, passthrough: sourceOf("annotation", owner) };
    const [source = "", id = "", secrets, settings, holder = ""] = entries.get(`tls/${name}`)?.split(";") ?? [];
    // A Gateway or an operator's snippet may have provided another certificate.
    if (secret === undefined || secrets?.split("+").includes(secret) !== true) continue;
    return { name, certificate: sourceOf(source, id), ...(settings && { settings: sourceOf(settings, holder) }) };
  }
  return undefined;
}
