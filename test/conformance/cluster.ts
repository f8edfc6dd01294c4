/** A real node with the Gateway API CRDs, the conformance suite's images and the Helm chart. */
import { globSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { buildImage, programImage, SERVICES_IMAGE, servicesImage } from "../parts/images.ts";
import type { Missing } from "../parts/index.ts";
import { provideGoProgram, provideNode, type RealNode, realNode } from "../parts/real-node.ts";
import { timeoutFlag } from "../parts/timeout-flag.ts";
import { goModule } from "../support/go-modules.ts";

/** Must match test/parts/node/tools/gateway-conformance/go.mod. */
const VERSION = "1.7.0";
/** Other tests install this release, so that it stays tested beside that of the suite. */
const DEFAULT_CRD_VERSION = "1.6.3";
const API = "sigs.k8s.io/gateway-api";
const SOURCE = "gateway-conformance";

function required<T extends string | undefined>(part: T | Missing): T {
  if (typeof part === "object") throw new Error(`The conformance suite cannot run: ${part.reason}`);
  return part;
}

const crdFolder = (version: string, channel: string): string =>
  join(goModule(`${API}@v${version}`), "config/crd", channel);

/**
 * The official Gateway API CRDs from the experimental channel, which has fields that the standard channel lacks.
 */
export const crdFiles = (version = DEFAULT_CRD_VERSION): string[] =>
  globSync(join(crdFolder(version, "experimental"), "gateway.networking.k8s.io_*s.yaml")).filter(
    (file) => !file.includes("_vap_"),
  );

/** The URL of the standard channel's manifest, and the folder with its sources. */
export const standardChannel = () => ({
  url: `https://github.com/kubernetes-sigs/gateway-api/releases/download/v${DEFAULT_CRD_VERSION}/standard-install.yaml`,
  folder: crdFolder(DEFAULT_CRD_VERSION, "standard"),
});

/** The standard channel's CRDs of an earlier release, such as 1.1.0. */
export const earlierCrdFolder = (version: string): string => crdFolder(version, "standard");

export const provideSuite = async (): Promise<string> =>
  required(await provideGoProgram(SOURCE, VERSION, SOURCE, ".", ["test", "-c", "-vet=off"]));

/** Builds the suite's workloads from source, under the image names in its manifests. */
async function suiteImages(folder: string): Promise<string[]> {
  const echo = required(await provideGoProgram("echo-basic", VERSION, SOURCE, `${API}-conformance-images/echo-basic`));
  const names = globSync(join(goModule(`${API}/conformance@v${VERSION}`), "{base,tests}/*.yaml")).flatMap(
    (file) => readFileSync(file, "utf8").match(/(?<=image: )\S+\/echo-basic:\S+/g) ?? [],
  );
  const images = [...new Set(names)].map((name) => programImage(folder, name, echo));
  return (await Promise.all(images)).map(({ archive }) => archive);
}

export async function startNode(folder: string, withServices: boolean): Promise<RealNode> {
  required(await provideNode());
  const { archive } = await buildImage(folder);
  const services = withServices ? [(await servicesImage()).archive] : [];
  return realNode([archive, ...services, ...(await suiteImages(folder))], {
    loadBalancer: true,
    dns: withServices,
    trustBundles: true,
  });
}

export async function install(node: RealNode, values: readonly string[], files: readonly string[]): Promise<void> {
  await node.kubectl("create", ...crdFiles(VERSION).map((file) => `--filename=${file}`));
  const settings = [
    "image.repository=localhost/haptic,image.tag=test",
    `rateLimit.shared.managedStore.image=${SERVICES_IMAGE},cache.varnish.image=${SERVICES_IMAGE}`,
    // The suite creates about 100 Gateways, most of them one after another, and each needs a reload.
    "haproxy.agent.reloadInterval=500ms",
    "controller.config.templatingSettings.extraContext.gateway.routeHostnamePrecedence=true",
    "controller.templateLibraries.clusterTrustBundles.enabled=true",
    ...values,
  ];
  const chart = join(import.meta.dirname, "../../charts/haptic");
  const flags = [...files.map((file) => `--values=${file}`), ...settings.map((value) => `--set=${value}`)];
  await node.helm("install", "haptic", chart, "--wait", timeoutFlag(180), ...flags);
  // Helm does not wait for the Valkey StatefulSet, which the controller creates.
  if (await node.kubectl("get", "service/haptic-valkey", "--ignore-not-found")) {
    for (const state of ["create", "jsonpath={.status.readyReplicas}=3"]) {
      await node.kubectl("wait", "statefulset/haptic-valkey", `--for=${state}`, timeoutFlag(90));
    }
  }
  for (const state of ["create", "condition=Accepted"]) {
    await node.kubectl("wait", "gatewayclass/haptic", `--for=${state}`, timeoutFlag(30));
  }
}
