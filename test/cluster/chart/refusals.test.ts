/** The chart rejects invalid values, and names them, before anything is sent to a cluster. */
// runner: tier ci
import { test as base } from "uvu";
import * as assert from "uvu/assert";
import { missingPrograms } from "../../parts/index.ts";
import { needing } from "../../support/skip.ts";
import { renderChart, renderSlimChart } from "./render.ts";

const test = needing(base, missingPrograms("helm"));

const refusal = (sets, render = renderSlimChart) =>
  render({}, ...sets.map((set) => `--set=${set}`)).then(
    () => "",
    (error) => error.stderr,
  );

const cases: readonly { readonly sets: readonly string[]; readonly says: readonly string[] }[] = [
  { sets: ["haproxy.ports.http=5555"], says: ["haproxy.agent.port", "haproxy.ports.http", "5555"] },
  { sets: ["haproxy.agent.metricsPort=8404"], says: ["haproxy.agent.metricsPort", "haproxy.ports.status", "8404"] },
  { sets: ["haproxy.agent.oldWorkersMemory=lots"], says: ["oldWorkersMemory", "'lots'"] },
  { sets: ["haproxy.autoscaling.enabled=true", "haproxy.kind=DaemonSet"], says: ["haproxy.autoscaling", "DaemonSet"] },
  {
    sets: ["haproxy.autoscaling.enabled=true", "haproxy.autoscaling.minReplicas=11"],
    says: ["minReplicas is 11", "10"],
  },
  {
    sets: ["haproxy.autoscaling.enabled=true", "haproxy.autoscaling.targetCPUUtilization=null"],
    says: ["targetCPUUtilization is null", "metrics empty"],
  },
  { sets: ["controller.healthPort=9090"], says: ["controller.healthPort", "controller.metricsPort", "9090"] },
  {
    sets: ["haproxy.service.http.enabled=false", "haproxy.service.https.enabled=false"],
    says: ["haproxy.service", "both disabled"],
  },
  { sets: ["haproxy.service.https.targetPort=http"], says: ["would loop", "`offload`", "trustedProxies"] },
  { sets: ["haproxy.service.https.targetPort=offload", "haproxy.ports.http=8480"], says: ["haproxy.ports.offload"] },
  {
    sets: [
      "haproxy.ports.offload=8480",
      ...["ssl", "ingress", "gateway", "hapticAnnotations"].map(
        (name) => `controller.templateLibraries.${name}.enabled=false`,
      ),
    ],
    says: ["needs the bundled library ssl"],
  },
  { sets: ["haproxy.service.internal.enabled=true"], says: ["would get a public load balancer"] },
  {
    sets: [
      "haproxy.service.internal.enabled=true",
      String.raw`haproxy.service.internal.annotations.external-dns\.alpha\.kubernetes\.io/hostname=a.example`,
      "haproxy.service.internal.annotations.aws-load-balancer-ssl-cert=arn",
    ],
    says: ["would get a public load balancer"],
  },
  {
    sets: ["haproxy.service.https.targetPort=ofload"],
    says: ["templates/values/check.yaml", "haproxy.service.https.targetPort is ofload", "https, offload"],
  },
  {
    sets: ["haproxy.service.spec.loadBalancerSourceRange={10.0.0.0/8}"],
    says: ["spec.loadBalancerSourceRange is not", "loadBalancerSourceRanges"],
  },
  { sets: ["haproxy.service.spec.annotations.a=b"], says: ["Move it to haproxy.service.annotations"] },
  { sets: ["haproxy.service.spec.selector.a=b"], says: ["haproxy.service.spec.selector is set by the chart"] },
  { sets: ["haproxy.podSpec.hostNetwork=true", "haproxy.hostPorts.http=80"], says: ["set haproxy.ports.http=80"] },
  { sets: ["haproxy.lifecycle.preStop.sleep.seconds=5"], says: ["preStop", "exec"] },
  { sets: ["haproxy.agent.reloadInterval=1m500ms"], says: ["haproxy.agent.reloadInterval is 1m500ms", "60s"] },
  {
    sets: ["haproxy.drain.maxWait=2m1s"],
    says: ["haproxy.drain.maxWait is 2m1s", "haproxy.gracePeriodSeconds 120"],
  },
  { sets: ["image.tag=1.0 beta"], says: ["/image/tag", "'1.0 beta'"] },
  { sets: ["ingressClass.controller=haptic"], says: ["/ingressClass/controller", "'haptic'"] },
  { sets: ["haproxy.podDisruptionBudget.maxUnavailable=null"], says: ["haproxy.podDisruptionBudget", "both null"] },
  { sets: ["controller.httpFetch.allow={https://lists.example/}"], says: ["/controller/httpFetch/allow/0"] },
  { sets: ["haproxy.replica=3"], says: ["replica"] },
  { sets: ["image.repository=localhost/haptic:dev"], says: ["move it to image.tag"] },
  { sets: ["image.variant=awslc"], says: ["variant", "aws-lc"] },
  { sets: ["image.repository="], says: ["image.repository is empty"] },
  { sets: ["controller.templateLibraries.ingres.enabled=true"], says: ["ingres is not", "kubernetesBackends"] },
  { sets: ["controller.templateLibraries.ssl.enabled=false"], says: ["ssl is disabled", "requires it"] },
  {
    sets: ["controller.templateLibraries.kubernetesBackends.podReadinessGate.enabled=true"],
    says: ["not supported", "minReadySeconds"],
  },
  { sets: ["config.spec.dataplane.port=1"], says: ["config.spec is no longer", "controller.config", "upgrade.md"] },
  { sets: ["controller.config.watchedResources.pods.store=full"], says: ["watchedResources.pods needs"] },
  { sets: ["sizeLimits.object=1000"], says: ["HAProxyTemplateLibrary haptic-base", "sizeLimits.object (1000)"] },
  { sets: ["sizeLimits.release=1000"], says: ["sizeLimits.release (1000)"] },
];

for (const { sets, says } of cases) {
  test(`the chart rejects ${sets.join(" and ")} with an error that names the Helm values`, async () => {
    const said = await refusal(sets, sets[0].startsWith("sizeLimits") ? renderChart : renderSlimChart);
    for (const word of says) assert.ok(said.includes(word), `${word} in: ${said}`);
  });
}

test("the chart accepts the maximum values of haproxy.agent.reloadInterval (60 s) and haproxy.drain.maxWait (120 s)", async () => {
  assert.is(await refusal(["haproxy.agent.reloadInterval=0.5m30s", "haproxy.drain.maxWait=1m60000ms"]), "");
});

test("the webhook moves to the next free port if the metrics and health ports take 9443 and 9444", async () => {
  const values = { controller: { metricsPort: 9443, healthPort: 9444 }, networkPolicy: { enabled: true } };
  const { pod, get } = await renderSlimChart(values);
  const [{ args, ports }] = pod("controller").containers;
  const byName = Object.fromEntries(ports.map(({ name, containerPort }) => [name, containerPort]));
  assert.equal([byName.metrics, byName.webhook], [9443, 9445]);
  assert.ok(args.includes("--metrics-port=9443") && args.includes("--webhook-port=9445"));
  assert.match(JSON.stringify(get("NetworkPolicy", "haptic-controller").spec.ingress), '{"port":9445}');
});

test("the chart accepts a Service with its HTTP port disabled while HTTPS stays enabled", async () => {
  assert.is(await refusal(["haproxy.service.http.enabled=false"]), "");
});

test("the chart accepts wildcards, hosts, ports and CIDR ranges in controller.httpFetch.allow", async () => {
  assert.is(
    await refusal(["controller.httpFetch.allow={*,*.a.example,a.example:443,10.0.0.0/8:80,::1,fd00::/8,[::1]:8000}"]),
    "",
  );
});

test.run();
