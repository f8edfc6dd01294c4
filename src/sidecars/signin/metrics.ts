/** The sidecar's metrics. docs/guides/sign-in.md lists them. */
import { Counter, Gauge, Histogram, Registry } from "@prometheus-io/client";

export class SignInMetrics {
  readonly registry = new Registry();

  readonly requests = new Counter({
    name: "haptic_sign_in_requests_total",
    help: "Login steps by their result.",
    labelNames: ["step", "result"],
    registers: [this.registry],
  });

  readonly duration = new Histogram({
    name: "haptic_sign_in_duration_seconds",
    help: "Duration of login steps, including the calls to the provider.",
    labelNames: ["step"],
    buckets: [0.01, 0.05, 0.25, 1, 2.5, 5],
    registers: [this.registry],
  });

  readonly providerUp = new Gauge({
    name: "haptic_sign_in_provider_up",
    help: "0 if the last discovery found the provider unavailable, else 1.",
    labelNames: ["issuer"],
    registers: [this.registry],
  });
}
