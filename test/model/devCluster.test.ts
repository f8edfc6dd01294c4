import { test } from "uvu";
import * as assert from "uvu/assert";
import { type ActorRefFrom, createActor, fromCallback, fromPromise, SimulatedClock } from "xstate";
import { type DevClusterEvent, devClusterMachine } from "../../machines/dev/devCluster.ts";
import { type ContainerRef, type DevContainerEvent, devContainerMachine } from "../../machines/dev/devContainer.ts";
import { type ContainerStates, devPodMachine } from "../../machines/dev/devPod.ts";
import { devWorkloadsMachine } from "../../machines/dev/devWorkloads.ts";
import { anyOf, done, exactlyWhen, failed, modelTests, not, whenever } from "./harness.ts";

const turn = (): Promise<void> => new Promise((wake) => setImmediate(wake));

interface Deferred {
  readonly promise: Promise<void>;
  readonly resolve: () => Promise<void>;
  readonly reject: (message: string) => Promise<void>;
}
function deferred(): Deferred {
  let settle!: { resolve: () => void; reject: (error: Error) => void };
  const promise = new Promise<void>((resolve, reject) => {
    settle = { resolve, reject };
  });
  return {
    promise,
    resolve: () => (settle.resolve(), turn()),
    reject: (message) => (settle.reject(new Error(message)), turn()),
  };
}

/** A cluster of two pods whose parts the test controls. `log` records what happened, in order. */
function cluster(lifeBreaks = false): {
  readonly clock: SimulatedClock;
  readonly log: string[];
  readonly actor: ActorRefFrom<typeof devClusterMachine>;
  readonly prepare: Deferred;
  readonly objects: Deferred;
  readonly clear: Deferred;
  readonly api: Deferred;
  readonly ready: (...containers: string[]) => void;
  readonly terminated: Record<string, Deferred>;
} {
  const clock = new SimulatedClock();
  const log: string[] = [];
  const prepare = deferred();
  const api = deferred();
  const objects = deferred();
  const clear = deferred();
  const probes: Record<string, (event: DevContainerEvent) => void> = {};
  const terminated: Record<string, Deferred> = {};
  const container = devContainerMachine.provide({
    actors: {
      process: fromPromise<string, ContainerRef>(({ input }) => {
        log.push(`start ${nameOf(input)}`);
        return new Promise(() => undefined);
      }),
      probe: fromCallback<DevContainerEvent, ContainerRef>(({ sendBack, input }) => {
        probes[nameOf(input)] = sendBack;
      }),
      terminate: fromPromise<void, ContainerRef>(({ input }) => {
        log.push(`end ${nameOf(input)}`);
        return (terminated[nameOf(input)] ??= deferred()).promise;
      }),
    },
  });
  const machine = devClusterMachine.provide({
    actors: {
      prepare: fromPromise<void>(() => (log.push("prepare"), prepare.promise)),
      startApi: fromPromise<void>(() => (log.push("start api"), api.promise)),
      api: fromCallback<DevClusterEvent>(() => {
        if (lifeBreaks) throw new Error("no life");
        return () => void log.push("api down");
      }),
      createObjects: fromPromise<void>(() => (log.push("objects"), objects.promise)),
      workloads: devWorkloadsMachine.provide({
        actors: {
          watches: fromCallback(() => void log.push("workloads")),
          reconcile: fromPromise(() => Promise.resolve()),
        },
      }),
      pod: devPodMachine.provide({
        actors: {
          agent: container,
          haproxy: container,
          writeStatus: fromPromise<void, { pod: string; containers: ContainerStates }>(() => Promise.resolve()),
        },
      }),
      controller: container,
      clear: fromPromise<void>(() => (log.push("clear"), clear.promise)),
    },
  });
  const actor = createActor(machine, {
    clock,
    input: {
      pods: ["a", "b"],
      controllers: ["controller"],
      backoffMs: () => 0,
      controllerBackoffMs: () => 5_000,
      settledMs: 60_000,
      startupTimeoutMs: 300_000,
      blockedTimeoutMs: 30_000,
    },
  });
  actor.on("*", (event) => {
    const parts = event.parts?.map(({ name, cause }) => `${name}: ${cause}`);
    log.push([event.type, event.step, event.message, event.waitedMs, parts].filter(Boolean).join(" "));
  });
  actor.start();
  return {
    clock,
    log,
    actor,
    prepare,
    objects,
    clear,
    api,
    ready: (...containers) => {
      for (const name of containers) probes[name]!({ type: "PROBE.PASSED" });
    },
    terminated,
  };
}

const nameOf = ({ pod, container }: ContainerRef): string => (pod === "" ? container : `${pod}/${container}`);

type Cluster = ReturnType<typeof cluster>;

async function running(): Promise<Cluster> {
  const one = cluster();
  await one.prepare.resolve();
  await one.api.resolve();
  await one.objects.resolve();
  return one;
}
const everything = ["controller", "a/agent", "a/haproxy", "b/agent", "b/haproxy"];

test("the dev cluster starts its API server first, and is up only once all its processes are ready", async () => {
  const one = await running();
  const steps = [
    "prepare",
    "STEP.REACHED prepared",
    "start api",
    "STEP.REACHED api",
    "objects",
    "STEP.REACHED objects",
  ];
  assert.equal(one.log.slice(0, 6), steps);
  for (const part of ["workloads", "start controller"]) assert.ok(one.log.includes(part), part);
  assert.is(one.log.filter((line) => /^start [ab]\//.test(line)).length, 4);
  for (const name of everything) {
    assert.not(one.log.includes("CLUSTER.LIVE"));
    one.ready(name);
  }
  assert.is(one.log.at(-1), "CLUSTER.LIVE");
});

test("the dev cluster stops the controller, the pods and the API server in order, then cleans up", async () => {
  const one = await running();
  one.ready(...everything);
  const before = one.log.length;
  one.actor.send({ type: "CLUSTER.STOP" });
  assert.equal(one.log.slice(before), ["end controller"]);
  await one.terminated["controller"]!.resolve();
  const ends = everything.slice(1).map((name) => `end ${name}`);
  assert.equal(one.log.slice(before + 1).sort(), ends);
  for (const name of everything.slice(1)) {
    assert.not(one.log.includes("api down"));
    await one.terminated[name]!.resolve();
  }
  assert.equal(one.log.slice(-2), ["api down", "clear"]);
  assert.is(one.actor.getSnapshot().status, "active");
  await one.clear.resolve();
  assert.is(one.actor.getSnapshot().status, "done");
});

test("a stopping dev cluster cleans up after the grace period even if a process has not exited", async () => {
  const one = await running();
  one.actor.send({ type: "CLUSTER.STOP" });
  one.clock.increment(7_999);
  assert.not(one.log.includes("clear"));
  one.clock.increment(1);
  assert.is(one.log.at(-1), "clear");
  await one.clear.reject("busy");
  assert.is(one.actor.getSnapshot().status, "done");
});

const timeouts = ({ log }: Cluster): string[] => log.filter((line) => line.startsWith("CLUSTER.TIMED_OUT"));
function pass({ clock }: Cluster, seconds: number): void {
  for (let second = 0; second < seconds; second++) clock.increment(1_000);
}

test("the dev cluster names the parts that are still starting, and waits for them", async () => {
  const one = await running();
  one.ready("a/agent", "a/haproxy", "b/agent");
  pass(one, 20);
  assert.is(one.log.at(-1), "CLUSTER.WAITING the controller: starting");
  pass(one, 200);
  one.ready("controller");
  pass(one, 79);
  assert.is(one.log.at(-1), "CLUSTER.WAITING pod b: starting");
  one.ready("b/haproxy");
  assert.is(one.log.at(-1), "CLUSTER.LIVE");
});

test("the dev cluster fails and stops if a part is still starting at the startup timeout", async () => {
  const one = await running();
  pass(one, 300);
  assert.equal(timeouts(one), ["CLUSTER.TIMED_OUT 300000 the controller: starting"]);
  assert.is(one.log.at(-1), "end controller");
});

const restarted = { type: "CONTAINER.CHANGED", container: "controller", phase: "starting", restarts: 2 };
const problems = {
  "pod b: portClosed": { type: "POD.CONFIGURED", pod: "b" },
  "pod b: exiting": { type: "POD.CHANGED", pod: "b", ready: false, restarts: 2 },
  "the controller: exiting": restarted,
  "the configuration: fault": { type: "CONFIG.CHECKED", hasFault: true },
};
for (const [problem, event] of Object.entries(problems)) {
  test(`the dev cluster fails early on a problem that time does not solve: ${problem}`, async () => {
    const one = await running();
    one.ready("controller", "a/agent", "a/haproxy");
    one.actor.send(event);
    pass(one, 29);
    assert.equal(timeouts(one), []);
    pass(one, 1);
    assert.equal(timeouts(one), [`CLUSTER.TIMED_OUT 30000 ${problem}`]);
    assert.is(one.log.at(-1), "end controller");
  });
}

test("the dev cluster keeps waiting after a resolved fault or a single restart", async () => {
  const one = await running();
  one.actor.send({ type: "CONFIG.CHECKED", hasFault: true });
  pass(one, 29);
  one.actor.send({ type: "CONFIG.CHECKED", hasFault: false });
  one.actor.send({ ...restarted, restarts: 1 });
  pass(one, 200);
  assert.equal(timeouts(one), []);
});

test("the dev cluster's startup timeout no longer applies once it is up", async () => {
  const one = await running();
  one.ready(...everything);
  one.clock.increment(300_000);
  assert.equal(timeouts(one), []);
  assert.ok(one.actor.getSnapshot().matches({ up: { running: "live" } }));
});

test("if a startup step fails, the dev cluster reports the failure and cleans up", async () => {
  const preparing = cluster();
  await preparing.prepare.reject("no HAProxy");
  assert.equal(preparing.log.slice(-2), ["CLUSTER.FAILED Error: no HAProxy", "clear"]);
  const life = cluster(true);
  await life.prepare.resolve();
  assert.equal(life.log.slice(-2), ["CLUSTER.FAILED Error: no life", "clear"]);
  const api = cluster();
  await api.prepare.resolve();
  await api.api.reject("port in use");
  assert.equal(api.log.slice(-3), ["api down", "CLUSTER.FAILED Error: port in use", "clear"]);
  const objects = cluster();
  await objects.prepare.resolve();
  await objects.api.resolve();
  await objects.objects.reject("not valid");
  assert.equal(objects.log.slice(-3), ["api down", "CLUSTER.FAILED Error: not valid", "clear"]);
});

test("a stop request shuts the dev cluster down at any step of its startup", async () => {
  const preparing = cluster();
  preparing.actor.send({ type: "CLUSTER.STOP" });
  assert.equal(preparing.log, ["prepare", "clear"]);
  const starting = cluster();
  await starting.prepare.resolve();
  starting.actor.send({ type: "CLUSTER.STOP" });
  assert.equal(starting.log.slice(-2), ["api down", "clear"]);
  const creating = cluster();
  await creating.prepare.resolve();
  await creating.api.resolve();
  creating.actor.send({ type: "CLUSTER.STOP" });
  assert.equal(creating.log.slice(-2), ["api down", "clear"]);
  const settling = await running();
  settling.actor.send({ type: "CLUSTER.STOP" });
  assert.is(settling.log.at(-1), "end controller");
});

test.run();

const podChanged = (pod: string, ready: boolean, stopped: boolean) => ({ type: "POD.CHANGED", pod, ready, stopped });
const controllerChanged = (phase: string) => ({
  type: "CONTAINER.CHANGED",
  pod: "",
  container: "controller",
  phase,
  restarts: 0,
  lastExit: "",
});

function podPhase({ ready, stopped }: { ready: boolean; stopped: boolean }): string {
  if (ready) return "ready";
  return stopped ? "stopped" : "starting";
}

modelTests({
  machine: devClusterMachine,
  input: {
    pods: ["a", "b"],
    controllers: ["controller"],
    backoffMs: () => 0,
    controllerBackoffMs: () => 5_000,
    settledMs: 1_000,
    startupTimeoutMs: 300_000,
    blockedTimeoutMs: 30_000,
  },
  events: [
    { type: "CLUSTER.STOP" },
    done("prepare"),
    failed("prepare"),
    failed("api"),
    done("startApi"),
    failed("startApi"),
    done("createObjects"),
    failed("createObjects"),
    failed("workloads"),
    failed("controller"),
    podChanged("a", true, false),
    podChanged("a", false, true),
    podChanged("b", true, false),
    podChanged("b", false, true),
    controllerChanged("ready"),
    controllerChanged("waiting"),
    controllerChanged("stopped"),
    { type: "xstate.after.startupTimeout.devCluster.up.running.settling" },
    { type: "POD.CONFIGURED", pod: "a" },
    { type: "CONFIG.CHECKED", hasFault: true },
    { type: "CONFIG.CHECKED", hasFault: false },
    { type: "xstate.after.notice.devCluster.up.running.settling.waiting" },
    { type: "xstate.after.blockedTimeout.devCluster.up.running.settling.blocked" },
    { type: "xstate.after.grace.devCluster.up.running.stopping" },
    done("clear"),
    failed("clear"),
  ],
  // Do not explore beyond the crash of a part other than the controller. The resulting shutdown is covered elsewhere.
  skip: ({ context }: { context: unknown }) =>
    Object.keys((context as { phases: object }).phases).some((name) => name !== "controller"),
  key: ({
    states,
    phases,
  }: {
    states: Record<string, { ready: boolean; stopped: boolean }>;
    phases: Record<string, string>;
  }) => ({
    controller: ["ready", "stopped"].includes(phases["controller"] ?? "") ? phases["controller"] : "starting",
    others: Object.keys(phases).filter((name) => name !== "controller"),
    pods: Object.entries(states)
      .map(([name, state]) => `${name} ${podPhase(state)}`)
      .sort(),
  }),
  invariants: {
    "the cluster is live only when every pod is ready": whenever("emits CLUSTER.LIVE", ({ after }) =>
      ["a", "b"].every((pod) => after.context.states[pod].ready),
    ),
    "a failure is reported": whenever(["failed", not("failed clear")], "emits CLUSTER.FAILED"),
    "a failure or a stop request shuts down": whenever(
      anyOf("emits CLUSTER.FAILED", "emits CLUSTER.TIMED_OUT", "on CLUSTER.STOP"),
      anyOf("in up.running.stopping", "in clearing"),
    ),
    "every exit cleans up": exactlyWhen("finishes", ["from clearing", anyOf("done clear", "failed clear")]),
  },
});
