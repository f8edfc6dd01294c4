/** The command table. Commands load on demand, so the agent does not pay for the controller's modules. */
import type { CommandTable } from "./command.ts";

export const commands: CommandTable = {
  run: { summary: "Run the controller", load: () => import("../run.ts") },
  agent: { summary: "Run or query the HAProxy sidecar agent", load: () => import("../agent.ts") },
  telemetry: { summary: "Run the sidecar for per-route metrics and traces", load: () => import("../telemetry.ts") },
  "rate-limiter": { summary: "Run the sidecar for shared rate limits", load: () => import("../rate-limiter.ts") },
  "sign-in": { summary: "Run the sidecar for OpenID Connect sign-in", load: () => import("../sign-in.ts") },
  dev: { summary: "Run HAPTIC locally, without a cluster", load: () => import("../dev.ts") },
  container: { summary: "Run a command in a Linux container", load: () => import("../container.ts") },
  playground: { summary: "Edit and render a configuration in the browser", load: () => import("../playground.ts") },
  lsp: { summary: "Run the language server for editors", load: () => import("../lsp.ts") },
  validate: { summary: "Run the validation tests of a configuration", load: () => import("../validate.ts") },
  test: { summary: "Test an application's routes with requests", load: () => import("../test.ts") },
  render: { summary: "Render a configuration from files", load: () => import("../render.ts") },
  diff: { summary: "Show whether a change needs a reload, and why", load: () => import("../diff.ts") },
  explain: { summary: "Show what HAProxy does with a URL, and why", load: () => import("../explain.ts") },
  routes: { summary: "List the routes, and who can use each", load: () => import("../routes.ts") },
  template: { summary: "Evaluate a template expression or file", load: () => import("../template.ts") },
  config: {
    summary: "Inspect the configuration in a cluster",
    commands: {
      view: { summary: "Print the published or the input configuration", load: () => import("../config-view.ts") },
    },
  },
  schemas: {
    summary: "Manage schemas for offline use and for editors",
    commands: {
      pull: { summary: "Download schemas from a cluster", load: () => import("../schemas-pull.ts") },
      json: { summary: "Write JSON Schemas for editors", load: () => import("../schemas-json.ts") },
    },
  },
  completion: { summary: "Print a shell completion script", load: () => import("../completion.ts") },
  preflight: { summary: "Check Helm values before an install or upgrade", load: () => import("../preflight.ts") },
  trial: { summary: "Try an upgrade on one additional pod", load: () => import("../trial.ts") },
  doctor: { summary: "Check an installed release", load: () => import("../doctor.ts") },
  live: { summary: "Open the live page of an installed release", load: () => import("../live.ts") },
  "migrate-check": {
    summary: "Check a migration from another ingress controller",
    load: () => import("../migrate-check.ts"),
  },
  convert: { summary: "Convert Ingresses to Gateway API", load: () => import("../convert.ts") },
  "apply-crds": { summary: "Install or upgrade the CRDs", load: () => import("../apply-crds.ts") },
  version: { summary: "Print the version", load: () => import("../version.ts") },
};
