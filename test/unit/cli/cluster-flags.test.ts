import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { test } from "uvu";
import * as assert from "uvu/assert";
import { withCluster } from "../../../src/toolkit/input/cluster.ts";
import { commands } from "../../../src/cli/program/commands.ts";
import { buildProgram, commandPath } from "../../../src/cli/program/program.ts";
import { findConnection } from "../../../src/adapters/kube/index.ts";

const home = mkdtempSync(join(tmpdir(), "haptic-context-"));
const kubeconfig = join(home, ".kube", "config");
mkdirSync(join(home, ".kube"));
writeFileSync(
  kubeconfig,
  JSON.stringify({
    "current-context": "staging",
    contexts: ["staging", "production"].map((name) => ({ name, context: { cluster: name, namespace: `${name}-ns` } })),
    clusters: ["staging", "production"].map((name, n) => ({ name, cluster: { server: `http://127.0.0.1:${n + 1}` } })),
  }),
);
test.after(() => rmSync(home, { recursive: true }));

const withDescendants = (program) => [program, ...program.commands.flatMap(withDescendants)];

test("every command with --kubeconfig also takes --context and -n", async () => {
  const clusterCommands = withDescendants(await buildProgram(commands)).filter(({ options }) =>
    options.some(({ long }) => long === "--kubeconfig"),
  );
  assert.ok(clusterCommands.length >= 7);
  for (const command of clusterCommands) {
    const flags = new Set(command.options.map((option) => option.flags));
    assert.ok(flags.has("--context <name>") && flags.has("-n, --namespace <name>"), commandPath(command));
  }
});

test("the CLI uses the namespace of the kubeconfig context, unless -n names another", async () => {
  const namespaceOf = (flags) => withCluster({ kubeconfig, ...flags }, async ({ namespace }) => namespace);
  assert.is(await namespaceOf({}), "staging-ns");
  assert.is(await namespaceOf({ context: "production" }), "production-ns");
  assert.is(await namespaceOf({ context: "production", namespace: "edge" }), "edge");
  assert.match(await namespaceOf({ context: "prod" }).catch(String), 'has no context "prod"');
});

test("inside a pod, --context makes the CLI connect with the kubeconfig instead of the service account", async () => {
  const env = { HOME: home, KUBERNETES_SERVICE_HOST: "127.0.0.1" };
  assert.match((await findConnection({ context: "production", env })).server, "127.0.0.1:2");
});

test.run();
