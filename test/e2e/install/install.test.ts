/** The chart on a real node: install, traffic, upgrades, pod deletions under load, rollback and uninstall. */
// runner: limit 3600 s
import { test as base } from "uvu";
import * as assert from "uvu/assert";
import { provideNode } from "../../parts/real-node.ts";
import { timeoutFlag } from "../../parts/timeout-flag.ts";
import { needing } from "../../support/skip.ts";
import { scaled } from "../../support/time-factor.ts";
import { chart, HOST, NAMESPACE, Release, until } from "./release.ts";
import { defineForeignKinds, variants } from "./variants.ts";

const test = needing(base, (await provideNode())?.reason);

/** An arbitrary id in the root group, as OpenShift assigns it. */
const IDS = { runAsUser: 1_000_680_000, runAsGroup: 0, fsGroup: 1_000_680_000 };
const release = new Release();
const { kubectl, helm, podsOf, curl, withoutLoss } = release;
const upgrade = (values = {}, ...args) =>
  release.upgrade(
    { "controller.podSecurityContext": IDS, "haproxy.podSecurityContext": IDS, "haproxy.ports.http": 8000, ...values },
    chart,
    ...args,
  );
const createIngress = (timeout) =>
  node.kubectl(
    "create",
    "ingress",
    "new",
    "--dry-run=server",
    "--class=haptic",
    "--rule=new.example.com/=web:80",
    `--annotation=haproxy-haptic.org/timeout-connect=${timeout}`,
  );
let node;

test.before(async () => {
  await release.start();
  ({ node } = release);
});
test.after(() => release.stop());

test("the chart installs under restricted Pod Security, and an Ingress is served and gets an address", async () => {
  await node.helm("lint", "--strict", chart, "--set=image.repository=x");
  await upgrade();
  await until("the Ingress is served", async () => (await curl()).includes("hello"));
  const address = await release.get("service/haptic", "{.status.loadBalancer.ingress[0].ip}");
  assert.is(
    await node.exec(["curl", "-sk", `-m${scaled(10)}`, "--connect-to", `::${address}:443`, `https://${HOST}/`]),
    "hello\n",
  );
  await node.kubectl(
    "wait",
    "ingress/web",
    `--for=jsonpath={.status.loadBalancer.ingress[0].ip}=${address}`,
    timeoutFlag(30),
  );
  assert.equal(
    (await release.warnings()).filter((line) => /forbidden/i.test(line)),
    [],
  );
});

test("The webhook admits a valid Ingress and denies an invalid one", async () => {
  await createIngress("1s");
  assert.match(await createIngress("soon").catch(String), "denied the request");
});

test("controller and HAProxy pods export their mTLS certificate's expiry time as a Prometheus metric", async () => {
  for (const [component, port] of [
    ["controller", 9090],
    ["loadbalancer", 5557],
  ]) {
    const address = await release.get(`pod/${(await podsOf(component))[0]}`, "{.status.podIP}");
    const metrics = await node.exec(["curl", "-s", `http://${address}:${port}/metrics`]);
    const expiry = /^haptic_transport_certificate_expiry_timestamp_seconds (\d+)/m.exec(metrics)[1];
    assert.is(Math.round((expiry - Date.now() / 1_000) / 86_400), 3650);
  }
});

test("the controller's custom resources show status columns in `kubectl get` and support `kubectl wait`", async () => {
  await kubectl("wait", "haproxytemplateconfig/haptic", "--for=condition=Validated", timeoutFlag(60));
  await until("the configuration is published", async () => (await kubectl("get", "hpcfg", "-o", "name")) !== "");
  const shown = async (kind: string): Promise<string> => kubectl("get", kind);
  assert.match(await shown("haproxytemplateconfigs"), /NAME +STATUS +AGE\nhaptic +Valid /);
  assert.match(await shown("haproxycfgs"), /NAME +READY .*\nhaptic-haproxycfg +/);
  const files = "haproxymapfiles,haproxygeneralfiles,haproxycrtlistfiles";
  await kubectl("wait", files, "--all", "--for=condition=Ready", timeoutFlag(60));
  assert.match(await shown("haproxymapfiles"), /path-prefix\.map +maps\/path-prefix\.map +\d+ +True /);
  assert.match(await shown("haproxygeneralfiles"), /404\.http +general\/404\.http +\d+ +True /);
  assert.match(await shown("haproxycrtlistfiles"), /certificates\.list +general\/certificates\.list +\d+ +True /);
  assert.match(await kubectl("get", "haproxymapfiles", "-o", "wide"), /2 of 2 HAProxy pods run it +sha256:/);
  await kubectl("wait", "haproxycfg/haptic-haproxycfg", "--for=condition=Synced", timeoutFlag(60));
});

test("No container runs as root, writes its root file system or holds a capability", async () => {
  const pods = JSON.parse(await kubectl("get", "pods", "--output=json"));
  assert.is(pods.items.length, 4);
  for (const { spec } of pods.items) {
    assert.is(spec.securityContext.runAsNonRoot, true);
    for (const { securityContext } of [...(spec.initContainers ?? []), ...spec.containers]) {
      assert.is(securityContext.readOnlyRootFilesystem, true);
      assert.is(securityContext.allowPrivilegeEscalation, false);
      assert.equal(securityContext.capabilities.drop, ["ALL"]);
    }
  }
});

test("`haptic agent state` in an HAProxy pod prints the HAProxy version and the configuration files", async () => {
  const [pod] = await podsOf("loadbalancer");
  const ask = (verb: string): Promise<string> => kubectl("exec", pod, "-c", "agent", "--", "haptic", "agent", verb);
  assert.equal(JSON.parse(await ask("health")), { ok: true, ready: true });
  const state = JSON.parse(await ask("state")) as { haproxy: { version: string }; files: object };
  assert.match(state.haproxy.version, /^3\.4/);
  assert.ok(Object.keys(state.files).includes("haproxy.cfg"));
});

test("the test cluster accepts stub CRDs for the cert-manager and Prometheus kinds that the chart uses", async () => {
  await defineForeignKinds(node);
});

for (const { name, sets } of variants) {
  test(`the API server accepts the chart's objects with ${name}`, async () => {
    const args = sets.flatMap((set) => ["--set", set]);
    const manifest = await node.helm(
      "template",
      "other",
      chart,
      "--namespace",
      NAMESPACE,
      "--set=image.repository=x",
      ...args,
    );
    const flags = ["--server-side", "--force-conflicts", "--dry-run=server", "--validate=strict"];
    await node.exec(["kubectl", "apply", ...flags, "-n", NAMESPACE, "-f", "-"], manifest);
  });
}

test("no request fails while helm upgrade adds a template snippet and helm rollback removes it", async () => {
  const crd = "crd/haproxymapfiles.haproxy-haptic.org";
  await kubectl(
    "patch",
    crd,
    "--type=json",
    "-p",
    '[{"op":"remove","path":"/spec/versions/0/additionalPrinterColumns"}]',
  );
  const snippets = { "frontend-filters-900-mine": { template: "http-response set-header x-mine upgraded\n" } };
  await withoutLoss(async () => {
    await upgrade({ "controller.config.templateSnippets": snippets });
    await until("the header is set", async () => (await curl()).includes("x-mine"));
    await helm("rollback");
    await until("the header is gone", async () => !(await curl()).includes("x-mine"));
  });
  assert.match(await release.get(crd, "{..additionalPrinterColumns}"), "Checksum");
});

test("an HAProxy pod deleted under load fails no request and terminates before its grace period ends", async () => {
  await withoutLoss(async () => {
    const [victim] = await podsOf("loadbalancer");
    await kubectl("delete", "pod", victim, "--wait=true", "--timeout=45s");
    await kubectl("rollout", "status", "deployment/haptic-haproxy", timeoutFlag(120));
  });
});

test("when the leading controller pod is killed under load, a new leader takes over and no request fails", async () => {
  const holder = async (): Promise<string> =>
    (await kubectl("get", "lease", "haptic", "--output=jsonpath={.spec.holderIdentity}")).trim();
  await withoutLoss(async () => {
    const leader = await holder();
    await kubectl("delete", "pod", leader, "--force", "--grace-period=0");
    await until("another one leads", async () => ![leader, ""].includes(await holder()));
    await node.kubectl("scale", "deployment/web", "--replicas=3");
    await until(
      "its changes reach HAProxy",
      async () =>
        (
          await node.kubectl(
            "-n",
            NAMESPACE,
            "exec",
            (await podsOf("loadbalancer"))[0],
            "-c",
            "haproxy",
            "--",
            "sh",
            "-c",
            "cat /etc/haproxy/current/haproxy.cfg",
          )
        )
          .split("\n")
          .filter((line) => /^\s*server \S+ 10\.244\./.test(line)).length === 3,
    );
  });
});

test("an HAProxy or controller pod that is deleted during its startup terminates within 60 seconds", async () => {
  for (const component of ["loadbalancer", "controller"]) {
    const [old] = await podsOf(component);
    await kubectl("delete", "pod", old, "--wait=false");
    const fresh = async (): Promise<string | undefined> => {
      const list = await kubectl("get", "pods", `--selector=app.kubernetes.io/component=${component}`, "--output=json");
      const { items } = JSON.parse(list) as { items: { metadata: { name: string }; status: { phase?: string } }[] };
      return items.find(({ status, metadata }) => status.phase !== "Running" && metadata.name !== old)?.metadata.name;
    };
    await until("its successor starts", async () => (await fresh()) !== undefined);
    const victim = await fresh();
    if (victim !== undefined) await kubectl("delete", "pod", victim, "--wait=true", "--timeout=60s");
  }
  await kubectl("rollout", "status", "deployment/haptic-haproxy", timeoutFlag(120));
  await kubectl("rollout", "status", "deployment/haptic-controller", timeoutFlag(120));
});

test("helm upgrade, rollback and uninstall succeed while the controller and its admission webhook are down", async () => {
  const settings = ["--reuse-values", "--no-hooks", "--set=controller.replicas=0"];
  // With --wait, Helm 4 would wait for a controller to report on the configuration.
  const helmNoWait = (verb, ...args) => node.helm(verb, "haptic", ...args, `--namespace=${NAMESPACE}`);
  await helmNoWait("upgrade", chart, ...settings);
  await until("the webhook is down", async () =>
    (await createIngress("1s").catch(String)).includes("failed calling webhook"),
  );
  assert.match(await curl(), "hello");
  await node.kubectl("delete", "ingress", "web");
  await helmNoWait("upgrade", chart, ...settings, "--set=haproxy.maxconn=1000");
  await helmNoWait("rollback");
  await helm("uninstall");
  // This fails unless the default certificate, which is outside the manifest, has been kept.
  await kubectl("delete", "secret", "haptic-default-certificate");
  await until("the pods are gone", async () => (await kubectl("get", "pods", "-o", "name")) === "");
  // The garbage collector deletes dependents only after their owner, so wait for it.
  const kinds =
    "all,leases,secrets,configmaps,serviceaccounts,roles,rolebindings,pdb,htplcfg,htpllib,hpcfg,hpmap,hpgf,hpcl";
  const rest = async (): Promise<string> =>
    (await kubectl("get", kinds, "-o", "name"))
      .split("\n")
      .filter((name) => !["", "configmap/kube-root-ca.crt", "serviceaccount/default"].includes(name))
      .join(" ");
  await until("everything in the namespace is gone", async () => (await rest()) === "", 60).catch(async () => {
    assert.unreachable(`left behind: ${await rest()}`);
  });
  const cluster = await node.kubectl(
    "get",
    "clusterroles,clusterrolebindings,ingressclasses,validatingwebhookconfigurations",
    "-o",
    "name",
  );
  assert.not.match(cluster, /haptic/);
  assert.match(await node.kubectl("get", "crds", "-o", "name"), /haproxytemplateconfigs/);
});

test.run();
