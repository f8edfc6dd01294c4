/** A real kube-apiserver without a node, on which Helm 3 and Helm 4 install the chart. No controller or Job ever runs. */
import { execFileSync } from "node:child_process";
import { missingPrograms, programPath } from "../../parts/index.ts";
import { startRealPlane } from "../kube/real-plane.ts";
import { chart } from "./render.ts";

export const HELMS = Object.entries({ "Helm 3": "helm3", "Helm 4": "helm" });
export const missingParts = missingPrograms("helm", "helm3", "kubectl", "kube-apiserver", "etcd");
const WITHOUT_JOBS = { preRolloutValidation: { enabled: false }, crds: { upgradeJob: { enabled: false } } };
/** Downloading the schemas would take most of each run. release.test.ts validates the objects. */
const FLAGS = ["--create-namespace", "--values=-", "--disable-openapi-validation"];

export class HelmCluster {
  plane;
  #chart;

  constructor(folder = chart) {
    this.#chart = folder;
  }

  async start(address) {
    this.plane = await startRealPlane(address);
  }

  run = (program, args, input) =>
    execFileSync(programPath(program), [`--kubeconfig=${this.plane.kubeconfig}`, ...args], {
      input: input && JSON.stringify(input),
      encoding: "utf8",
      stdio: "pipe",
      maxBuffer: 1 << 26,
    });

  kubectl = (command, object) => this.plane.kubectl(command.split(" "), object);

  /** A release in a namespace of the same name. Its objects are called `haptic`. */
  release(program, name) {
    const helm = (verb, args = [], input) => this.run(program, [verb, name, `--namespace=${name}`, ...args], input);
    const kubectl = (command, object) => this.kubectl(`--namespace=${name} ${command}`, object);
    const base = { image: { repository: "example.com/haptic" }, fullnameOverride: "haptic", ...WITHOUT_JOBS };
    return {
      helm,
      kubectl,
      get: (object) => JSON.parse(kubectl(`get ${object} -o json`)),
      upgrade: (values = {}, args = [], from = this.#chart, [verb, flag] = ["upgrade", "--install"]) =>
        helm(verb, [from, flag, ...FLAGS, ...args], { ...base, ...values }),
      uninstall: () => helm("uninstall", ["--ignore-not-found"]),
    };
  }

  /** Defines kinds of the Gateway API without their schemas. */
  defineGatewayApi() {
    const apiVersion = "gateway.networking.k8s.io/v1";
    this.plane.defineKinds(apiVersion, ["GatewayClass"], { scope: "Cluster", hasStatus: false });
    this.plane.defineKinds(apiVersion, ["Gateway"], { hasStatus: false });
  }
}
