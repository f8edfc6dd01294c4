// runner: tier ci
import { once } from "node:events";
import { createServer } from "node:http";
import { networkInterfaces } from "node:os";
import { setTimeout as sleep } from "node:timers/promises";
import { test } from "uvu";
import * as assert from "uvu/assert";
import { createActor, fromCallback, fromPromise } from "xstate";
import { devWorkloadsMachine, type DevWorkloadsEvent } from "../../../../../machines/dev/devWorkloads.ts";
import { type ApiObject, startEmbeddedApi } from "../../../../../src/toolkit/devcluster/api/index.ts";
import { Workloads } from "../../../../../src/toolkit/devcluster/workloads/stand-ins.ts";
import { until } from "../../../../support/poll.ts";

interface Slice extends ApiObject {
  readonly endpoints: readonly {
    readonly addresses: readonly string[];
    readonly conditions: { readonly ready: boolean; readonly terminating: boolean };
    readonly targetRef: { readonly name: string };
  }[];
  readonly ports: readonly { readonly name: string; readonly port: number }[];
}

const deployment = (replicas: number, annotation = ""): object => ({
  apiVersion: "apps/v1",
  kind: "Deployment",
  metadata: { name: "web", namespace: "default" },
  spec: {
    replicas,
    selector: { matchLabels: { app: "web" } },
    template: {
      metadata: { labels: { app: "web" }, annotations: { restartedAt: annotation } },
      spec: { containers: [{ name: "web", image: "web", ports: [{ name: "http", containerPort: 8080 }] }] },
    },
  },
});
const service = {
  apiVersion: "v1",
  kind: "Service",
  metadata: { name: "web", namespace: "default" },
  spec: { selector: { app: "web" }, ports: [{ name: "http", port: 80, targetPort: "http" }] },
};

/** An API and the workloads' controllers, in this process. */
async function cluster(local = []) {
  const api = await startEmbeddedApi({ host: "127.61.3.1" });
  const warnings: string[] = [];
  const free = Array.from({ length: 20 }, (_, index) => `127.61.3.${100 + index}`);
  const workloads = new Workloads({
    api,
    local,
    warn: (object, message) => void warnings.push(`${object}: ${message}`),
    addresses: {
      api: "127.61.3.1",
      countFree: () => free.length,
      take: () => free.shift()!,
      give: (address) => void free.push(address),
    },
    node: "dev",
    now: () => new Date(),
  });
  const machine = devWorkloadsMachine.provide({
    actors: {
      watches: fromCallback<DevWorkloadsEvent>(({ sendBack }) =>
        workloads.watch(() => sendBack({ type: "WORKLOADS.CHANGED" })),
      ),
      reconcile: fromPromise<void>(() => workloads.reconcile()),
    },
  });
  const actor = createActor(machine).start();
  return {
    api,
    free,
    warnings,
    /** Waits for the endpoints of a Service's port, and returns who answers on each. */
    ask: async (name, portName = "http") => {
      const listUrls = () =>
        api.objects
          .list("discovery.k8s.io/v1", "EndpointSlice")
          .filter(({ metadata }) => metadata.labels["kubernetes.io/service-name"] === name)
          .flatMap((slice) =>
            slice.ports
              .filter((port) => port.name === portName)
              .flatMap(({ port }) => readyOf(slice).map((address) => `http://${address}:${port}/`)),
          );
      await until(`endpoints of ${name}`, () => listUrls().length > 0);
      const get = async (url) => (await (await fetch(url)).json()).pod.replace(/-\d+$/, "");
      return Promise.all(listUrls().map((url) => get(url).catch(() => "nobody")));
    },
    slice: () =>
      api.objects.get({
        apiVersion: "discovery.k8s.io/v1",
        kind: "EndpointSlice",
        name: "web-dev",
      }) as unknown as Slice,
    close: async () => {
      actor.stop();
      await workloads.close();
      await api.close();
    },
  };
}

const readyOf = (slice: Slice): string[] =>
  slice.endpoints.filter(({ conditions }) => conditions.ready).map(({ addresses }) => addresses[0]!);

test("a dev cluster Deployment gets ready pods and endpoints that serve HTTP, and scaling down stops them", async () => {
  const { api, slice, close } = await cluster();
  api.objects.create(service);
  api.objects.create(deployment(3));
  const three = await until("three endpoints", () => slice()?.endpoints.length === 3 && slice());
  assert.equal(three.ports, [{ name: "http", port: 8080, protocol: "TCP" }]);
  const answer = await fetch(`http://${readyOf(three)[0]}:8080/x?status=201`, { method: "POST", body: "12345" });
  const said = (await answer.json()) as { pod: string; received: number; path: string };
  assert.equal([answer.status, said.received, said.path], [201, 5, "/x"]);
  for (const path of ["//", "//a/b"]) {
    const echo = await (
      await fetch(`http://${readyOf(three)[0]}:8080${path}?a=?`, { headers: { "x-user": "u" } })
    ).json();
    assert.equal([echo.path, echo.query, echo.headers["x-user"]], [path, "a=?", "u"]);
  }
  assert.is(said.pod, three.endpoints[0]!.targetRef.name);
  const pods = api.objects.list("v1", "Pod", "default") as unknown as { status: { phase: string; podIP: string } }[];
  assert.equal(
    pods.map(({ status }) => status.phase),
    ["Running", "Running", "Running"],
  );
  await until("the Deployment's status", () => {
    const { status } = api.objects.get({ apiVersion: "apps/v1", kind: "Deployment", name: "web" }) as unknown as {
      status: { readyReplicas: number };
    };
    return status.readyReplicas === 3;
  });

  const began = performance.now();
  api.objects.patch({ apiVersion: "apps/v1", kind: "Deployment", name: "web" }, { spec: { replicas: 1 } });
  const going = await until("two that terminate", () => readyOf(slice()).length === 1 && slice());
  const leaving = going.endpoints.filter(({ conditions }) => conditions.terminating);
  assert.is(leaving.length, 2);
  assert.is((await fetch(`http://${leaving[0]!.addresses[0]}:8080/`)).status, 200);
  await until("one endpoint", () => slice().endpoints.length === 1);
  assert.ok(performance.now() - began >= 100);
  await until("one pod", () => api.objects.list("v1", "Pod", "default").length === 1);
  const refused = await fetch(`http://${leaving[0]!.addresses[0]}:8080/`).catch((error: Error) => error);
  assert.instance(refused, Error);
  await close();
});

test("a terminating pod serves while a slow proxy still sends it requests, but not for ever", async () => {
  const { api, slice, close } = await cluster();
  api.objects.create(service);
  api.objects.create(deployment(1));
  const [address] = readyOf(await until("one endpoint", () => slice()?.endpoints.length === 1 && slice()));
  const send = () =>
    fetch(`http://${address}:8080/`, { method: "POST", body: "order" }).then(
      async (response) => (await response.json()).method,
      () => "refused",
    );
  await send();

  api.objects.apply(deployment(0));
  const answers = [];
  for (let sent = 0; sent < 20; sent++) {
    answers.push(await send());
    await sleep(100);
  }
  await until("the pod stops although requests continue", async () => (await send()) === "refused");
  await close();
  assert.equal(answers, Array(20).fill("POST"));
});

test("changing a Deployment's pod template replaces all pods with new IPs, starting the new pods first", async () => {
  const { api, slice, close } = await cluster();
  api.objects.create(service);
  api.objects.create(deployment(2));
  const before = readyOf(await until("two endpoints", () => slice()?.endpoints.length === 2 && slice()));
  let least = 2;
  const watch = setInterval(() => (least = Math.min(least, readyOf(slice()).length)), 1);
  api.objects.apply(deployment(2, "now"));
  const after = await until("two others", () => {
    const ready = readyOf(slice());
    return slice().endpoints.length === 2 && !ready.some((address) => before.includes(address)) && ready;
  });
  clearInterval(watch);
  assert.equal([after.length, least], [2, 2]);
  await close();
});

test("a deleted pod is replaced, and deleting a Deployment deletes its pods", async () => {
  const { api, slice, free, close } = await cluster();
  api.objects.create(service);
  api.objects.create(deployment(1));
  const first = await until("one endpoint", () => slice()?.endpoints.length === 1 && slice().endpoints[0]);
  api.objects.delete({ apiVersion: "v1", kind: "Pod", name: first.targetRef.name });
  await until(
    "another one alone",
    () => slice().endpoints.length === 1 && slice().endpoints[0]!.targetRef.name !== first.targetRef.name,
  );
  api.objects.delete({ apiVersion: "apps/v1", kind: "Deployment", name: "web" });
  await until("no endpoint", () => slice().endpoints.length === 0);
  await until("all addresses back", () => free.length === 20);
  api.objects.delete({ apiVersion: "v1", kind: "Service", name: "web" });
  await until("no slice", () => slice() === undefined);
  await close();
});

const templateOf = (app, ports = []) => ({
  metadata: { labels: { app } },
  spec: { containers: [{ name: "main", image: "main", ports }] },
});
const objectOf = (apiVersion, kind, name, spec) => ({ apiVersion, kind, metadata: { name }, spec });
const workloadOf = (kind, app, ports, more) =>
  objectOf("apps/v1", kind, app, { selector: { matchLabels: { app } }, template: templateOf(app, ports), ...more });
const serviceOf = (app, targetPort, ...more) =>
  objectOf("v1", "Service", app, { selector: { app }, ports: [{ name: "http", port: 80, targetPort }, ...more] });

async function startProgram(host, port = 0) {
  const server = createServer((_, response) => response.setHeader("connection", "close").end('{"pod":"program"}'));
  await once(server.listen(port, host), "listening");
  return server.unref();
}

test("every kind of workload answers on its Service's target port, although it declares no port", async () => {
  const { api, ask, warnings, close } = await cluster();
  const job = (app) => ({
    template: { ...templateOf(app), spec: { ...templateOf(app).spec, restartPolicy: "Never" } },
  });
  const pod = (name, annotations) => ({
    ...objectOf("v1", "Pod", name, templateOf("").spec),
    metadata: { name, annotations, labels: { app: "pod" } },
  });
  api.objects.create(pod("hook", { "helm.sh/hook": "test" }));
  for (const workload of [
    ...["Deployment", "StatefulSet", "DaemonSet", "ReplicaSet"].map((kind) => workloadOf(kind, kind.toLowerCase())),
    objectOf("batch/v1", "Job", "job", job("job")),
    objectOf("batch/v1", "CronJob", "cron", { schedule: "* * * * *", jobTemplate: { spec: job("cron") } }),
    pod("pod", {}),
  ]) {
    const { name } = api.objects.create(workload).metadata;
    api.objects.create(serviceOf(name, 3000));
    assert.equal(await ask(name), [name]);
  }
  assert.equal(warnings, []);
  await close();
});

test("a pod that cannot bind its container port serves on another", async () => {
  const { api, ask, free, close } = await cluster();
  const other = await startProgram(free[1]);
  api.objects.create(
    workloadOf("Deployment", "web", [{ name: "http", containerPort: other.address().port }], { replicas: 3 }),
  );
  api.objects.create(service);
  assert.equal(await ask("web"), ["web", "web", "web"]);
  other.close();
  await close();
});

test("a workload that cannot start is named once, blocks no other, and starts when it is corrected", async () => {
  const { api, ask, warnings, close } = await cluster();
  api.objects.apply(workloadOf("Deployment", "big", [], { replicas: 500 }));
  api.objects.apply(workloadOf("Deployment", "typo"));
  api.objects.apply(serviceOf("typo", "htp"));
  await until("warnings", () => warnings.length === 2);
  for (const object of [deployment(1), service, serviceOf("big", 80)]) api.objects.apply(object);
  assert.equal(await ask("web"), ["web"]);
  api.objects.apply(workloadOf("Deployment", "big", [], { replicas: 1 }));
  assert.equal(await ask("big"), ["big"]);
  assert.match(
    warnings.join("\n"),
    /^Deployment default.big: cannot start .*500 replicas.*\nService default.typo: .*named htp.*$/,
  );
  await close();
});

test("--local serves one port of a Service from a program that starts later, and names flags without effect", async () => {
  const probe = await startProgram("127.0.0.1");
  const { port } = probe.address();
  probe.close();
  const { api, ask, free, warnings, close } = await cluster([
    { text: "a", service: "web", servicePort: "http", port },
    { text: "b", service: "web", servicePort: "81", port },
    { text: "c", service: "web", namespace: "other", port },
  ]);
  const [podAddress] = free;
  api.objects.create(workloadOf("Deployment", "web", [{ containerPort: port }]));
  api.objects.create(serviceOf("web", port, { name: "admin", port: 9000 }));
  assert.equal([await ask("web"), await ask("web"), await ask("web", "admin")], [["nobody"], ["nobody"], ["web"]]);
  assert.match(
    warnings.join("\n"),
    /^--local b: .*: http, admin\n--local c: .*default.web\n--local a: nothing listens .*$/,
  );
  // A stand-in on this port would keep the program from binding the wildcard address.
  (await startProgram(podAddress, port)).close();
  const loopbacks = new Set(
    Object.values(networkInterfaces())
      .flat()
      .map(({ address }) => address),
  );
  for (const host of ["127.0.0.1", "::1"].filter((each) => loopbacks.has(each))) {
    const program = await startProgram(host, port);
    assert.equal(await ask("web"), ["program"], host);
    program.close();
  }
  await close();
});

test("a Service selects one pod of a StatefulSet by its name", async () => {
  const { api, ask, close } = await cluster();
  const selector = { "statefulset.kubernetes.io/pod-name": "web-1" };
  api.objects.create({ ...service, spec: { ...service.spec, selector } });
  api.objects.create({ ...deployment(3), kind: "StatefulSet" });
  assert.is((await ask("web")).length, 1);
  await close();
});

test.run();
