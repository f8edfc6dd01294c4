// runner: tier full
// runner: needs kubernetes, helm, haproxy
import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { test } from "uvu";
import { parse } from "yaml";
import { renderChart } from "../../cluster/chart/render.ts";
import { missingRealPlane, startRealPlane } from "../../cluster/kube/real-plane.ts";
import { gateway, listener, route, rule } from "../../libraries/gateway/objects.ts";
import { ingress, service } from "../../libraries/harness/objects.ts";
import { missingPrograms, programPath } from "../../parts/index.ts";
import { needing } from "../../support/skip.ts";
import { Folder } from "./harness.ts";

const shop = ingress(
  "shop",
  { "shop.test/": "web" },
  { ingressClassName: "nginx" },
  { "nginx.ingress.kubernetes.io/auth-secret": "users" },
);
const manifest = JSON.stringify({ apiVersion: "v1", kind: "List", items: [shop, service("web")] });
const folder = new Folder().write({ "shop.json": manifest, "empty.yaml": "{}" });

const guarded = [
  gateway("edge", [listener("http", "HTTP", 80)], { gatewayClassName: "eg" }),
  route("shop", [rule("/", "web")]),
  {
    apiVersion: "gateway.envoyproxy.io/v1alpha1",
    kind: "SecurityPolicy",
    metadata: { name: "staff", namespace: "default" },
    spec: { targetRefs: [{ group: "gateway.networking.k8s.io", kind: "HTTPRoute", name: "shop" }], basicAuth: {} },
  },
];

function definitionOf({ apiVersion, kind }) {
  const [group, name] = apiVersion.split("/");
  const plural = `${kind.toLowerCase().replace(/cy$/, "cie")}s`;
  const schema = { openAPIV3Schema: { type: "object", "x-kubernetes-preserve-unknown-fields": true } };
  return {
    apiVersion: "apiextensions.k8s.io/v1",
    kind: "CustomResourceDefinition",
    metadata: { name: `${plural}.${group}`, annotations: { "api-approved.kubernetes.io": "unapproved" } },
    spec: {
      group,
      scope: "Namespaced",
      names: { kind, plural },
      versions: [{ name, served: true, storage: true, schema }],
    },
  };
}

async function check(args, expectedCode, pattern, input = "") {
  const line = ["migrate-check", ...args];
  const { code, out, err } = await (input === "" ? folder.call(line) : folder.haptic(line, input));
  assert.equal(code, expectedCode, out + err);
  assert.match(out + err, pattern);
  return out;
}

needing(test, missingPrograms("helm"))(
  "`haptic migrate-check` suggests valid Helm values, and reports routes that lose access control without them",
  async () => {
    const values = await check(["-f", "-", "-o", "values"], 0, /nginxIngress/, manifest);
    const { libraryRefs } = (await renderChart(parse(values))).get("HAProxyTemplateConfig").spec;
    assert.match(libraryRefs.at(-1).name, /nginx-ingress$/);
    await check(["-f", "shop.json", "--values", "-", "--fail-on", "unverified"], 1, /nginx\): unverified/, values);
    await check(["-f", "shop.json", "--values", "empty.yaml", "-o", "json"], 1, /"verdict": "blocked"/);
  },
);

test("`haptic migrate-check -o values` exits with 1 and prints a failure count if an Ingress meets the --fail-on condition", async () => {
  await check(
    ["-f", "shop.json", "-o", "values", "--fail-on", "unverified"],
    1,
    /nginxIngress.*1 of the objects fail/s,
  );
});

test("a note on a setting cites the values file and the line that has it", async () => {
  folder.write({
    "typo.yaml": "controller:\n  config:\n    templatingSettings:\n      extraContext:\n        trustedProxys: []\n",
  });
  await check(
    ["-f", "shop.json", "--values", "typo.yaml", "--values", "empty.yaml"],
    1,
    /typo\.yaml:5: .*trustedProxys/,
  );
});

test("haptic migrate-check exits with 2 for invalid YAML or input without a matching Ingress", async () => {
  await check(["-f", "-"], 2, /:\d+: /, "a: [");
  await check(["-f", "shop.json", "--class", "other"], 2, /no Ingress found.*The input has \["nginx"\]/s);
});

test("`haptic migrate-check` reads subdirectories with -R, and names them without it", async () => {
  folder.write({ "repo/renovate.json": "{}", "repo/apps/shop/all.json": manifest });
  await check(["-f", "repo"], 2, /no Ingress found.*Pass -R to read them: repo\/apps/s);
  await check(["-R", "-f", "repo"], 0, /Ingress default\/shop.*were skipped: repo\/renovate.json/s);
  await check(["-R"], 2, /-R needs -f/);
});

test("`haptic convert` reads subdirectories with -R, and names them without it", async () => {
  const plain = [ingress("blog", { "blog.test/": "web" }), service("web")];
  folder.write({
    "sites/renovate.json": "{}",
    "sites/blog/all.json": plain.map((each) => JSON.stringify(each)).join(""),
  });
  assert.match((await folder.call(["convert", "-f", "sites"])).err, /Pass -R to read them: sites\/blog/);
  const { code, out, err } = await folder.call(["convert", "-R", "-f", "sites"]);
  assert.equal(code, 0, err);
  assert.match(out, /kind: HTTPRoute/);
});

needing(test, missingRealPlane())(
  "`haptic migrate-check` says that a missing Secret blocks migration, and that an unreadable one is unverified",
  async () => {
    const plane = await startRealPlane("127.41.9.2");
    const kubectl = (args, input = "") =>
      execFileSync(programPath("kubectl"), ["--kubeconfig", plane.kubeconfig, ...args.split(" ")], {
        input,
        encoding: "utf8",
      });
    try {
      kubectl("create -f -", manifest);
      await check(["--kubeconfig", plane.kubeconfig], 1, /BLOCKED .*auth-secret/);
      kubectl("create secret generic users --from-literal=auth=user:{PLAIN}test");
      await check(["--kubeconfig", plane.kubeconfig], 0, /nginx\): different/);

      kubectl("create role reader --verb=list --resource=ingresses,services");
      kubectl("create rolebinding reader --role=reader --group=system:authenticated");
      const config = JSON.parse(kubectl("config view --minify --flatten -o json"));
      config.users[0].user = { token: plane.powerlessToken };
      folder.write({ reader: JSON.stringify(config) });
      await check(["--kubeconfig", "reader", "-n", "default"], 0, /nginx\): unverified.*Listing secrets is forbidden/s);

      kubectl("create -f -", JSON.stringify({ apiVersion: "v1", kind: "List", items: guarded.map(definitionOf) }));
      kubectl("wait --for=condition=Established crd --all");
      kubectl("create -f -", JSON.stringify({ apiVersion: "v1", kind: "List", items: guarded }));
      await check(["--kubeconfig", plane.kubeconfig, "--class", "eg"], 1, /EXPOSED +SecurityPolicy.basicAuth/);
      kubectl("create role routes --verb=list --resource=gateways,httproutes");
      kubectl("create rolebinding routes --role=routes --group=system:authenticated");
      await check(
        ["--kubeconfig", "reader", "-n", "default", "--class", "eg"],
        1,
        /EXPOSED +SecurityPolicy .*forbidden/s,
      );
    } finally {
      await plane.close();
    }
  },
);

test.after(() => folder.remove());
test.run();
