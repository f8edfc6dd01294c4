/** Tests which objects the publisher writes, and when, against a fake API server. */
import { test } from "uvu";
import * as assert from "uvu/assert";
import { findPod } from "../../../../machines/controller/plans/queries.ts";
import { EMPTY_PLAN_STATE } from "../../../../machines/controller/plans/state.ts";
import { KubeError } from "../../../../src/common/errors.ts";
import {
  assemblePlan,
  ChunkedTree,
  cutBlocks,
  emptyTrees,
  fileDigest,
  planFile,
} from "../../../../src/engine/plan/index.ts";
import type { FileKind, PlanFile, RenderPlan } from "../../../../src/engine/plan/index.ts";
import { Publisher, readPublished } from "../../../../src/adapters/publish/index.ts";
import type { HAProxyCfg, HAProxyMapFile } from "../../../../src/engine/config/index.ts";
import type { KubeObject } from "../../../../src/engine/stores/types.ts";
import { FakeApi, NAMESPACE } from "../../../simulation/world.ts";
import { DeployedStateSource } from "../../../../src/controller/plans/deployed-state.ts";
import { validationOf } from "../../../../src/controller/report/status/publication.ts";
import { startPlanStore } from "../../controller/validate/plan-store.ts";

const KINDS = ["haproxymapfiles", "haproxygeneralfiles", "haproxycrtlistfiles", "secrets"];
const planOf = (files: readonly PlanFile[]): RenderPlan =>
  assemblePlan({
    ...emptyTrees(),
    files: ChunkedTree.from(
      files.map((file) => [file.path, file] as const),
      fileDigest,
    ),
  });
const file = (path: string, kind: FileKind, content: string): PlanFile => planFile(path, kind, cutBlocks(content));
const plan = (cfg: string, more: readonly PlanFile[] = [file("maps/host.map", "map", "a b\n")]): RenderPlan =>
  planOf([file("haproxy.cfg", "config", cfg), ...more]);
const KEY = "-----BEGIN PRIVATE KEY----- planted";
const WHOLE = [
  file("maps/host.map", "map", "a b\n"),
  file("general/503.http", "general", "HTTP/1.0 503\r\n"),
  file("general/all.list", "crtlist", "ssl/a.pem a.example\n"),
  file("ssl/a.pem", "cert", `${KEY}\n`),
  file("ssl/ca.pem", "ca", "-----BEGIN CERTIFICATE-----\n"),
];

interface Scene {
  readonly api: FakeApi;
  desk: Publisher;
  /** The plan store of the term in which `desk` publishes. */
  store: ReturnType<typeof startPlanStore>;
  readonly plans: Map<string, RenderPlan>;
  threshold: number;
  /** Simulates that HAProxy accepts this plan and a pod runs it. */
  accept(plan: RenderPlan): void;
  pass(): Promise<number>;
  /** Replaces the publisher with a new one, as after a change of leader. */
  takeOver(): Promise<void>;
  now(): number;
  wait(ms: number): void;
  cfg(): HAProxyCfg;
  names(): string[];
  writes(): Record<string, number>;
}

const signal = new AbortController().signal;
async function scene(): Promise<Scene> {
  const api = new FakeApi();
  const plans = new Map<string, RenderPlan>();
  let runs = "";
  let time = 1_767_322_800_000;
  const open = (): Publisher => {
    const store = (made.store = startPlanStore());
    const desk = new Publisher({
      kube: api,
      namespace: NAMESPACE,
      configName: "main",
      configUid: () => "config-uid",
      threshold: () => made.threshold,
      plan: (planId) => plans.get(planId),
      validation: () => validationOf(store.state()),
      podPlans: () => ({ applied: runs, running: runs, error: findPod(store.state(), "u1@c1")?.error }),
      wallClock: () => (time += 1_000),
      now: () => time,
      pause: () => Promise.resolve(),
    });
    const pod = { id: "u1@c1", namespace: NAMESPACE, name: "one", address: "10.0.0.1:5555", version: "3.4.7" };
    desk.note({ type: "TERM.BEGAN" });
    desk.note({ type: "PODS.LISTED", candidates: [pod] });
    desk.note({ type: "PODS.CHANGED", pods: [pod] });
    store.send("PODS.CHANGED", { pods: [pod] });
    return desk;
  };
  const made: Scene = {
    api,
    desk: undefined as unknown as Publisher,
    store: startPlanStore(),
    plans,
    threshold: 1_048_576,
    accept: (accepted) => {
      const planId = accepted.id;
      plans.set(planId, accepted);
      runs = planId;
      made.desk.note({ type: "POD.APPLIED", pod: "u1@c1", planId, mode: "noop" });
      made.store.send("POD.APPLIED", { pod: "u1@c1", planId });
      made.store.accept(planId);
    },
    pass: async () => (made.desk.differs() ? (await made.desk.publish(signal)).writes : 0),
    takeOver: async () => {
      made.desk = open();
      await made.desk.read(signal);
    },
    now: () => time,
    wait: (ms) => void (time += ms),
    cfg: () => api.at("haproxycfgs", "main-haproxycfg") as HAProxyCfg,
    names: () => KINDS.flatMap((kind) => api.all(kind).map(({ metadata }) => `${kind}/${metadata.name}`)).sort(),
    writes: () => ({ ...api.counters.writes }),
  };
  await made.takeOver();
  return made;
}
const condition = (cfg: HAProxyCfg, type: string): string | undefined => {
  const found = cfg.status?.conditions?.find((each) => each.type === type);
  return found === undefined ? undefined : `${found.status} ${found.reason}`;
};
const failing = async (work: Promise<unknown>): Promise<unknown> => {
  try {
    await work;
  } catch (error) {
    return error;
  }
  throw new Error("it did not fail");
};

test("nothing is written to the Kubernetes API until HAProxy has accepted a rendered configuration", async () => {
  const { desk, store, api, plans } = await scene();
  const refused = plan("bad");
  plans.set(refused.id, refused);
  store.render(refused.id);
  assert.is(desk.differs(), false);
  store.check(refused.id, false);
  assert.is(desk.differs(), false);
  assert.equal(api.counters.writes, {});
});

test("rendered maps, crt-lists, error pages and certificates are stored as Kubernetes objects owned by the HAProxyCfg", async () => {
  const it = await scene();
  const { api } = it;
  it.accept(plan("global\n", WHOLE));
  await it.pass();
  const { metadata, spec, status } = it.cfg();
  assert.is(spec.content, "global\n");
  assert.match(spec.checksum, /^sha256:[0-9a-f]{64}$/);
  assert.equal(metadata["ownerReferences"], [
    {
      apiVersion: "haproxy-haptic.org/v1alpha1",
      kind: "HAProxyTemplateConfig",
      name: "main",
      uid: "config-uid",
      controller: true,
    },
  ]);
  assert.is(metadata.annotations?.["haproxy-haptic.org/auxiliary-set-id"], status?.auxiliaryFiles?.setID);
  const { setID: _, ...lists } = status?.auxiliaryFiles ?? {};
  assert.equal(
    Object.entries(lists)
      .flatMap(([, list]) => (list as readonly { kind: string; name: string }[]) ?? [])
      .map(({ kind, name }) => `${kind.toLowerCase()}s/${name}`)
      .sort(),
    it.names(),
  );
  assert.equal(
    it.names().map((name) => name.replace(/-[0-9a-f]{20}$/, "")),
    [
      "haproxycrtlistfiles/haproxy-crtlist-all",
      "haproxygeneralfiles/haproxy-file-503",
      "haproxymapfiles/haproxy-map-host-map",
      "secrets/haproxy-ca-ca",
      "secrets/haproxy-cert-a",
    ],
  );
  for (const kind of KINDS) {
    for (const object of api.all(kind)) {
      assert.is((object.metadata["ownerReferences"] as { uid: string }[])[0]?.uid, metadata.uid);
      const isSecret = JSON.stringify(object).includes(Buffer.from(`${KEY}\n`).toString("base64"));
      if (isSecret) assert.is(object.kind, "Secret");
      assert.not.match(JSON.stringify(object), "planted");
    }
  }
  assert.not.match(JSON.stringify(it.cfg()), "planted");
  const secret = api.all("secrets").find((each) => each.metadata.name.startsWith("haproxy-cert"));
  assert.is(secret?.["immutable"], true);
  assert.is(condition(it.cfg(), "Ready"), "True OnEveryPod");
});

test("files already stored in Kubernetes are not written again, even after a leader change", async () => {
  const it = await scene();
  it.accept(plan("global\n", WHOLE));
  await it.pass();
  const before = it.writes();
  it.accept(plan("global\n", WHOLE));
  assert.is(it.desk.differs(), false);
  await it.takeOver();
  it.accept(plan("global\n", WHOLE));
  assert.is(it.desk.differs(), false, "the next leader finds its plan there");
  assert.equal(it.writes(), before);
});

test("a new configuration with identical file contents causes no Kubernetes API write", async () => {
  const it = await scene();
  it.accept(plan("global\n", [planFile("general/a", "general", cutBlocks("a"), { reloadOnChange: true })]));
  await it.pass();
  const before = it.writes();
  const twin = plan("global\n", [planFile("general/a", "general", cutBlocks("a"), { reloadOnChange: false })]);
  it.accept(twin);
  await it.pass();
  // Ignore the HAProxyCfg status, which changes because it lists each pod's plan ID.
  assert.equal({ ...it.writes(), "haproxycfgs/status": 0 }, { ...before, "haproxycfgs/status": 0 });
});

test("an unchanged map file keeps its Kubernetes object, and a changed one gets a new object", async () => {
  const it = await scene();
  it.accept(plan("global\n", [file("maps/host.map", "map", "a b\n"), file("maps/path.map", "map", "c d\n")]));
  await it.pass();
  const before = it.names();
  it.accept(plan("global\n", [file("maps/host.map", "map", "a b\n"), file("maps/path.map", "map", "e f\n")]));
  await it.pass();
  const after = it.names();
  assert.is(after.length, 2);
  assert.is(after.filter((name) => before.includes(name)).length, 1);
  it.accept(plan("global\n", []));
  await it.pass();
  assert.equal(it.names(), [], "what belongs to no file is gone");
});

test("when a map changes, the new HAProxyMapFile is created before the HAProxyCfg is updated, and the old one is deleted last", async () => {
  const it = await scene();
  it.accept(plan("one\n", [file("maps/host.map", "map", "a b\n")]));
  await it.pass();
  const order: string[] = [];
  it.api.refuses = (verb, resource) => {
    order.push(`${verb} ${resource}`);
    return undefined;
  };
  it.accept(plan("two\n", [file("maps/host.map", "map", "c d\n")]));
  await it.pass();
  assert.equal(order, [
    "create haproxymapfiles",
    "apply haproxycfgs",
    "apply haproxymapfiles/status",
    "apply haproxycfgs/status",
    "delete haproxymapfiles",
  ]);
});

test("a new leader finishes an interrupted HAProxyCfg update and deletes the Kubernetes objects that store obsolete files", async () => {
  const it = await scene();
  it.accept(plan("one\n", WHOLE));
  await it.pass();
  it.api.refuses = (verb, resource) => (verb === "apply" && resource === "haproxycfgs/status" ? 500 : undefined);
  const next = plan("two\n", [file("maps/host.map", "map", "c d\n")]);
  it.accept(next);
  await failing(it.pass());
  assert.is(it.names().length, WHOLE.length + 1, "the former files are still there");
  it.api.refuses = () => undefined;
  await it.takeOver();
  it.accept(next);
  assert.is(it.desk.differs(), true);
  await it.pass();
  assert.is(it.names().length, 1);
  assert.is(it.desk.differs(), false);
});

test("the controller restores a manually edited HAProxyCfg and a manually edited or deleted HAProxyMapFile", async () => {
  const it = await scene();
  it.accept(plan("one\n"));
  await it.pass();
  const name = it.api.all("haproxymapfiles")[0]?.metadata.name ?? "";
  it.api.remove("haproxymapfiles", name);
  await it.desk.read(signal);
  assert.is(it.desk.differs(), true);
  await it.pass();
  assert.is(it.names().length, 1);
  const object = it.api.at("haproxymapfiles", name) as KubeObject;
  it.api.put("haproxymapfiles", { ...object, spec: { ...(object["spec"] as object), entries: "forged" } });
  await it.desk.read(signal);
  await it.pass();
  assert.is((it.api.at("haproxymapfiles", name) as unknown as HAProxyMapFile).spec.entries, "a b\n");
  const cfg = it.cfg();
  it.api.put("haproxycfgs", { ...cfg, spec: { ...cfg.spec, content: "forged" } });
  await it.desk.read(signal);
  await it.pass();
  assert.is(it.cfg().spec.content, "one\n");
  assert.is(it.desk.differs(), false);
});

test("a large haproxy.cfg is stored compressed in the HAProxyCfg, with the checksum of the plain text", async () => {
  const it = await scene();
  const content = "  server a 10.0.0.1:80\n".repeat(2_000);
  it.accept(plan(content));
  await it.pass();
  const { checksum, compressed } = it.cfg().spec;
  assert.is(compressed, false);
  const other = await scene();
  other.threshold = 1_000;
  other.accept(plan(content));
  await other.pass();
  assert.is(other.cfg().spec.compressed, true);
  assert.is(other.cfg().spec.checksum, checksum);
});

test("after HAProxy rejects two configurations in a row, the HAProxyCfg holds the last valid one and has ConfigPinned=True", async () => {
  const it = await scene();
  it.accept(plan("good\n"));
  await it.pass();
  for (const planId of ["bad", "worse"]) {
    it.store.render(planId);
    it.store.check(planId, false);
  }
  await it.pass();
  assert.is(condition(it.cfg(), "ConfigValidated"), "False HAProxyRefused");
  assert.is(condition(it.cfg(), "ConfigPinned"), "True RefusedRepeatedly");
  assert.is(it.cfg().spec.content, "good\n");
  await it.takeOver();
  assert.is(it.desk.differs(), false, "who takes over clears nothing that it has not heard of");
  it.accept(plan("better\n"));
  await it.pass();
  assert.is(condition(it.cfg(), "ConfigValidated"), "True HAProxyAccepted");
  assert.is(condition(it.cfg(), "ConfigPinned"), "False NotPinned");
});

test("an oversized file sets Synced=False (TooLarge), and the HAProxyCfg keeps its previous content", async () => {
  const it = await scene();
  it.accept(plan("one\n"));
  await it.pass();
  const before = it.names();
  const large = { ...file("maps/huge.map", "map", "a b\n"), size: 70_000_000 };
  it.accept(plan("two\n", [large]));
  assert.is(it.desk.state, "waiting");
  const report = await it.desk.publish(signal);
  assert.is(report.problem?.reason, "TooLarge");
  assert.is(it.desk.state, "TooLarge");
  assert.match(report.problem?.message ?? "", /maps\/huge\.map/);
  assert.is(condition(it.cfg(), "Synced"), "False TooLarge");
  assert.is(condition(it.cfg(), "Ready"), "False NotOnEveryPod", "what the pods run is not what is published");
  assert.is(it.cfg().spec.content, "one\n");
  assert.equal(it.names(), before);
  assert.is(it.desk.differs(), false, "it is not tried again and again");
  it.accept(plan("three\n"));
  assert.is((await it.desk.publish(signal)).problem, null);
  assert.is(it.desk.state, "published");
  assert.is(condition(it.cfg(), "Synced"), "True Published");
});

for (const [status, reason, what] of [
  [403, "Forbidden", "create haproxymapfiles"],
  [422, "Invalid", "apply haproxycfgs"],
  [413, "TooLarge", "apply haproxycfgs"],
  [404, "NotServed", "create haproxymapfiles"],
  [409, "Conflict", "apply haproxycfgs"],
  [503, "Unavailable", "create secrets"],
] as const) {
  test(`HTTP ${status} on ${what} sets the HAProxyCfg's Synced=False (${reason}) until a retry succeeds`, async () => {
    const it = await scene();
    it.accept(plan("one\n", []));
    await it.pass();
    it.api.refuses = (verb, resource) => (`${verb} ${resource}` === what ? status : undefined);
    it.accept(plan("two\n", WHOLE));
    const error = await failing(it.pass());
    assert.instance(error, KubeError);
    assert.is(condition(it.cfg(), "Synced"), `False ${reason}`);
    assert.is(it.cfg().spec.content, "one\n");
    it.api.refuses = () => undefined;
    await it.desk.read(signal);
    await it.pass();
    assert.is(condition(it.cfg(), "Synced"), "True Published");
    assert.is(it.cfg().spec.content, "two\n");
    assert.is(it.names().length, WHOLE.length);
  });
}

test("a former leader does not overwrite the HAProxyCfg that the new leader wrote", async () => {
  const it = await scene();
  it.accept(plan("one\n"));
  await it.pass();
  const { desk: former, store } = it;
  await it.takeOver();
  it.accept(plan("two\n", []));
  await it.pass();
  const old = plan("old\n", []);
  it.plans.set(old.id, old);
  store.accept(old.id);
  const error = await failing(former.publish(signal));
  assert.is((error as KubeError).status, 409);
  assert.is(it.cfg().spec.content, "two\n");
});

test("cancelling an HAProxyCfg update stops the remaining rendered files from being stored in Kubernetes", async () => {
  const it = await scene();
  it.accept(plan("one\n", WHOLE));
  const abort = new AbortController();
  it.api.refuses = (verb) => {
    if (verb === "create") abort.abort(new Error("the term ended"));
    return undefined;
  };
  assert.match(String(await failing(it.desk.publish(abort.signal))), "the term ended");
  assert.is(it.cfg().status, undefined);
  assert.ok(it.names().length < WHOLE.length);
});

test("rendering the same invalid configuration again does not block HAProxyCfg status updates", async () => {
  const it = await scene();
  it.accept(plan("one\n"));
  await it.pass();
  it.store.render("bad");
  it.store.check("bad", false);
  await it.pass();
  it.store.render("bad");
  it.store.send("POD.FAILED", { pod: "u1@c1", planId: "bad", message: "connection refused" });
  assert.is(it.desk.differs(), true);
});

test("a controller that loses leadership stops reporting its unfinished HAProxyCfg update as pending", async () => {
  const it = await scene();
  it.accept(plan("one\n"));
  await it.pass();
  it.accept(plan("two\n"));
  assert.ok(it.desk.waiting !== "" && it.desk.objects === 2);
  it.desk.note({ type: "TERM.ENDED" });
  it.store.state = () => EMPTY_PLAN_STATE;
  assert.equal([it.desk.waiting, it.desk.lagMs, it.desk.objects, it.desk.state], ["", 0, 0, "nothing"]);
});

function versionOnPod(checksum: string | undefined, published: string | undefined): string {
  if (checksum === published) return "this";
  return checksum === undefined ? "unknown" : "another";
}

const fileStatuses = (it: Scene): string[] =>
  ["haproxymapfiles", "haproxygeneralfiles", "haproxycrtlistfiles"]
    .flatMap((kind) => it.api.all(kind) as HAProxyMapFile[])
    .map(({ spec, status }) => {
      const pods = (status?.deployedToPods ?? []).map(({ podName, checksum, consecutiveErrors }) => {
        const had = versionOnPod(checksum, spec.checksum);
        return `${podName} ${had} ${consecutiveErrors}`;
      });
      return [spec.path, ...pods, status?.conditions?.[0]?.reason].join(" ");
    })
    .sort();
const fileWrites = (it: Scene): number =>
  Object.entries(it.writes()).reduce((sum, [what, count]) => sum + (what.endsWith("files/status") ? count : 0), 0);

test("when one map changes, only its HAProxyMapFile gets a status write, not the resources that store unchanged files", async () => {
  const it = await scene();
  it.accept(plan("one\n", WHOLE));
  await it.pass();
  const told = [
    "general/503.http one this 0 OnEveryPod",
    "general/all.list one this 0 OnEveryPod",
    "maps/host.map one this 0 OnEveryPod",
  ];
  assert.equal(fileStatuses(it), told);
  assert.is(fileWrites(it), 3);
  assert.not.match(JSON.stringify(it.api.all("secrets")), "deployedToPods");
  it.accept(plan("two\n", [file("maps/host.map", "map", "c d\n"), ...WHOLE.slice(1)]));
  await it.pass();
  assert.equal(fileStatuses(it), told);
  assert.is(fileWrites(it), 4, "that of the new map alone");
  await it.takeOver();
  assert.is(it.desk.differs(), false);
});

function replacePod(it: Scene, name: string): void {
  const pod = { id: `${name}@c1`, namespace: NAMESPACE, name, address: "10.0.0.1:5555", version: "3.4.7" };
  it.desk.note({ type: "PODS.LISTED", candidates: [pod] });
  it.desk.note({ type: "PODS.CHANGED", pods: [pod] });
}

test("a new pod costs one write, of the HAProxyCfg; the files' statuses follow a minute after the rollout", async () => {
  const it = await scene();
  it.accept(plan("one\n", WHOLE));
  await it.pass();
  for (const name of ["two", "three", "four"]) {
    replacePod(it, name);
    it.wait(30_000);
    assert.equal([await it.pass(), it.cfg().status?.deployedToPods?.[0]?.podName], [1, name]);
  }
  assert.is(fileStatuses(it)[2], "maps/host.map one this 0 OnEveryPod");
  assert.is(it.desk.differs(), false);
  it.wait(it.desk.deferralMs);
  assert.is(await it.pass(), 3);
  assert.is(fileStatuses(it)[2], "maps/host.map four this 0 OnEveryPod");
  assert.equal([it.desk.differs(), it.desk.deferralMs], [false, undefined]);
});

test("in a long rollout, the files' statuses are written every five minutes, and a new file's at once", async () => {
  const it = await scene();
  it.accept(plan("one\n", WHOLE));
  await it.pass();
  const start = it.now();
  for (let number = 0; it.now() - start < 800_000; number++) {
    replacePod(it, `pod-${number}`);
    it.wait(10_000);
    await it.pass();
  }
  assert.is(fileWrites(it), 3 + 2 * 3);
  it.accept(plan("two\n", [file("maps/host.map", "map", "c d\n"), ...WHOLE.slice(1)]));
  await it.pass();
  assert.is(fileWrites(it), 3 + 2 * 3 + 1);
});

test("an HAProxyMapFile's status shows the error of an HAProxy pod that failed to receive the map, until the pod recovers", async () => {
  const it = await scene();
  const first = plan("one\n", WHOLE);
  it.accept(first);
  await it.pass();
  const second = plan("two\n", [file("maps/host.map", "map", "c d\n"), ...WHOLE.slice(1)]);
  it.plans.set(second.id, second);
  it.store.render(second.id);
  it.store.send("POD.FAILED", { pod: "u1@c1", planId: second.id, message: "connection refused" });
  it.store.check(second.id);
  await it.pass();
  assert.equal(fileStatuses(it), [
    "general/503.http one this 0 OnEveryPod",
    "general/all.list one this 0 OnEveryPod",
    "maps/host.map one another 1 NotOnEveryPod",
  ]);
  const [map] = it.api.all("haproxymapfiles") as HAProxyMapFile[];
  assert.is(map?.status?.deployedToPods?.[0]?.lastError, "connection refused");
  assert.is(it.desk.differs(), false);
  it.accept(second);
  await it.pass();
  assert.is(fileStatuses(it)[2], "maps/host.map one this 0 OnEveryPod");
  assert.not.match(JSON.stringify(it.api.all("haproxymapfiles")), "connection refused");
});

test("the controller restores an HAProxyMapFile's manually cleared status without fetching the resources of unchanged files", async () => {
  const it = await scene();
  it.accept(plan("one\n", WHOLE));
  await it.pass();
  const [map] = it.api.all("haproxymapfiles") as HAProxyMapFile[];
  it.api.put("haproxymapfiles", { ...map!, status: {} }, "status");
  const read: string[] = [];
  const get = it.api.get.bind(it.api);
  it.api.get = (target, name) => {
    read.push(target.resource);
    return get(target, name);
  };
  await it.desk.read(signal);
  assert.equal(read, ["haproxycfgs", "haproxymapfiles"]);
  assert.is(it.desk.differs(), true);
  assert.is(await it.pass(), 1);
  assert.is(fileStatuses(it)[2], "maps/host.map one this 0 OnEveryPod");
});

test("a 403 on writing an HAProxyMapFile's status sets Synced=False on the HAProxyCfg, whose content is updated anyway", async () => {
  const it = await scene();
  it.accept(plan("one\n"));
  await it.pass();
  it.api.refuses = (_, resource) => (resource === "haproxymapfiles/status" ? 403 : undefined);
  it.accept(plan("two\n", [file("maps/host.map", "map", "c d\n")]));
  assert.is(((await failing(it.pass())) as KubeError).status, 403);
  assert.is(condition(it.cfg(), "Synced"), "False Forbidden");
  assert.is(it.cfg().spec.content, "two\n");
  assert.is(it.names().length, 1, "what nobody needs is gone");
  it.api.refuses = () => undefined;
  await it.desk.read(signal);
  await it.pass();
  assert.is(condition(it.cfg(), "Synced"), "True Published");
  assert.equal(fileStatuses(it), ["maps/host.map one this 0 OnEveryPod"]);
});

test("per-pod status is not written to the HAProxyCfg while a new configuration is being validated", async () => {
  const it = await scene();
  it.accept(plan("one\n"));
  await it.pass();
  const next = plan("two\n");
  it.plans.set(next.id, next);
  it.store.render(next.id);
  it.desk.note({ type: "POD.APPLIED", pod: "u1@c1", planId: next.id, mode: "runtime" });
  assert.is(it.desk.differs(), false);
  it.store.send("CHECK.ERRORED", { planId: next.id, message: "no HAProxy" });
  assert.is(it.desk.differs(), true, "the verdict does not come");
});

test("10,000 certificates are grouped into shared Secrets, and renewing one replaces only one Secret", async () => {
  const it = await scene();
  const certificates = Array.from({ length: 10_000 }, (_, i) => file(`ssl/${i}.pem`, "cert", `${KEY} ${i}\n`));
  it.accept(plan("global\n", certificates));
  await it.pass();
  const before = it.names();
  assert.is(before.length, 64);
  const renewed = plan("global\n", certificates.with(7, file("ssl/7.pem", "cert", "renewed\n")));
  it.accept(renewed);
  await it.pass();
  assert.is(it.names().filter((name) => !before.includes(name)).length, 1);
  assert.is((await readPublished(it.api, NAMESPACE, "main", signal)).id, renewed.id);
  await it.takeOver();
  it.accept(renewed);
  assert.is(await it.pass(), 0);
});

test("Secrets that hold several large certificates each stay below the Kubernetes size limit", async () => {
  const it = await scene();
  it.accept(
    plan(
      "global\n",
      Array.from({ length: 200 }, (_, i) => file(`ssl/${i}.pem`, "cert", "x".repeat(11_000))),
    ),
  );
  await it.pass();
  const sizes = it.api.all("secrets").map(({ data }) => Object.values(data).join("").length * 0.75);
  assert.ok(sizes.length < 10 && Math.max(...sizes) < 2 ** 20 && sizes.reduce((a, b) => a + b) > 2_200_000);
});

test("a configuration stored in Kubernetes reads back unchanged, and an edited file fails its checksum", async () => {
  const it = await scene();
  const read = () => readPublished(it.api, NAMESPACE, "main", signal);
  assert.is(await read(), undefined);
  it.threshold = 100;
  const published = plan("global\n".repeat(100), [...WHOLE, file("ssl/long.pem", "cert", KEY.repeat(100))]);
  it.accept(published);
  await it.pass();
  assert.is((await read()).id, published.id);
  it.api.all("haproxymapfiles")[0].spec.entries = "edited\n";
  assert.match(String(await failing(read())), "maps/host.map does not match its checksum");
});

test("a private key in any rendered file is stored only in Secrets, never in a custom resource", async () => {
  const s = await scene();
  s.accept(
    plan(`global\n# ${KEY}\n`, [file("general/a.key", "general", `${KEY}\n`), file("maps/k.map", "map", `k ${KEY}\n`)]),
  );
  await s.pass();
  assert.equal(
    s.names().map((name) => name.split("/")[0]),
    ["secrets", "secrets", "secrets"],
  );
  assert.not.match(JSON.stringify(s.cfg()), "planted");
  assert.match(s.cfg().spec.content, "published as a Secret");
});

test("the template variable currentFiles holds the files of the latest render that HAProxy did not reject", async () => {
  const s = await scene();
  const withKey = (key) => plan("global\n", [file("general/key", "general", key)]);
  const store = startPlanStore();
  const term = { epoch: 0 };
  const ports = { kube: s.api, namespace: NAMESPACE, configName: "main" };
  const source = new DeployedStateSource(ports, s.plans, store.state, term);
  const key = async () => (await source.get(signal))?.currentFiles.key;
  assert.is(await key(), undefined);

  s.accept(withKey("previous leader\n"));
  await s.pass();
  term.epoch += 1;
  assert.is(await key(), "previous leader\n");

  const next = withKey("rotated\n");
  s.plans.set(next.id, next);
  const readInSameTick = key();
  store.render(next.id);
  assert.is(await readInSameTick, "rotated\n");
  store.check(next.id, false);
  assert.is(await key(), "previous leader\n");

  const valid = withKey("valid\n");
  s.plans.set(valid.id, valid);
  store.accept(valid.id);
  store.render(next.id);
  assert.is(await key(), "valid\n");
});

test.run();
