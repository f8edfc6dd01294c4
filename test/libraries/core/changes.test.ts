/** What a change costs and how it is applied. */
import { test } from "uvu";
import * as assert from "uvu/assert";
import { agentOpsForVersion } from "../../../src/agent/capabilities.ts";
import { diffPlans } from "../../../src/engine/plan/index.ts";
import { endpointSlice, ingress, issue, Libraries, reasons, secret, service } from "../harness/index.ts";

const first = await issue(["first"]);
const second = await issue(["second"]);
const site = (name, backend, secretName) =>
  ingress(name, { [`${name}.test/`]: backend }, { tls: [{ hosts: [`${name}.test`], secretName }] });
const pods = (name, ...numbers) =>
  endpointSlice(name, {
    endpoints: numbers.map((n) => ({ addresses: [`192.0.2.${n}`], targetRef: { name: `pod-${n}` } })),
  });
const ingressClass = (name, controller, isDefault) => ({
  apiVersion: "networking.k8s.io/v1",
  kind: "IngressClass",
  metadata: { name, annotations: { "ingressclass.kubernetes.io/is-default-class": String(isDefault) } },
  spec: { controller },
});

for (const version of ["3.0", "3.4"]) {
  test(`changes to Ingress hosts, certificates and endpoints need no reload on HAProxy ${version}`, async () => {
    const live = new Libraries({ version }).put(secret("default-certificate", first), service("web"), pods("web", 1));
    // Only 3.4 can add a backend at run time.
    if (version !== "3.4") live.put(ingress("existing", { "existing.test/": "web" }));
    const a = site("a", "web", "shared");
    const b = site("b", "web", "own");
    const c = site("c", "web", "shared");
    const steps = {
      "first host": () => live.put(a),
      "Secret after its Ingress": () => live.put(secret("shared", first)),
      "host with a new certificate": () => live.put(b, secret("own", first)),
      "second host of a certificate": () => live.put(c),
      renewal: () => live.put(secret("shared", second), secret("default-certificate", second)),
      "scale up": () => live.put(pods("web", 1, 2, 3)),
      "scale to zero": () => live.put(pods("web")),
      "new pods": () => live.put(pods("web", 4)),
      timeout: () =>
        live.put(service("web", undefined, { annotations: { "haproxy-haptic.org/timeout-server": "5s" } })),
      "oldest host of a certificate is deleted": () => live.remove(a),
      "other certificate": () => live.put({ ...c, spec: site("c", "web", "own").spec }),
      "all hosts are deleted": () => live.remove(b, c),
    };
    let before = await live.render();
    for (const [name, step] of Object.entries(steps)) {
      const after = await step().render();
      const diff = diffPlans(after.result.plan, before.result.plan, {
        haproxyVersion: version,
        agentOps: new Set(agentOpsForVersion(version)),
      });
      assert.is(diff.verdict, "runtime", `${name}: ${JSON.stringify(diff.reasons)}`);
      before = after;
    }
  });
}

test("the number of templates re-rendered for a change does not grow with the routes that share a Service", async () => {
  const live = new Libraries().put(service("web"), secret("shared", first));
  const executed = async (object) => (await live.put(object).render()).result.stats.executed;
  const costs = [];
  for (const size of [5, 50]) {
    await executed(Array.from({ length: size }, (_, index) => site(`site-${size}-${index}`, "web", "shared")));
    costs.push([
      await executed(pods("web", size)),
      await executed(pods("unused", size)),
      await executed(site(`new-${size}`, "web", "shared")),
    ]);
  }
  assert.equal(costs[1], costs[0]);
  assert.equal(costs[0].slice(0, 2), [1, 0]);
});

test("when the oldest of several Ingresses with the same path is deleted, the next oldest gets the path", async () => {
  const [oldest, ...rest] = ["z", "m", "a"].map((name) => ingress(name, { "shop.test/": "web" }));
  const live = new Libraries().put(service("web"), rest.toReversed(), oldest);
  assert.equal(reasons(await live.render(), "Ingress default/m"), ["RouteConflict"]);
  const after = await live.remove(oldest).render();
  assert.equal(reasons(after, "Ingress default/m"), []);
  assert.match(after.map("path-prefix.map").join(), "ingress/default/m/");
  assert.equal(after.files, (await new Libraries().put(rest, service("web")).render()).files);
});

test("the classlessIngresses setting (auto, serve or ignore) decides whether an Ingress without a class is served", async () => {
  const ours = (isDefault) => ingressClass("haptic", "haproxy-haptic.org/ingress", isDefault);
  const expected = { auto: [true, false, true], serve: [true, true, true], ignore: [false, false, false] };
  for (const [classlessIngresses, served] of Object.entries(expected)) {
    const live = new Libraries({ extraContext: { classlessIngresses } }).put(
      service("web"),
      ingress("theirs", { "annotated/": "web", "theirs/": "web" }, { ingressClassName: "other" }),
      ingress("annotated", { "annotated/": "web" }, {}, { "kubernetes.io/ingress.class": "haptic" }),
      ingress("classless", { "classless/": "web" }),
    );
    for (const [step, change] of [
      ours(false),
      ingressClass("other", "example.test/other", true),
      ours(true),
    ].entries()) {
      const rendered = await live.put(change).render();
      assert.equal(rendered.map("host.map"), ["annotated annotated", ...(served[step] ? ["classless classless"] : [])]);
      assert.equal(
        rendered.events.map((event) => event.split(" ")[0]),
        step === 0 ? ["IngressClassNotFound"] : [],
      );
    }
  }
});

test("an Ingress's status has the addresses of the publishService in the controller's namespace", async () => {
  const balancer = (id, type, ...entries) => ({
    ...service(id, { type, clusterIP: "10.0.0.1" }, { labels: { "app.kubernetes.io/component": "loadbalancer" } }),
    status: { loadBalancer: { ingress: entries } },
  });
  const live = new Libraries({ extraContext: { publishService: "edge" } }).put(
    ingress("site", { "site.test/": "absent" }),
    ["tenant/edge", "other"].map((id) => balancer(id, "LoadBalancer", { ip: "192.0.2.9" })),
  );
  const addresses = async (...args) =>
    (await live.put(balancer("edge", ...args)).render()).status("Ingress", "site")?.enforced.loadBalancer?.ingress;
  const entries = [{ ip: "2001:db8::1" }, { hostname: "lb.example.test" }];
  assert.is(await addresses("LoadBalancer"), undefined);
  assert.equal(await addresses("LoadBalancer", ...entries), entries);
  assert.equal(await addresses("NodePort"), [{ ip: "10.0.0.1" }]);
});

test("an invalid CIDR in the trustedProxies setting fails the render with an error that names the setting", async () => {
  const error = await new Libraries({ extraContext: { trustedProxies: ["10.0.0.0/33"] } }).render().catch(String);
  assert.match(error, /extraContext.trustedProxies .* Use a list of IP addresses/);
  assert.throws(() => new Libraries({ libraries: ["ingres"] }), /no bundled library "ingres"/);
});

test.run();
