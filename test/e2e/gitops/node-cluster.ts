/** A real node, with the members of `ProcessCluster` that `ArgoCD` uses. The processes end with the node. */
import { join } from "node:path";
import { createInterface } from "node:readline";
import { schemalessCrd } from "../../cluster/kube/real-plane.ts";
import type { RealNode } from "../../parts/real-node.ts";
import { timeoutFlag } from "../../parts/timeout-flag.ts";

export function nodeCluster(node: RealNode) {
  const log = [];
  const apply = (...items) =>
    node.exec(
      ["kubectl", "apply", "--validate=false", "-f-"],
      JSON.stringify({ apiVersion: "v1", kind: "List", items }),
    );

  async function defineKinds(apiVersion, kinds, options = {}) {
    await apply(...kinds.map((kind) => schemalessCrd(apiVersion, kind, options)));
    await node.kubectl("wait", "--for=condition=Established", "crd", "--all", timeoutFlag(30));
  }

  const get = async ({ resource, namespace }, name) =>
    JSON.parse(await node.kubectl("get", resource, name, `--namespace=${namespace}`, "--output=json"));

  function spawn(name, command, variables = {}) {
    const { stdout, stderr } = node.spawn([
      "env",
      ...Object.entries(variables).map((each) => each.join("=")),
      ...command,
    ]);
    for (const input of [stdout, stderr]) {
      createInterface({ input }).on("line", (line) => log.push(`${name}: ${line.slice(0, 500)}`));
    }
  }

  const plane = { kubeconfig: join(node.folder, "cp/kubeconfig"), defineKinds };
  return { folder: node.folder, log, plane, client: { get }, apply, spawn };
}
