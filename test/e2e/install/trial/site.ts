/** A release with trials on a real node, the routes of routes.yaml, and their traffic. */
import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { join } from "node:path";
import { timeoutFlag } from "../../../parts/timeout-flag.ts";
import { underLoad } from "../load.ts";
import { HOST, Release, until } from "../release.ts";

export const SLOW = "slow.example.com";
const WITHOUT_TESTS = [
  "base",
  "kubernetesBackends",
  "ssl",
  "ingress",
  "gateway",
  "ingressAnnotationsCompat",
  "hapticAnnotations",
];

/** The bundled tests would take most of each upgrade's time. */
export const VALUES = {
  trial: { enabled: true, duration: "20s", minRequests: 20 },
  networkPolicy: { enabled: true },
  crds: { upgradeJob: { enabled: false } },
  controller: {
    replicas: 1,
    templateLibraries: Object.fromEntries(WITHOUT_TESTS.map((name) => [name, { tests: false }])),
  },
  haproxy: { resources: { requests: { cpu: "50m" } }, drain: { quietPeriod: "2s" } },
};

export const gitOpsValues = (config = {}) => ({ ...VALUES, controller: { ...VALUES.controller, config } });

export const SHORT_TIMEOUT = { templatingSettings: { extraContext: { timeouts: { server: "200ms" } } } };
export const withRules = (...rules) => ({
  templateSnippets: { "frontend-filters-500-own": { template: rules.map((rule) => `    ${rule}\n`).join("") } },
});
export const withHeader = (value) => withRules(`http-after-response set-header X-Release ${value}`);

export const OFFICE_ONLY = withRules(
  `http-request set-var(txn.reason) str(office_only) if { req.hdr(host) -m beg ${SLOW} }`,
  `http-request deny if { req.hdr(host) -m beg ${SLOW} }`,
);

export class TrialSite {
  readonly release = new Release();

  async start(archives = []) {
    await this.release.start(archives);
    const { kubectl } = this.release.node;
    await kubectl("create", "-f", join(import.meta.dirname, "../../../../examples/gateway/crds.yaml"));
    await kubectl("wait", "--for=condition=Established", "crd", "--all", timeoutFlag(30));
    await this.setPassword("first");
    await kubectl("apply", "-f", join(import.meta.dirname, "routes.yaml"));
  }

  setPassword(password) {
    const auth = `alice:${execFileSync("openssl", ["passwd", "-5", password], { encoding: "utf8" })}`;
    const secret = { apiVersion: "v1", kind: "Secret", metadata: { name: "staff-users" }, stringData: { auth } };
    return this.release.node.exec(["kubectl", "apply", "-f-"], JSON.stringify(secret));
  }

  /** Resolves with the body and the status, or with "" if there is no response. */
  request = (address, host, ...flags) =>
    this.release.node
      .exec(["curl", "-s", "-m10", "-w", " %{http_code}", "-H", `Host: ${host}`, ...flags, `http://${address}/`])
      .catch(() => "");

  async gatewayAddress() {
    const selector = "--selector=gateway.networking.k8s.io/gateway-name=edge";
    return this.release.node.kubectl("get", "services", selector, "--output=jsonpath={.items[*].spec.clusterIP}");
  }

  async untilServed() {
    const answers = async (address, host) => address !== "" && (await this.request(address, host)).endsWith(" 200");
    await until("the Ingress is served", async () => answers(await this.release.address(), SLOW), 180);
    await until("the Gateway is served", async () => answers(await this.gatewayAddress(), HOST), 180);
    await until("the configuration is published", async () => (await this.#readChecksum()) !== "", 180);
  }

  /** Waits until all pods send this value of `withHeader`, or none. */
  untilHeaderIs = (value?) =>
    until(
      `X-Release is ${value}`,
      async () => {
        const ask = ({ status }) => this.request(`${status.podIP}:8080`, HOST, "--include");
        const answers = await Promise.all((await this.haproxyPods()).map(ask));
        return answers.every((answer) => answer.endsWith(" 200") && /^x-release: (\S+)/im.exec(answer)?.[1] === value);
      },
      180,
    );

  /** Returns the failed requests. `slowStatuses` count as successes of the slow route. */
  async failuresDuring(action, slowStatuses = [200]) {
    const address = await this.release.address();
    const routes = [
      { address: await this.gatewayAddress(), host: "gateway.example.com" },
      ...Array.from({ length: 4 }, () => ({ address, host: SLOW, expect: slowStatuses })),
    ];
    const { h1, h2 } = await underLoad(
      this.release.node,
      { address, host: HOST, pauseMs: 300, least: 0, routes },
      action,
    );
    console.log(`\n  note: ${h1.failed + h2.failed} of ${h1.requests + h2.requests} requests failed`);
    return [...h1.failures, ...h2.failures];
  }

  #readChecksum = () => this.release.get("haproxycfgs", "{.items[*].spec.checksum}");

  #describeRelease = async () => [
    await this.release.get("htplcfg,deployments", "{.items[*].metadata.generation}"),
    await this.#readChecksum(),
    await this.release.get("lease/haptic", "{.spec.holderIdentity} {.spec.leaseTransitions}"),
    await this.release.podsOf("loadbalancer"),
  ];

  /** Returns the result's message. Only the slow route may fail meanwhile, with this status. */
  async assertWithdrawn(action, status) {
    const before = await this.#describeRelease();
    const message = await this.#assertResult("Withdrawn", action, [200, status]);
    assert.deepEqual(await this.#describeRelease(), before);
    assert.deepEqual(await this.trialPods(), []);
    return message;
  }

  assertPasses = (action, slowStatuses?) => this.#assertResult("Passed", action, slowStatuses);

  async #assertResult(expected, action, slowStatuses) {
    const failures = await this.failuresDuring(action, slowStatuses).catch(async (error) => {
      const log = await this.release.kubectl("logs", "job/haptic-trial").catch(String);
      throw new Error(`${error.message}\n${log}`, { cause: error });
    });
    const { result, message } = await this.result();
    assert.equal(result, expected, message);
    assert.deepEqual(failures, []);
    return message;
  }

  #list = async (...args) => JSON.parse(await this.release.kubectl("get", ...args, "--output=json")).items;
  haproxyPods = () => this.#list("pods", "--selector=app.kubernetes.io/component=loadbalancer");
  trialPods = () => this.#list("pods", "--selector=haproxy-haptic.org/trial");
  events = (reason) => this.#list("events", `--field-selector=reason=${reason}`);
  result = async () => JSON.parse(await this.release.get("configmap/haptic-trial-result", "{.data}"));

  /** Each trial pod leaves one such Event. */
  countTrials = async () =>
    (await this.events("Scheduled")).filter(({ involvedObject }) => /-trial-.*-haproxy$/.test(involvedObject.name))
      .length;

  untilTrialServes = () =>
    until(
      "the trial pod is ready",
      async () =>
        (await this.trialPods()).some(({ status }) =>
          status.conditions?.some(({ type, status }) => type === "Ready" && status === "True"),
        ),
      300,
    );
}
