/**
 * The chart with its defaults on a real kube-apiserver. A controller and an HAProxy pod run as processes, with the release's
 * service account and certificates. There is no node, so this file writes the Pods and the EndpointSlice that Kubernetes would.
 */
import { execFile } from "node:child_process";
import { cpSync, mkdirSync, mkdtempSync, readFileSync, symlinkSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { promisify } from "node:util";
import { parse } from "yaml";
import { ProcessSupervisor } from "../../../src/toolkit/devcluster/host/process-supervisor.ts";
import { hapticCommand } from "../../../src/toolkit/devcluster/host/self-command.ts";
import { createKubeClient, findConnection } from "../../../src/adapters/kube/index.ts";
import { chart, helm } from "../../cluster/chart/render.ts";
import { startRealPlane } from "../../cluster/kube/real-plane.ts";
import { programPath } from "../../parts/index.ts";
import { releaseSource } from "../../parts/release-source.ts";
import { testHaproxy } from "../../support/parts.ts";
import { PodKeeper } from "./pods.ts";

const PODS = { apiVersion: "v1", resource: "pods", namespace: "edge" };

export class InstalledRelease {
  folder = mkdtempSync(join(tmpdir(), "haptic-release-"));
  supervisor = new ProcessSupervisor(this.folder);
  log = [];
  /** While false, the HAProxy pod keeps its last status. */
  reportsPodStatus = true;

  /**
   * `prefix` is the first three octets of the loopback addresses. `flags` are for the controller. `version` selects a
   * release, whose chart and controller are then used.
   */
  async start(prefix, values, { crds = "", flags = [], version } = {}) {
    const source = version && (await this.#copyRelease(version));
    this.plane = await startRealPlane(`${prefix}.1`);
    this.client = createKubeClient(await findConnection({ kubeconfig: this.plane.kubeconfig }));
    if (crds !== "") await this.kubectl("apply -f", crds);
    const install = [
      "install",
      "haptic",
      source ? join(source, "charts/haptic") : chart,
      "--namespace=edge",
      "--create-namespace",
    ];
    // No pod runs here, so a Job would never finish.
    const withoutJobs = "--set=preRolloutValidation.enabled=false,crds.upgradeJob.enabled=false";
    await helm([...install, withoutJobs, `--kubeconfig=${this.plane.kubeconfig}`], values);
    await this.kubectl("create serviceaccount default");
    await this.#startHaproxy(`${prefix}.2`);
    await this.#startController(flags, source);
  }

  /** The copy uses today's npm packages. */
  async #copyRelease(version) {
    const source = join(this.folder, "release");
    cpSync(await releaseSource(version), source, { recursive: true, verbatimSymlinks: true });
    symlinkSync(join(import.meta.dirname, "../../../node_modules"), join(source, "node_modules"));
    return source;
  }

  async kubectl(command, ...args) {
    const options = [`--kubeconfig=${this.plane.kubeconfig}`, `--cache-dir=${this.folder}/cache`, "--namespace=edge"];
    return (await promisify(execFile)(programPath("kubectl"), [...options, ...command.split(" "), ...args])).stdout;
  }

  async #template(name) {
    return JSON.parse(await this.kubectl(`get deployment ${name} -o json`)).spec.template;
  }

  async #mount(name) {
    const directory = join(this.folder, name);
    mkdirSync(directory);
    const { data } = await this.client.get({ ...PODS, resource: "secrets" }, name);
    for (const [key, value] of Object.entries(data)) writeFileSync(join(directory, key), atob(value));
    return directory;
  }

  async #startHaproxy(address) {
    const { metadata, spec } = await this.#template("haptic-haproxy");
    const client = {
      create: (target, pod) => this.client.create(target, { ...pod, spec }),
      mergePatch: async (...args) => this.reportsPodStatus && this.client.mergePatch(...args),
    };
    this.haproxy = new PodKeeper(
      {
        name: "haproxy-1",
        namespace: "edge",
        labels: metadata.labels,
        address,
        folder: join(this.folder, "haproxy-1"),
        haproxy: testHaproxy("3.4"),
        haproxyVersion: "3.4",
        tlsFolder: await this.#mount("haptic-agent-tls"),
        controllerName: "haptic-controller.edge.svc",
        httpPort: 8080,
        environment: {},
      },
      {
        supervisor: this.supervisor,
        client,
        node: "test",
        now: () => new Date(),
        onLine: (...line) => this.log.push(line.join(" ")),
      },
    );
    await this.haproxy.start();
  }

  async #startController(flags, source) {
    const { metadata, spec } = await this.#template("haptic-controller");
    for (const name of ["controller-1", "controller-2"]) {
      await this.client.create(PODS, { apiVersion: "v1", kind: "Pod", metadata: { ...metadata, name }, spec });
      const status = { phase: "Running", conditions: [{ type: "Ready", status: "True" }] };
      await this.client.mergePatch(PODS, name, { status }, { subresource: "status" });
    }
    // The endpoints and the load balancer have dummy addresses that are never contacted: tests give their objects the
    // release's `app.kubernetes.io/instance` label, which exempts them from the webhook.
    for (const name of ["haptic-webhook", "haptic"]) {
      await this.client.create(
        { apiVersion: "discovery.k8s.io/v1", resource: "endpointslices", namespace: "edge" },
        {
          apiVersion: "discovery.k8s.io/v1",
          kind: "EndpointSlice",
          metadata: { name, labels: { "kubernetes.io/service-name": name } },
          addressType: "IPv4",
          endpoints: [{ addresses: ["192.0.2.1"], conditions: { ready: true } }],
        },
      );
    }
    const status = { loadBalancer: { ingress: [{ ip: "192.0.2.3" }] } };
    await this.client.mergePatch({ ...PODS, resource: "services" }, "haptic", { status }, { subresource: "status" });
    const [command, ...args] = hapticCommand([
      "run",
      "--crd-name=haptic",
      "-n",
      "edge",
      `--kubeconfig=${this.kubeconfigWith((await this.kubectl("create token haptic")).trim(), "controller")}`,
      `--agent-tls-dir=${await this.#mount("haptic-controller-tls")}`,
      `--haproxy=${testHaproxy("3.4")}`,
      "--metrics-port=0",
      ...flags,
    ]);
    const environment = { ...process.env, POD_NAME: "controller-1" };
    this.controller = this.supervisor.start({
      command,
      args: source ? args.map((word) => word.replace(/^.*(?=\/src\/main\.ts$)/, source)) : args,
      channel: true,
      environment,
      onLine: (line) => this.log.push(line),
    });
  }

  /** Writes a kubeconfig for a bearer token and returns its path. */
  kubeconfigWith(token, name) {
    const config = parse(readFileSync(this.plane.kubeconfig, "utf8"));
    config.users[0].user = { token };
    const path = join(this.folder, `${name}.kubeconfig`);
    writeFileSync(path, JSON.stringify(config));
    return path;
  }

  async close() {
    await this.controller?.end(5_000);
    await this.haproxy?.close();
    await this.client?.close();
    await this.plane?.close();
    await this.supervisor.clear(5_000);
  }
}
