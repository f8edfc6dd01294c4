/** A controller and an HAProxy pod on kube-apiserver, with the shared address. The test plays the load balancer. */
import assert from "node:assert/strict";
import { execFile } from "node:child_process";
import { promisify } from "node:util";
import { startRealPlane } from "../../cluster/kube/real-plane.ts";
import { issue, secret, send, service, startBackend, workload } from "../../libraries/harness/index.ts";
import { kubernetesFolder } from "../../parts/index.ts";
import { testHaproxy } from "../../support/parts.ts";
import { eventually } from "../../support/poll.ts";
import { Folder } from "../cli/harness.ts";
import { emptyConfig, NAMESPACE, withLibraries } from "../harness/configuration.ts";
import { InProcessCluster, POD_LABELS, type Replica } from "../harness/in-process.ts";

const HAPROXY = "10.123.0.2";
const BACKEND = "10.123.0.7";
const SERVICES = { apiVersion: "v1", resource: "services" };
const START_MS = 180_000;

function configuration(extraContext: object) {
  const own = emptyConfig();
  Object.assign(own.spec.templatingSettings.extraContext, { sharedAddress: { namespaces: ["infra"] } }, extraContext);
  return withLibraries(["shared-address"], own);
}

export class PublishedCluster extends InProcessCluster {
  readonly #folder = new Folder();
  #controller: Replica | undefined;

  async start(gatewayCRDs: readonly object[]): Promise<void> {
    await this.open(await startRealPlane("127.0.0.1"));
    await this.define(...gatewayCRDs);
    const { libraries, config } = configuration({});
    await this.apply(
      { apiVersion: "v1", kind: "Namespace", metadata: { name: "infra" } },
      ...libraries.map((each) => ({ ...each, spec: { ...each.spec, validationTests: undefined } })),
      config,
    );
    await this.put(
      service("haptic", { type: "LoadBalancer", ports: [{ name: "http", port: 80 }] }, { labels: POD_LABELS }),
      secret("default-certificate", await issue(["default"])),
      secret("site", await issue(["*.test"])),
      ...workload(await startBackend("web", { address: BACKEND })),
    );
    await this.startPod("haproxy", HAPROXY);
    await this.restartController();
    await eventually("HAProxy serves", () => send(HAPROXY, {}), START_MS);
    await this.setPodStatus("haproxy", { conditions: [{ type: "Ready", status: "True" }] });
  }

  async restartController(): Promise<void> {
    await this.#controller?.close();
    const controller = await this.startReplica({ identity: crypto.randomUUID(), relativeBaseDir: true });
    this.#controller = controller;
    await eventually("the controller is ready and leads", () => controller.ready() && controller.leads(), START_MS);
  }

  configure = (extraContext: object): Promise<void> => this.apply(configuration(extraContext).config);

  /** Applies fixtures, without the metadata that only the API server may set. */
  put = (...objects: readonly object[]): Promise<void> =>
    this.apply(
      ...objects.map(({ metadata: { name, namespace, labels, annotations }, ...rest }) => ({
        ...rest,
        metadata: { name, namespace, labels, annotations },
      })),
    );

  /** Gives the release's Service these entries of `status.loadBalancer.ingress`. */
  publishRelease = (...ingress: readonly object[]): Promise<unknown> =>
    this.#publish({ namespace: NAMESPACE, name: "haptic" }, ingress);

  async publishGateway(name: string, ...ingress: readonly object[]): Promise<void> {
    const { metadata } = await eventually(`the Gateway ${name} has a Service`, async () =>
      (await this.admin.list(SERVICES)).items.find(
        (each) => each.metadata.labels?.["gateway.networking.k8s.io/gateway-name"] === name,
      ),
    );
    await this.#publish(metadata, ingress);
  }

  #publish({ namespace, name }, ingress: readonly object[]): Promise<unknown> {
    const status = { loadBalancer: { ingress } };
    return this.admin.mergePatch({ ...SERVICES, namespace }, name, { status }, { subresource: "status" });
  }

  /** Waits until the route's first parent reports the condition as false. */
  untilRouteLacks = (name: string, type: string): Promise<unknown> =>
    eventually(`the route ${name} reports ${type}=False`, async () => {
      const { status } = await this.admin.get(await this.targetOf("gateway.networking.k8s.io/v1", "HTTPRoute"), name);
      return status.parents[0].conditions.find((each) => each.type === type).status === "False";
    });

  /** Runs `haptic convert`, leaves its objects in the file that the steps name, and returns the steps. */
  async convert(...flags: readonly string[]) {
    const access = ["--kubeconfig", this.plane!.kubeconfig, "--haproxy", testHaproxy("3.4")!];
    const { code, out, err } = await this.#folder.haptic(["convert", ...access, "-o", "json", ...flags]);
    assert.equal(code, 0, err + out);
    const { objects, steps } = JSON.parse(out);
    this.#folder.write({ "gateway.yaml": JSON.stringify({ apiVersion: "v1", kind: "List", items: objects }) });
    return steps;
  }

  async shell(...commands: readonly string[]): Promise<string> {
    const { path } = this.#folder;
    const env = { PATH: `${kubernetesFolder()}:/usr/bin:/bin`, HOME: path, KUBECONFIG: this.plane!.kubeconfig };
    return (await promisify(execFile)("sh", ["-ec", commands.join("\n")], { cwd: path, env })).stdout;
  }

  override async close(): Promise<void> {
    await super.close();
    this.#folder.remove();
  }
}
