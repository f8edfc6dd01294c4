/** Runs the commands of docs/guides/local-cluster.md on a real node without a load balancer. */
// runner: needs helm3
// runner: limit 1800 s
import assert from "node:assert/strict";
import { mkdtempSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join, resolve } from "node:path";
import { test as base } from "uvu";
import { standardChannel } from "../../conformance/cluster.ts";
import { buildImage } from "../../parts/images.ts";
import { missingPrograms, programPath } from "../../parts/index.ts";
import { provideNode, realNode } from "../../parts/real-node.ts";
import { timeoutFlag } from "../../parts/timeout-flag.ts";
import { needing } from "../../support/skip.ts";
import { NAMESPACE, until } from "./release.ts";

const test = needing(base, (await provideNode())?.reason ?? missingPrograms("helm3"));
const root = resolve(import.meta.dirname, "../../..");
const page = readFileSync(join(root, "docs/guides/local-cluster.md"), "utf8");
const scratch = mkdtempSync(join(tmpdir(), "haptic-quick-start-"));
const INGRESS = ["Install HAPTIC", "Request the Ingress"];
const GATEWAY = ["Install the Gateway API", "Install HAPTIC", "Request the Gateway"];
let image;
let node;

const OTHER_GATEWAY = `
apiVersion: gateway.networking.k8s.io/v1
kind: Gateway
metadata: {name: edge, namespace: default}
spec:
  gatewayClassName: haptic
  listeners: [{name: http, protocol: HTTP, port: 80, allowedRoutes: {namespaces: {from: All}}}]
---
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata: {name: edge, namespace: ${NAMESPACE}}
spec:
  parentRefs: [{name: edge, namespace: default}]
  rules: [{backendRefs: [{name: demo, port: 80}]}]
`;

/** A section's commands, with their output where the page shows it. */
function stepsOf(heading) {
  const section = page.split(/^## /m).find((text) => text.startsWith(`${heading}\n`));
  return [...section.matchAll(/^```(sh|console)\n(.*?)\n```$/gms)].flatMap(([, language, block]) => {
    const lines = block.split(/(?<!\\)\n/);
    if (language === "sh") return lines.map((command) => ({ command }));
    return { command: lines[0].slice("$ ".length), output: `${lines.slice(1).join("\n")}\n` };
  });
}

/** Stands in for the section "Load the image". */
async function startCluster() {
  image ??= await buildImage(scratch);
  node = await realNode([image.archive]);
  const [name] = /(?<=-t )\S+/.exec(stepsOf("Load the image")[0].command);
  await node.exec(["ctr", "-n", "k8s.io", "images", "tag", image.name, name]);
}

/** The process ends with the node. */
async function startForwarding(command) {
  const child = node.spawn(command);
  let log = "";
  for (const stream of [child.stdout, child.stderr]) stream.on("data", (chunk) => (log += chunk));
  await until("kubectl forwards or exits", () => log.includes("Forwarding from") || child.exitCode !== null);
  assert.equal(child.exitCode, null, log);
}

/** Retries nothing, because a reader would not. The node cannot download the CRDs. */
async function runSections(helm, headings) {
  const { url, folder } = standardChannel();
  for (const { command, output } of headings.flatMap(stepsOf)) {
    const script = command.replace(/^helm/, programPath(helm)).replace(url, folder);
    const shell = ["env", "-C", root, "sh", "-c", script];
    if (command.includes("port-forward")) await startForwarding(shell);
    else if (output === undefined) await node.exec(shell);
    else assert.equal(await node.exec(shell), output, command);
  }
}

base.after.each(() => node?.stop());
base.after(() => rmSync(scratch, { recursive: true, force: true }));

test("the first response takes five commands for an Ingress and six for a Gateway", () => {
  const counts = [INGRESS, GATEWAY].map((headings) => ["Load the image", ...headings].flatMap(stepsOf).length);
  assert.deepEqual(counts, [5, 6]);
});

for (const [title, helm] of Object.entries({ "Helm 3": "helm3", "Helm 4": "helm" })) {
  test(`${title}: the Ingress responds on a cluster without the Gateway API`, async () => {
    await startCluster();
    await runSections(helm, INGRESS);
  });

  test(`${title}: the Gateway, the Ingress and a Gateway in another namespace respond`, async () => {
    await startCluster();
    await runSections(helm, [...GATEWAY, "Request the Ingress"]);

    await node.exec(["kubectl", "apply", "-f-"], OTHER_GATEWAY);
    await node.kubectl("wait", "gateways", "--all", "-A", "--for=condition=Programmed", timeoutFlag(120));
    await runSections(helm, ["A Gateway in another namespace"]);
    const request = ["curl", "-s", "http://127.0.0.1:8082/"];
    await until("the route is served", async () => (await node.exec(request)) === "Hello from the demo\n");

    await runSections(helm, ["Clean up"]);
    await until("no Service is left", async () => (await node.kubectl("-n", NAMESPACE, "get", "services")) === "");
  });
}

test.run();
