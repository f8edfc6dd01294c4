/** A real node with the Gateway API CRDs, the conformance suite's images and the Helm chart. */
import { execFileSync } from "node:child_process";
import { globSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { programImage, rebuildImage } from "../parts/images.ts";
import type { Missing } from "../parts/index.ts";
import { provideCoreDns, provideGoProgram, provideNode, type RealNode, realNode } from "../parts/real-node.ts";

/** Must match test/parts/node/tools/gateway-conformance/go.mod. */
const VERSION = "1.6.3";
const API = "sigs.k8s.io/gateway-api";
const SOURCE = "gateway-conformance";

function required<T extends string | undefined>(part: T | Missing): T {
  if (typeof part === "object") throw new Error(`The conformance suite cannot run: ${part.reason}`);
  return part;
}

function moduleFolder(name: string): string {
  const cwd = join(import.meta.dirname, "../parts/node/tools", SOURCE);
  const output = execFileSync("go", ["mod", "download", "-json", name], { cwd, encoding: "utf8" });
  return (JSON.parse(output) as { Dir: string }).Dir;
}

/** The official CRDs. Only the experimental channel has retries. */
export const crdFiles = (): string[] =>
  globSync(join(moduleFolder(API), "config/crd/experimental/gateway.networking.k8s.io_*s.yaml")).filter(
    (file) => !file.includes("_vap_"),
  );

export const provideSuite = async (): Promise<string> =>
  required(await provideGoProgram(SOURCE, VERSION, SOURCE, ".", ["test", "-c"]));

/** Builds the suite's workloads from source, under the image names in its manifests. */
async function suiteImages(folder: string): Promise<string[]> {
  const echo = required(await provideGoProgram("echo-basic", VERSION, SOURCE, `${API}/conformance/echo-basic`));
  const dns = required(await provideCoreDns());
  const names = globSync(join(moduleFolder(`${API}/conformance`), "{base,tests}/*.yaml")).flatMap(
    (file) => readFileSync(file, "utf8").match(/(?<=image: )\S+\/(echo-basic|coredns):\S+/g) ?? [],
  );
  const images = [...new Set(names)].map((name) => programImage(folder, name, name.includes("coredns") ? dns : echo));
  return (await Promise.all(images)).map(({ archive }) => archive);
}

export async function startNode(folder: string): Promise<RealNode> {
  required(await provideNode());
  const { archive } = await rebuildImage(folder);
  return realNode([archive, ...(await suiteImages(folder))], { loadBalancer: true });
}

export async function install(node: RealNode, values: readonly string[]): Promise<void> {
  await node.kubectl("create", ...crdFiles().map((file) => `--filename=${file}`));
  const settings = [
    "image.repository=localhost/haptic,image.tag=test",
    // The suite creates about 100 Gateways, most of them one after another, and each needs a reload.
    "haproxy.agent.reloadInterval=500ms",
    ...values,
  ];
  const chart = join(import.meta.dirname, "../../charts/haptic");
  await node.helm("install", "haptic", chart, "--wait", "--timeout=2m", ...settings.map((value) => `--set=${value}`));
  for (const state of ["create", "condition=Accepted"])
    await node.kubectl("wait", "gatewayclass/haptic", `--for=${state}`);
}
