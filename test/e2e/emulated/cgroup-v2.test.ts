/** The chart on a real node with cgroup v2, in an emulated machine. The control plane and the backend run outside. */
// runner: needs node, helm, guest-kernel
// runner: limit 2400 s
import { test as base } from "uvu";
import * as assert from "uvu/assert";
import { emulateNode, missingEmulatedNode } from "../../parts/emulated-node/index.ts";
import { provideNode } from "../../parts/real-node.ts";
import { needing } from "../../support/skip.ts";
import { Release, until } from "../install/release.ts";

const test = needing(base, (await provideNode())?.reason ?? missingEmulatedNode());

const MIB = 2 ** 20;
const onNode = (name) => ({ "kubernetes.io/hostname": name });
const PATIENT_PROBE = { periodSeconds: 5, timeoutSeconds: 60, failureThreshold: 200 };
const patientProbes = (key) =>
  Object.fromEntries(["startup", "liveness", "readiness"].map((kind) => [`${key}.${kind}Probe`, PATIENT_PROBE]));

/** Programs take about 19 times as long in the emulator, so this leaves out all that a plain Ingress does not need. */
const VALUES = {
  "controller.nodeSelector": onNode("node2"),
  "controller.replicas": 1,
  "controller.resources.limits.memory": "1280Mi",
  "controller.webhook.enabled": false,
  "controller.templateLibraries": {
    base: { tests: false },
    kubernetesBackends: { tests: false },
    ssl: { tests: false },
    ingress: { tests: false },
    gateway: { enabled: false },
    hapticAnnotations: { enabled: false },
  },
  "haproxy.nodeSelector": onNode("node2"),
  "haproxy.replicas": 1,
  "preRolloutValidation.enabled": false,
  "crds.upgradeJob.enabled": false,
  ...patientProbes("controller"),
  ...patientProbes("haproxy.agent"),
};

const release = new Release();
let machine;

const execIn = (deployment, container, script) =>
  release.kubectl("exec", `deployment/${deployment}`, `--container=${container}`, "--", "sh", "-c", script);

test.after(() => release.stop());

// uvu hides errors that hooks throw, so the first test does the setup.
test("the node starts on cgroup v2, and its HAProxy pod serves an Ingress", async () => {
  await release.start([], { nodes: 2 });
  const placement = { spec: { template: { spec: { nodeSelector: onNode("node1") } } } };
  await release.node.kubectl("patch", "deployment/web", `--patch=${JSON.stringify(placement)}`);
  machine = await emulateNode(release.node, "node2");
  await release.upgrade(VALUES);
  await until("the Ingress is served", async () => (await release.curl()).includes("hello"), 300);
  assert.is(await execIn("haptic-haproxy", "haproxy", "stat -fc %T /sys/fs/cgroup"), "cgroup2fs\n");
});

test("the controller's heap is its memory limit less 512 MiB", async () => {
  assert.is(Number(await execIn("haptic-controller", "controller", "cat /sys/fs/cgroup/memory.max")), 1280 * MIB);
  assert.match(await machine.run("pgrep -af 'main[.]mjs run'"), " --max-old-space-size=768 ");
});

test("stopping the node removes its cgroups", async () => {
  const listCgroups = () => machine.run("find /sys/fs/cgroup -maxdepth 1 -name 'box-*'");
  assert.match(await listCgroups(), /-node2$/);
  await machine.powerOff();
  assert.is(await listCgroups(), "");
});

test.run();
