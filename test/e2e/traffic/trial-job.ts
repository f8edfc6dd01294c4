/** Stands in for the chart's Job, for the kubelet of its trial pod, and for clients behind a Service. */
import { writeFileSync } from "node:fs";
import { get } from "node:http";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { readinessOf } from "../../../src/controller/watch/pod-readiness.ts";
import { hapticCommand } from "../../../src/toolkit/devcluster/host/self-command.ts";
import { testHaproxy } from "../../support/parts.ts";
import { eventually } from "../../support/poll.ts";
import type { Cluster } from "../harness/cluster.ts";
import { emptyConfig, NAMESPACE, withLibraries } from "../harness/configuration.ts";
import { PodKeeper } from "../harness/pods.ts";

const PODS = { apiVersion: "v1", resource: "pods", namespace: NAMESPACE };
const CONTAINERS = [
  { name: "haproxy", image: "haproxy" },
  { name: "agent", image: "haptic", ports: [{ containerPort: 5555 }] },
];

export const statusOf = (address, host, localAddress?) =>
  new Promise((resolve) => {
    get({ host: address, port: 8080, headers: { host }, localAddress, agent: false }, (response) =>
      response.resume().on("end", () => resolve(response.statusCode)),
    ).on("error", (error) => resolve(error.message));
  });

export class TrialJob {
  readonly log = [];
  /** The status of each request. */
  readonly answers = [];
  #isOver = false;

  /** `name` is also the release's digest. `configure` changes the spec of the new configuration. */
  constructor(cluster: Cluster, name, configure, settings = {}) {
    this.cluster = cluster;
    this.podName = `${name}-haproxy`;
    const own = emptyConfig();
    configure(own.spec);
    const { libraries, config } = withLibraries([], own);
    const files = {
      rendered: { apiVersion: "v1", kind: "List", items: [...libraries, config] },
      plan: {
        release: { digest: name, needs: {} },
        pod: { metadata: { labels: cluster.pods[0].pod.spec.labels }, spec: { containers: CONTAINERS } },
        obstacle: "",
        snippets: {},
        durationSeconds: 600,
        gracePeriodSeconds: 30,
        minRequests: 20,
        whenInconclusive: "Fail",
        expect: [],
        attempt: 1,
        ...settings,
      },
    };
    const flags = Object.entries(files).map(([flag, content]) => {
      writeFileSync(join(cluster.folder, `${flag}.json`), JSON.stringify(content));
      return `--${flag}=${join(cluster.folder, `${flag}.json`)}`;
    });
    const [command, ...args] = hapticCommand([
      "trial",
      ...flags,
      `--namespace=${NAMESPACE}`,
      `--kubeconfig=${cluster.api.controllerKubeconfig}`,
      `--agent-tls-dir=${join(cluster.folder, "controller-tls")}`,
      `--haproxy=${testHaproxy("3.4")}`,
    ]);
    const environment = { ...process.env, POD_NAME: name, POD_UID: name };
    const onLine = (line) => this.log.push(line);
    this.process = cluster.supervisor.start({ command, args, channel: false, environment, onLine });
  }

  /** Runs the trial pod, and sends requests for `host` to all ready pods from 64 addresses. */
  async serve(host) {
    const { cluster } = this;
    const listPods = async () => (await cluster.client.list(PODS)).items;
    const findPod = async () => (await listPods()).find(({ metadata }) => metadata.name === this.podName);
    const created = await eventually(() => `the trial pod exists: ${this.log.join("\n")}`, findPod, 60_000, 500);
    const { spec } = cluster.pods[0].pod;
    this.address = `${cluster.options.prefix}.1.99`;
    const client = { create: async () => created, mergePatch: (...args) => cluster.client.mergePatch(...args) };
    this.keeper = new PodKeeper(
      { ...spec, name: this.podName, address: this.address, folder: join(cluster.folder, this.podName) },
      { supervisor: cluster.supervisor, client, node: "e2e", now: () => new Date(), onLine: () => {} },
    );
    await this.keeper.start();
    const sendRequests = async () => {
      while (!this.#isOver) {
        const pods = await listPods().catch(() => []);
        for (const { status } of pods.filter((pod) => readinessOf(pod).ready)) {
          const clients = Array.from(
            { length: 16 },
            (_, index) => `127.0.7.${((this.answers.length + index) % 64) + 1}`,
          );
          this.answers.push(...(await Promise.all(clients.map((from) => statusOf(status.podIP, host, from)))));
        }
        await sleep(500);
      }
    };
    this.requests = sendRequests();
    await this.untilLogged("serves the new release");
  }

  untilLogged = (text) =>
    eventually(
      () => `the Job logs "${text}": ${this.log.join("\n")}`,
      () => this.log.some((line) => line.includes(text)),
      60_000,
    );

  /** Resolves with the exit code once the Job has ended. */
  async finish() {
    const exit = await this.process.ended;
    this.#isOver = true;
    await this.requests;
    await this.keeper?.close();
    return Number(/exit code (\d+)/.exec(exit)?.[1]);
  }
}
