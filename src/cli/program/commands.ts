/** The command table. Commands load on demand, so the agent does not pay for the controller's modules. */
import type { CommandTable } from "./command.ts";

const withHeading = (heading: string, table: CommandTable): CommandTable =>
  Object.fromEntries(Object.entries(table).map(([name, entry]) => [name, { ...entry, heading }]));

/** In the order of `haptic --help`. */
export const commands: CommandTable = {
  ...withHeading("Get started:", {
    dev: { summary: "Run HAPTIC locally, without a cluster", load: () => import("../dev.ts") },
    "migrate-check": {
      summary: "Check a migration from another ingress controller",
      load: () => import("../migrate-check.ts"),
    },
    playground: { summary: "Edit and render a configuration in the browser", load: () => import("../playground.ts") },
    container: { summary: "Run a command in a Linux container", load: () => import("../container.ts") },
  }),
  ...withHeading("Check and change routes:", {
    diff: { summary: "Show what a change does to requests, or whether it reloads", load: () => import("../diff.ts") },
    explain: { summary: "Show what HAProxy does with a URL, and why", load: () => import("../explain.ts") },
    routes: { summary: "List the routes, and who can use each", load: () => import("../routes.ts") },
    test: { summary: "Test an application's routes with requests", load: () => import("../test.ts") },
    convert: { summary: "Convert Ingresses to Gateway API", load: () => import("../convert.ts") },
  }),
  ...withHeading("Operate a release:", {
    doctor: { summary: "Check an installed release", load: () => import("../doctor.ts") },
    live: { summary: "Open the web UI of an installed release", load: () => import("../live.ts") },
    preflight: { summary: "Check Helm values before an install or upgrade", load: () => import("../preflight.ts") },
    trial: { summary: "Try an upgrade on one additional pod", load: () => import("../trial.ts") },
    config: {
      summary: "Inspect the configuration in a cluster",
      commands: {
        view: { summary: "Print the published or the input configuration", load: () => import("../config-view.ts") },
      },
    },
    "apply-crds": { summary: "Install or upgrade the CRDs", load: () => import("../apply-crds.ts") },
  }),
  ...withHeading("Write templates:", {
    validate: { summary: "Run the validation tests of a configuration", load: () => import("../validate.ts") },
    render: { summary: "Render a configuration from files", load: () => import("../render.ts") },
    template: { summary: "Evaluate a template expression or file", load: () => import("../template.ts") },
    schemas: {
      summary: "Manage schemas for offline use and for editors",
      commands: {
        pull: { summary: "Download schemas from a cluster", load: () => import("../schemas-pull.ts") },
        json: { summary: "Write JSON Schemas for editors", load: () => import("../schemas-json.ts") },
      },
    },
    lsp: { summary: "Run the language server for editors", load: () => import("../lsp.ts") },
  }),
  ...withHeading("Run in the chart's pods:", {
    run: { summary: "Run the controller", load: () => import("../run.ts") },
    agent: { summary: "Run or query the HAProxy sidecar agent", load: () => import("../agent.ts") },
    telemetry: { summary: "Run the sidecar for per-route metrics and traces", load: () => import("../telemetry.ts") },
    "rate-limiter": { summary: "Run the sidecar for shared rate limits", load: () => import("../rate-limiter.ts") },
    "sign-in": { summary: "Run the sidecar for OIDC login", load: () => import("../sign-in.ts") },
  }),
  ...withHeading("Other commands:", {
    completion: { summary: "Print a shell completion script", load: () => import("../completion.ts") },
    version: { summary: "Print the version", load: () => import("../version.ts") },
  }),
};
