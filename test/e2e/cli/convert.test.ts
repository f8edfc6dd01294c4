// runner: tier ci
// runner: needs haproxy
// runner: limit 400 s
import assert from "node:assert/strict";
import { suite, test } from "uvu";
import { EMPTY_CONFIG } from "../../../src/engine/config/index.ts";
import { ingress } from "../../libraries/harness/objects.ts";
import { testHaproxy } from "../../support/parts.ts";
import { asList, CONVERTIBLE, native, nginx, references } from "./convert/site.ts";
import { Folder } from "./harness.ts";

/** A platform team's hooks, which protect routes in ways that no setting describes. */
const config = {
  ...EMPTY_CONFIG,
  spec: {
    templateSnippets: {
      "ingress-route-900-limit": {
        template: `{%- import "util-route-limits" for Limit, LimitStep -%}
          {%%- if ingress.metadata.name == "hook-limit" {
            route["policy"] = LimitStep(Limit{Name: "own", Namespace: "default", Requests: 9, Period: 1000, Status: 429})
          } -%%}`,
      },
      "backend-directives-900-rule": {
        template: `{% if ingress.metadata.name == "hook-rule" %}http-request deny if { path_end .secret }{% end %}`,
      },
      "backend-directives-901-different": {
        template: `{% if ingress.metadata.name == "pod" %}http-response del-header content-security-policy
          {% else if ingress.metadata.name == "empty" %}http-after-response set-header x-empty 1 if { nbsrv eq 0 }
          {% else if ingress.metadata.name == "upgrade" -%}
          http-request set-header x-upgrade 1 if { req.hdr(upgrade) -m found } # haptic:no-guard
          {% end %}`,
      },
      "ingress-route-901-deny": {
        template: `{%- import "util-route-backends" for RespondStep, Response -%}
          {%%- if ingress.metadata.name == "hook-deny" { route["policy"] = RespondStep(Response{Status: 403}) } -%%}`,
      },
    },
  },
};

const REFUSED = {
  snippet: [nginx({ "configuration-snippet": "if ($arg_a) { return 403; }" }), /only directives for literal headers/],
  mirror: [native({ "mirror-target": "http://api" }), /mirror-target: .* Use a RequestMirror filter/],
  broken: [native({ "allowlist-source-range": "office" }), /repair it first.*allowlist-source-range/],
  unresolved: [native({ "auth-secret": "absent" }), /add that to the input.*Secret default\/absent/],
  traefik: [{ "traefik.ingress.kubernetes.io/router.middlewares": "auth" }, /middlewares: .* is not enabled/],
};
const HOOKED = ["hook-limit", "hook-rule", "hook-deny"];

/** Each of these Ingresses has a rule that only one kind of request shows: its variant, and the field that differs. */
const DIFFERENT = {
  pod: ["pods send their own headers", "response header content-security-policy"],
  empty: ["no pod is ready", "response header x-empty"],
  upgrade: ["WebSocket", "upstream header x-upgrade"],
};

const folder = new Folder();
const CONVERT = ["convert", "--haproxy", testHaproxy("3.4")];
const convert = (...args) => folder.call([...CONVERT, ...args]);
const LIBRARIES = ["nginx-ingress", "haproxytech", "haproxy-ingress"].flatMap((name) => ["--library", name]);
let result;

const reportOn = (name) => result.ingresses.find((each) => each.name === name);
const find = (kind, name) => result.objects.find((each) => each.kind === kind && each.metadata.name === name);

test.before(async () => {
  const others = [
    ...Object.entries(REFUSED).map(([name, [annotations]]) =>
      ingress(name, { [`${name}.test/a`]: "web" }, {}, annotations),
    ),
    ...[...HOOKED, ...Object.keys(DIFFERENT)].map((name) => ingress(name, { [`${name}.test/`]: "web" })),
    ingress("neighbor", { "snippet.test/": "web" }),
  ];
  folder.write({ "all.json": asList([config, ...CONVERTIBLE, ...others, ...(await references())]) });
  const { code, out, err } = await convert("-f", "all.json", ...LIBRARIES, "--allow-differences", "-o", "json");
  assert.equal(code, 1, err);
  result = JSON.parse(out);
});

test("Ingresses with each vendor's annotations convert to HTTPRoutes that answer requests identically", () => {
  const problems = CONVERTIBLE.map(({ metadata }) => reportOn(metadata.name)).filter(
    ({ converted, differences }) => !converted || differences.length > 0,
  );
  assert.deepEqual(problems, []);
  assert.ok(result.requests > 10 * CONVERTIBLE.length, `only ${result.requests} requests`);
});

test("haptic convert turns Ingress annotations into policy fields and HTTPRoute filters where those exist", () => {
  assert.deepEqual(find("HAProxyRoutePolicy", "shop").spec.rateLimit, { requests: 5, period: "5s", statusCode: 503 });
  assert.deepEqual(find("HAProxyRoutePolicy", "shop-api").spec.sourceAddress, { allow: ["10.0.0.0/8"] });
  assert.equal(find("HAProxyRoutePolicy", "frozen").spec.authentication.basic.secretRef.name, "frozen-users");
  assert.equal(find("HTTPRoute", "mutable").metadata.annotations["haproxy-haptic.org/auth-secret"], "users");
  const { spec, metadata } = find("HTTPRoute", "filters");
  assert.deepEqual(
    [spec.hostnames, spec.rules[0].filters.map(({ type }) => type), metadata.annotations],
    [["filters.test", "alias.test"], ["CORS", "RequestHeaderModifier", "URLRewrite"], undefined],
  );
  assert.equal(find("HTTPRoute", "shop-redirect").spec.rules[0].filters[0].requestRedirect.scheme, "https");
  assert.deepEqual(
    find("HTTPRoute", "main")
      .spec.rules.at(-1)
      .backendRefs.map(({ weight }) => weight),
    [80, 20],
  );
});

test("`haptic convert` converts an Ingress's IP allow list even if a canary Ingress serves a different path of the same host", () => {
  assert.deepEqual(find("HAProxyRoutePolicy", "beside-canary").spec.sourceAddress, { allow: ["10.0.0.0/8"] });
});

test("`haptic convert` does not attach a wildcard host's HTTPRoute to the listener of an exact host that routes all its own paths", () => {
  assert.deepEqual(
    find("HTTPRoute", "wild").spec.parentRefs.map(({ sectionName }) => sectionName),
    ["http"],
  );
});

test("`haptic convert` emits no HTTPRoute for an unconvertible Ingress, and reports the reason", () => {
  for (const [name, [, reason]] of Object.entries(REFUSED)) {
    assert.match(reportOn(name).reasons.join(), reason);
    assert.equal(find("HTTPRoute", name), undefined);
  }
});

test("haptic convert skips an Ingress that shares its host with one that cannot be converted", () => {
  assert.match(reportOn("neighbor").reasons.join(), /shares the host snippet\.test with Ingress default\/snippet/);
  assert.equal(find("HTTPRoute", "neighbor"), undefined);
});

test("`haptic convert` refuses an Ingress that would lose access control, even with --allow-differences", () => {
  for (const name of HOOKED) {
    const { converted, differences } = reportOn(name);
    assert.deepEqual([name, converted, differences[0]?.isExposed], [name, false, true]);
    assert.equal(find("HTTPRoute", name), undefined);
  }
});

test("`haptic convert` finds differences that depend on the pod's headers, its readiness or an upgrade", () => {
  for (const [name, [variant, field]] of Object.entries(DIFFERENT)) {
    const { converted, differences } = reportOn(name);
    assert.deepEqual(
      [converted, differences.map((each) => [each.request, each.field])],
      [true, [[`GET http://${name}.test/ (${variant})`, field]]],
    );
  }
});

test("`haptic convert` warns that hosts with one certificate need their own SNI name", () => {
  assert.match(result.notes.join(), /shop\.test.* get 421/);
});

const ofRelease = suite("a release with defaults and a global snippet");

ofRelease.before(async (context) => {
  const labels = { team: "shop", "app.kubernetes.io/instance": "shop", "kustomize.toolkit.fluxcd.io/name": "apps" };
  const ingresses = ["a", "b", "nginx"].map((name) => {
    const { metadata, ...rest } = ingress(name, { [`${name}.test/`]: "web" }, { ingressClassName: name });
    return { ...rest, metadata: { ...metadata, labels } };
  });
  const extraContext = {
    routeDefaults: { "compress-enable": "true" },
    nginxIngress: { classes: ["nginx"], serverSnippet: "if ($arg_debug) { return 403; }" },
  };
  folder.write({
    "release.json": asList([{ ...EMPTY_CONFIG, spec: { templatingSettings: { extraContext } } }, ...ingresses]),
  });
  const flags = ["--library", "nginx-ingress", ...["a", "b", "nginx", "ngnix"].flatMap((name) => ["--class", name])];
  const { out } = await folder.haptic([...CONVERT, "-f", "release.json", ...flags, "-o", "json"]);
  Object.assign(context, JSON.parse(out));
});

ofRelease(
  "`haptic convert` turns settings that apply to all Ingresses into one shared HAProxyRoutePolicy, not one per HTTPRoute",
  ({ objects }) => {
    assert.deepEqual(
      objects.map(({ kind, metadata }) => `${kind} ${metadata.name}`),
      ["Gateway haptic", "HAProxyRoutePolicy haptic-defaults", "HTTPRoute a", "HTTPRoute b"],
    );
  },
);

ofRelease(
  "convert copies an Ingress's labels, except those by which a deployment tool would prune the route",
  ({ objects }) => {
    assert.deepEqual(objects.at(-1).metadata.labels, { team: "shop" });
  },
);

ofRelease("the report names a --class that selects nothing", ({ notes }) => {
  assert.deepEqual(notes.join().match(/--class \S+ selects nothing/g), ['--class "ngnix" selects nothing']);
});

ofRelease("if a global NGINX server snippet blocks a conversion, the reason names that setting", ({ ingresses }) => {
  assert.match(
    ingresses.at(-1).reasons.join(),
    /^controller\.config\.templatingSettings\.extraContext\.nginxIngress\.serverSnippet: .*template snippet/,
  );
});

test("haptic convert exits with 2 for mixed Ingress classes, no Ingress or an invalid Gateway name", async () => {
  const classes = ["public", "internal"].map((name) => ingress(name, { "a.test/": "web" }, { ingressClassName: name }));
  folder.write({ "classes.json": asList(classes) });
  for (const [args, message] of [
    [[], /classes \["internal","public"\].*--class/s],
    [["--class", "other"], /no Ingress found.*The input has \["internal","public"\]/s],
    [["--gateway", "A/b/c"], /not a valid name/],
  ]) {
    const { code, out, err } = await convert("-f", "classes.json", "--library", "default", ...args);
    assert.deepEqual([code, out], [2, ""]);
    assert.match(err, message);
  }
});

ofRelease.after(() => folder.remove());
test.run();
ofRelease.run();
