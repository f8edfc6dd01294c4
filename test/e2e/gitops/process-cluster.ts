/**
 * A real kube-apiserver, with stand-ins for a node, a load balancer and cert-manager. The release's Jobs and one
 * controller run as processes, from the sources that their image's tag names. The one HAProxy pod has today's agent.
 * It needs a network namespace of its own.
 */
import { appendFileSync, mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout as delay } from "node:timers/promises";
import { parse } from "yaml";
import { nodeFlags } from "../../../bin/node-flags.mjs";
import { createAuthority } from "../../../src/adapters/pki/authority.ts";
import { ProcessSupervisor } from "../../../src/toolkit/devcluster/host/process-supervisor.ts";
import { createKubeClient, findConnection } from "../../../src/adapters/kube/index.ts";
import { startRealPlane } from "../../cluster/kube/real-plane.ts";
import { testHaproxy } from "../../support/parts.ts";
import { eventually } from "../../support/poll.ts";
import { PodKeeper } from "../harness/pods.ts";
import { issueSecret } from "./certificates.ts";

export const POD_ADDRESS = "10.123.0.2";
const namespace = "haptic-system";
const READY = { conditions: [{ type: "Ready", status: "True", message: "Ready" }] };
const target = (apiVersion, resource) => ({ apiVersion, resource, namespace });

export class ProcessCluster {
  folder = mkdtempSync(join(tmpdir(), "haptic-gitops-"));
  supervisor = new ProcessSupervisor(this.folder);
  log = [];
  /** `COMMAND TAG` of each Job and controller that was started. */
  started = [];
  #isClosed = false;

  /** `sources` has a folder for each image tag. */
  async start(sources) {
    this.sources = sources;
    // Argo CD deletes in the foreground, which needs the garbage collector.
    this.plane = await startRealPlane("127.0.0.1", {
      KUBE_PARTS: "controller-manager",
      KUBE_CONTROLLERS: "garbage-collector-controller",
    });
    this.client = createKubeClient(await findConnection({ kubeconfig: this.plane.kubeconfig }));
    this.authority = await createAuthority("cert-manager", new Date());
    this.kubectl(["apply", "-f", join(import.meta.dirname, "../../../examples/gateway/crds.yaml")]);
    this.plane.defineKinds("cert-manager.io/v1", ["Certificate", "Issuer"]);
    this.loops = [
      this.#reconcile("cert-manager.io/v1", "issuers", () => READY),
      this.#reconcile("cert-manager.io/v1", "certificates", (each) => this.#issue(each)),
      this.#reconcile("v1", "services", (each) => this.#expose(each)),
      this.#reconcile("policy/v1", "poddisruptionbudgets", ({ metadata }) => ({
        observedGeneration: metadata.generation,
        conditions: [
          {
            type: "DisruptionAllowed",
            status: "True",
            reason: "SufficientPods",
            message: "",
            lastTransitionTime: metadata.creationTimestamp,
          },
        ],
      })),
      this.#reconcile("batch/v1", "jobs", (each) => this.#runJob(each)),
      this.#reconcile("apps/v1", "deployments", (each) => this.#rollOut(each)),
    ];
  }

  kubectl = (args, input) => this.plane.kubectl(args, input);

  apply = (...items) =>
    this.kubectl(["apply", "--validate=false", "-f", "-"], { apiVersion: "v1", kind: "List", items });

  #note(name, line) {
    this.log.push(`${name}: ${line.slice(0, 500)}`);
    appendFileSync(join(this.folder, "log"), `${name}: ${line}\n`);
  }

  spawn(name, [command, ...args], variables = {}) {
    const environment = { PATH: process.env.PATH, HOME: this.folder, ...variables };
    return this.supervisor.start({
      command,
      args,
      channel: false,
      environment,
      onLine: (line) => this.#note(name, line),
    });
  }

  /** Writes the status that `handle` returns, once for each generation of an object. Failures are retried. */
  async #reconcile(apiVersion, resource, handle) {
    const handled = new Set();
    while (!this.#isClosed) {
      try {
        for (const object of (await this.client.list({ apiVersion, resource })).items) {
          const { uid, generation, name, deletionTimestamp } = object.metadata;
          const where = { apiVersion, resource, namespace: object.metadata.namespace };
          if (deletionTimestamp || handled.has(uid + generation)) continue;
          await this.client.mergePatch(where, name, { status: await handle(object) }, { subresource: "status" });
          handled.add(uid + generation);
        }
      } catch (error) {
        this.#note(resource, String(error));
      }
      await delay(500);
    }
  }

  async #issue(certificate) {
    if (!certificate.spec.isCA) this.apply(await issueSecret(this.authority, certificate));
    return READY;
  }

  #expose({ metadata, spec }) {
    if (metadata.name === "haptic-webhook") {
      this.apply({
        apiVersion: "discovery.k8s.io/v1",
        kind: "EndpointSlice",
        metadata: { name: metadata.name, namespace, labels: { "kubernetes.io/service-name": metadata.name } },
        addressType: "IPv4",
        ports: [{ name: spec.ports[0].name, port: 9443 }],
        endpoints: [{ addresses: ["10.123.0.1"], conditions: { ready: true } }],
      });
    }
    return spec.type === "LoadBalancer" ? { loadBalancer: { ingress: [{ ip: POD_ADDRESS }] } } : {};
  }

  async #mount(volume) {
    const folder = mkdtempSync(join(this.folder, "volume-"));
    symlinkSync(".", join(folder, "..data"));
    for (const { secret, configMap } of volume.projected?.sources ?? [volume]) {
      if (!secret && !configMap) continue;
      const { name, secretName = name } = secret ?? configMap;
      const { data } = await this.client.get(target("v1", secret ? "secrets" : "configmaps"), secretName);
      for (const [key, value] of Object.entries(data)) writeFileSync(join(folder, key), secret ? atob(value) : value);
    }
    return folder;
  }

  async #runPod({ containers: [container], volumes, serviceAccountName }, flags = []) {
    let { args } = container;
    for (const { name, mountPath } of container.volumeMounts.filter((each) => each.mountPath.startsWith("/etc/"))) {
      const folder = await this.#mount(volumes.find((each) => each.name === name));
      args = args.map((arg) => arg.replace(mountPath, folder));
    }
    const config = parse(readFileSync(this.plane.kubeconfig, "utf8"));
    config.users[0].user = { token: this.kubectl(["create", "token", serviceAccountName, "-n", namespace]).trim() };
    const kubeconfig = join(this.folder, `${serviceAccountName}.kubeconfig`);
    writeFileSync(kubeconfig, JSON.stringify(config));
    const tag = Object.keys(this.sources).find((each) => container.image.includes(`:${each}`));
    this.started.push(`${args[0]} ${tag}`);
    return this.spawn(
      args[0],
      [process.execPath, ...nodeFlags(args[0]), join(this.sources[tag], "src/main.ts"), ...args, ...flags],
      {
        ...Object.fromEntries((container.env ?? []).map(({ name, value }) => [name, value])),
        POD_NAME: `pod-${this.started.length}`,
        POD_NAMESPACE: namespace,
        KUBECONFIG: kubeconfig,
        HAPTIC_HAPROXY: testHaproxy("3.4"),
      },
    );
  }

  async #runJob({ metadata, spec }) {
    const exit = await (await this.#runPod(spec.template.spec)).ended;
    if (!/\b0$/.test(exit)) throw new Error(`${metadata.name}: ${exit}`);
    const conditions = ["SuccessCriteriaMet", "Complete"].map((type) => ({ type, status: "True" }));
    return { startTime: metadata.creationTimestamp, completionTime: new Date(), succeeded: 1, conditions };
  }

  async #rollOut({ metadata, spec: { template, replicas } }) {
    if (metadata.name === "haptic-controller") await this.#replaceController(template);
    else this.haproxy ??= await this.#startHaproxy(template);
    return {
      observedGeneration: metadata.generation,
      replicas,
      updatedReplicas: replicas,
      readyReplicas: replicas,
      availableReplicas: replicas,
    };
  }

  async #replaceController({ spec }) {
    const webhook = `validatingwebhookconfiguration/${namespace}-haptic-webhook`;
    const clientConfig = { caBundle: btoa(this.authority.certificate) };
    const webhooks = JSON.parse(this.kubectl(["get", webhook, "-o", "json"])).webhooks.map(({ name }) => ({
      name,
      clientConfig,
    }));
    this.kubectl(["patch", webhook, `--patch=${JSON.stringify({ webhooks })}`]);
    await this.controller?.end(5_000);
    this.controller = await this.#runPod(spec, ["--debug-port=8090"]);
    await eventually(
      "the controller is ready",
      async () => this.#isClosed || (await fetch("http://127.0.0.1:8090/readyz")).ok,
      240_000,
      500,
    );
  }

  async #startHaproxy({ metadata }) {
    this.apply({ apiVersion: "v1", kind: "ServiceAccount", metadata: { name: "default", namespace } });
    const keeper = new PodKeeper(
      {
        name: "haproxy-1",
        namespace,
        labels: metadata.labels,
        address: POD_ADDRESS,
        folder: join(this.folder, "haproxy-1"),
        haproxy: testHaproxy("3.4"),
        haproxyVersion: "3.4",
        tlsFolder: await this.#mount({ secret: { name: "haptic-agent-tls" } }),
        controllerName: `haptic-controller.${namespace}.svc`,
        httpPort: 8080,
        environment: {},
      },
      {
        supervisor: this.supervisor,
        client: this.client,
        node: "test",
        now: () => new Date(),
        onLine: (_, container, line) => this.#note(container, line),
      },
    );
    await keeper.start();
    return keeper;
  }

  /** Restarts the agent with a certificate from this CA. */
  async reissueAgentCertificate(authority) {
    const { pod } = this.haproxy;
    const { certificate, key } = await authority.issue([`haptic-agent.${namespace}.svc`], "server");
    await this.haproxy.withoutAgent(async () => {
      writeFileSync(join(pod.spec.tlsFolder, "tls.crt"), certificate);
      writeFileSync(join(pod.spec.tlsFolder, "tls.key"), key);
    });
  }

  async close() {
    this.#isClosed = true;
    await Promise.all(this.loops ?? []);
    await this.haproxy?.close();
    await this.supervisor.clear(5_000);
    await this.client?.close();
    await this.plane?.close();
    rmSync(this.folder, { recursive: true, force: true });
  }
}
