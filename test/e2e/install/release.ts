/** The release `haptic` on a real node, with the application of web.yaml behind it. */
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join, resolve } from "node:path";
import * as assert from "uvu/assert";
import { buildImage } from "../../parts/images.ts";
import { realNode } from "../../parts/real-node.ts";
import { timeoutFlag } from "../../parts/timeout-flag.ts";
import { until as poll } from "../../support/poll.ts";
import { scaled } from "../../support/time-factor.ts";
import { underLoad } from "./load.ts";

export const chart = resolve(import.meta.dirname, "../../../charts/haptic");
export const NAMESPACE = "haptic-system";
export const HOST = "web.example.com";
/** The least number of requests in each step under load. */
const MIN_REQUESTS = Number(process.env.HAPTIC_INSTALL_REQUESTS ?? 50_000);
const BASE_VALUES = "--set=image.repository=localhost/haptic,image.tag=test,haproxy.drain.quietPeriod=2s";

/** Polls slowly, because most conditions run kubectl. */
export const until = (what, condition, seconds = 90) => poll(what, condition, seconds * 1_000, 500);

export class Release {
  #folder = mkdtempSync(join(tmpdir(), "haptic-install-"));
  node;
  /** The name that Helm commands use. */
  name = "haptic";

  async start(archives = [], options = {}) {
    const image = await buildImage(this.#folder);
    await this.startWith([image.archive, ...archives], options);
  }

  /** Starts the node with these image archives and builds none. */
  async startWith(archives, options = {}) {
    this.node = await realNode(archives, { loadBalancer: true, ...options });
    await this.node.kubectl("apply", "-f", join(import.meta.dirname, "web.yaml"));
    await this.node.kubectl("create", "namespace", NAMESPACE);
    await this.node.kubectl("label", "namespace", NAMESPACE, "pod-security.kubernetes.io/enforce=restricted");
  }

  async stop() {
    await this.node?.stop();
    rmSync(this.#folder, { recursive: true, force: true });
  }

  kubectl = (...args) => this.node.kubectl("-n", NAMESPACE, ...args);
  get = (what, jsonPath) => this.kubectl("get", what, `--output=jsonpath=${jsonPath}`);
  address = () => this.get(`service/${this.name}`, "{.spec.clusterIP}");
  curl = async (host = HOST) =>
    this.node
      .exec(["curl", "-si", `-m${scaled(10)}`, "-H", `Host: ${host}`, `http://${await this.address()}/`])
      .catch(String);

  /** A failure includes the state of the pods and the controllers' last warnings. */
  helm = async (verb, ...args) => {
    try {
      return await this.node.helm(verb, this.name, ...args, `--namespace=${NAMESPACE}`, "--wait", timeoutFlag(600));
    } catch (error) {
      throw new Error(
        `${error.message}\n${await this.kubectl("get", "pods")}${(await this.warnings()).slice(-5).join("\n")}`,
        { cause: error },
      );
    }
  };

  upgrade = (values = {}, from = chart, ...args) =>
    this.helm(
      "upgrade",
      from,
      "--install",
      BASE_VALUES,
      ...Object.entries(values).map(([key, value]) => `--set-json=${key}=${JSON.stringify(value)}`),
      ...args,
    );

  warnings = async () => {
    const log = await this.kubectl("logs", "--selector=app.kubernetes.io/component=controller", "--tail=-1").catch(
      () => "",
    );
    return log.split("\n").filter((line) => /"level":[456]0/.test(line));
  };

  /** Names of a component's pods that are not terminating. */
  podsOf = async (component) => {
    const { items } = JSON.parse(
      await this.kubectl("get", "pods", `--selector=app.kubernetes.io/component=${component}`, "--output=json"),
    );
    return items.filter(({ metadata }) => !metadata.deletionTimestamp).map(({ metadata }) => metadata.name);
  };

  agentState = async (pod) =>
    JSON.parse(await this.kubectl("exec", pod, "-c", "agent", "--", "haptic", "agent", "state"));

  untilAllPodsRun = (image) =>
    until(`all pods run ${image}`, async () =>
      (await this.get("pods", "{.items[*].spec.containers[0].image}")).split(" ").every((each) => each === image),
    );

  /** Runs `action` under HTTP/1.1 and HTTP/2 load and asserts that no request fails. */
  withoutLoss = async (action, settings = {}) => {
    const options = { address: await this.address(), host: HOST, pauseMs: 2, least: MIN_REQUESTS };
    const { h1, h2 } = await underLoad(this.node, { ...options, ...settings }, action);
    console.log(
      `\n  note: HTTP/1.1: ${h1.requests} requests, ${h1.failed} failed; HTTP/2: ${h2.requests}, ${h2.failed} failed, ${h2.repeated} retried`,
    );
    assert.is(h1.failed + h2.failed, 0, [...h1.failures, ...h2.failures].join("\n"));
  };
}
