/** Prometheus metrics of the webhook. */
import { Counter, Histogram, type Registry } from "@prometheus-io/client";
import type { Decision } from "./types.ts";
import { createScrapedMetrics } from "../../common/scraped-metrics.ts";

interface Sources {
  readonly pending: () => number;
  readonly certificate: () => { readonly expiresAt: number; readonly loads: number };
}

/** Clients choose the kind, so the number of label values needs a bound. */
const MAX_KINDS = 128;

export class AdmissionMetrics {
  readonly checks: Counter;
  readonly #requests: Counter<"gvk" | "result">;
  readonly #validations: Counter<"gvk" | "result">;
  readonly #duration: Histogram;
  readonly #kinds = new Set<string>();

  constructor(registry: Registry, { pending, certificate }: Sources) {
    const named = (name: string, help: string) => ({ name: `haptic_webhook_${name}`, help, registers: [registry] });
    const labelNames = ["gvk", "result"] as const;
    this.checks = new Counter(named("haproxy_checks_total", "Runs of haproxy -c for admission"));
    this.#requests = new Counter({ ...named("requests_total", "Creates and updates, by outcome"), labelNames });
    this.#validations = new Counter({
      ...named("validation_total", "Requests that were allowed or denied"),
      labelNames,
    });
    this.#duration = new Histogram(named("request_duration_seconds", "Time to a decision, including the queue"));
    const { gauge, counter } = createScrapedMetrics(registry);
    gauge("haptic_webhook_pending_requests", "Requests that are queued or under review", pending);
    gauge(
      "haptic_webhook_cert_expiry_timestamp_seconds",
      "When the serving certificate expires, in Unix time",
      () => certificate().expiresAt,
    );
    counter("haptic_webhook_cert_rotations_total", "Reloads of the TLS files", () => certificate().loads - 1);
  }

  /** `kind` is `group/version.Kind`, or undefined for a resource that is not watched. */
  record(kind: string | undefined, { result }: Decision, seconds: number): void {
    if (kind !== undefined && kind.length < 400 && this.#kinds.size < MAX_KINDS) this.#kinds.add(kind);
    const labels = { gvk: kind !== undefined && this.#kinds.has(kind) ? kind : "<unregistered>", result };
    this.#requests.inc(labels);
    if (result === "allowed" || result === "denied" || result === "unregistered") this.#validations.inc(labels);
    this.#duration.observe(seconds);
  }
}
