/** The default installation without processes: two real controllers, the embedded API, and two agents that are fakes. */
import { Counters } from "../../../src/toolkit/devcluster/api/counters.ts";
import { createApiServer } from "../../../src/toolkit/devcluster/api/http/server.ts";
import { Watches } from "../../../src/toolkit/devcluster/api/http/watch.ts";
import { ObjectsApi } from "../../../src/toolkit/devcluster/api/objects-api.ts";
import { newState } from "../../../src/toolkit/devcluster/api/state.ts";
import { readObjects } from "../../e2e/harness/in-process.ts";
import { gatewayCrds } from "../../e2e/system/api-faults/installation.ts";
import { generator } from "../../support/random.ts";
import { FakeAgent } from "../world.ts";
import { ApiLink, type Fault } from "./api-link.ts";
import { Clock } from "./clock.ts";

const CHECK_MS = 40;
const AGENT_MS = 3;
const START_MS = 12_000;
const crds = [...readObjects("crds/*.yaml"), ...gatewayCrds];
let links = 0;

interface Replica {
  readonly identity: string;
  readonly link: ApiLink;
  readonly core: object;
  isCut: boolean;
}

export class SimulatedCluster {
  readonly clock = new Clock();
  readonly objects: ObjectsApi;
  readonly agents = [new FakeAgent(), new FakeAgent()];
  /** The controllers' warnings and errors, with their times. */
  readonly log: string[] = [];
  /** Called when a pod has got an update. */
  onUpdate: () => void = () => {};
  /** Called before the leader sends a list. */
  onList: () => void = () => {};
  readonly #product;
  readonly #random: () => number;
  readonly #server;
  readonly #everyReplica: Replica[] = [];
  readonly #closings: Promise<void>[] = [];
  #replicas: Replica[] = [];
  #fault: Fault = { type: "none" };

  constructor(product, seed: number) {
    this.#product = product;
    this.#random = generator(seed);
    const state = newState({ now: this.clock.wallClock, random: this.#random, history: 10_000 });
    const log = (line: string) => this.log.push(line);
    this.#server = createApiServer({ state, watches: new Watches(), faultHook: {}, counters: new Counters(), log });
    this.objects = new ObjectsApi(state, "test");
  }

  async start(objects: readonly object[]): Promise<void> {
    for (const crd of crds) this.objects.create(crd);
    await this.clock.advance(0);
    const { libraries, config } = this.#product;
    for (const object of [...libraries, config]) this.objects.create(JSON.parse(JSON.stringify(object)));
    for (const object of objects) this.objects.apply(object);
    this.objects.create({ apiVersion: "v1", kind: "ServiceAccount", metadata: { name: "default" } });
    for (const index of this.agents.keys()) this.#createPod(index);
    this.#startReplicas();
    await this.clock.advance(START_MS);
  }

  /** The plan that each pod runs. */
  get plans() {
    return this.agents.map(({ running }) => this.#product.plans.get(running));
  }

  get #leader(): Replica {
    const [lease] = this.objects.list("coordination.k8s.io/v1", "Lease");
    return this.#replicas.find(({ identity }) => identity === lease?.spec.holderIdentity) ?? this.#replicas[0]!;
  }

  /** Replicas that start later have the fault too, unless it is only the standby's. */
  setFault(fault: Fault, { onlyStandby = false } = {}): void {
    if (!onlyStandby) this.#fault = fault;
    for (const replica of this.#replicas) {
      if (!onlyStandby || replica !== this.#leader) replica.link.setFault(fault);
    }
  }

  drainLeader(): void {
    this.#stop(this.#leader);
    this.#startReplicas();
  }

  crashLeader(): void {
    const leader = this.#leader;
    this.#cut(leader);
    this.#stop(leader);
    this.#startReplicas();
  }

  restartBoth(): void {
    for (const replica of this.#replicas) this.#stop(replica);
    this.#startReplicas();
  }

  changeConfiguration(): void {
    const { apiVersion, kind, metadata } = this.#product.config;
    const spec = { templatingSettings: { extraContext: { serverHeader: "changed" } } };
    this.objects.patch({ apiVersion, kind, ...metadata }, { spec });
  }

  async close(): Promise<void> {
    for (const replica of this.#replicas) this.#stop(replica);
    for (const replica of this.#everyReplica) this.#cut(replica);
    await this.clock.advance(60_000);
    await Promise.all(this.#closings);
    for (const { link } of this.#everyReplica) link.close();
    this.#product.plans.clear();
  }

  #createPod(index: number): void {
    const name = `haproxy-${index}`;
    const metadata = { name, labels: this.#product.config.spec.podSelector.matchLabels };
    this.objects.create({ apiVersion: "v1", kind: "Pod", metadata, spec: { containers: [{ name, image: "haptic" }] } });
    const status = { phase: "Running", podIP: `10.0.0.${index + 1}`, conditions: [{ type: "Ready", status: "True" }] };
    this.objects.patch({ apiVersion: "v1", kind: "Pod", name }, { status }, "status");
  }

  #cut(replica: Replica): void {
    replica.isCut = true;
    replica.link.setFault({ type: "unreachable" });
  }

  #stop(replica: Replica): void {
    this.#replicas = this.#replicas.filter((each) => each !== replica);
    this.#closings.push(replica.core.close().then(() => this.#cut(replica)));
  }

  #startReplicas(): void {
    while (this.#replicas.length < 2) this.#replicas.push(this.#startReplica());
  }

  #startReplica(): Replica {
    const { clock } = this;
    const { createController, createKubeClient, directConnection, compile, config } = this.#product;
    const identity = `controller-${this.#everyReplica.length}`;
    const random = generator(Math.floor(this.#random() * 2 ** 31));
    const link = new ApiLink(`api-${links++}`, this.#server, clock, random);
    link.setFault(this.#fault);
    const write = (fields, message) => this.log.push(`${clock.now()} ${identity} ${message} ${JSON.stringify(fields)}`);
    const replica = { identity, link, isCut: false };
    link.onList = () => replica === this.#leader && this.onList();
    replica.core = createController({
      kube: createKubeClient(directConnection({ server: link.url }), { clock, random }),
      namespace: config.metadata.namespace,
      configName: config.metadata.name,
      identity,
      clock,
      random,
      wallClock: clock.wallClock,
      log: { debug() {}, info() {}, warn: write, error: write },
      connect: (address: string) => this.#connect(replica, address),
      compile: (assembled) => compile(assembled, clock),
      check: (_, signal) => clock.sleep(CHECK_MS, signal).then(() => ({ accepted: true, message: "", tookMs: 0 })),
      haproxyVersion: "3.4.7",
      pause: () => Promise.resolve(),
    });
    this.#everyReplica.push(replica);
    return replica;
  }

  #connect(replica: Replica, address: string) {
    const port = this.agents[Number(/(\d+):/.exec(address)![1]) - 1]!.port();
    const apply = async (...request) => {
      await this.clock.sleep(AGENT_MS);
      if (replica.isCut) throw new Error("connection refused");
      const answer = await port.apply(...request);
      this.onUpdate();
      return answer;
    };
    return { ...port, apply };
  }
}
