/** Runs validation tests in this process, through the same loader as `haptic validate`. */
import { loadObjects } from "../../../../src/toolkit/input/loading.ts";
import { runTests } from "../../../../src/cli/validate/run-tests.ts";
import { parseObjects } from "../../../../src/engine/config/index.ts";
import { formatYaml } from "../../../../src/engine/manifest/index.ts";

export const HEAD = `defaults
  mode http
  timeout connect 1s
  timeout client 1s
  timeout server 1s
frontend web
  bind 127.0.0.1:8080
`;

export const watch = (apiVersion, resources, more = {}) => ({
  apiVersion,
  resources,
  indexBy: ["metadata.namespace", "metadata.name"],
  ...more,
});

export const config = (spec = {}) => ({
  apiVersion: "haproxy-haptic.org/v1alpha1",
  kind: "HAProxyTemplateConfig",
  metadata: { name: "edge" },
  spec: {
    podSelector: { matchLabels: { app: "haproxy" } },
    watchedResources: { services: watch("v1", "services") },
    haproxyConfig: { template: HEAD },
    ...spec,
  },
});

export const library = (name, spec) => ({
  ...config(),
  kind: "HAProxyTemplateLibrary",
  metadata: { name },
  spec: { revision: "1", ...spec },
});

export const toYaml = (...objects) => objects.map(formatYaml).join("---\n");

export const loadText = (text, options = {}) => loadObjects(parseObjects(text, "c.yaml"), "c.yaml", options);

export const run = (spec, ...others) => runTests(loadText(toYaml(config(spec), ...others)));

/** The errors of each test that failed. */
export const failures = ({ tests }) =>
  Object.fromEntries(
    tests
      .filter(({ passed, skipped }) => !passed && !skipped)
      .map(({ testName, assertions }) => [testName, assertions.flatMap(({ error }) => error ?? []).join("\n")]),
  );
