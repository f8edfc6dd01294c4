// runner: limit 300 s
import assert from "node:assert/strict";
import { test } from "uvu";
import { parse, stringify } from "yaml";
import { route, rule } from "../../libraries/gateway/objects.ts";
import { isFullTier } from "../../support/tier.ts";
import { Folder } from "./harness.ts";

const ingress = (name, path, ...annotations) => `apiVersion: networking.k8s.io/v1
kind: Ingress
metadata:
  name: ${name}
  annotations: {${annotations.map((each) => `haproxy-haptic.org/${each}`).join(", ")}}
spec:
  ingressClassName: haptic
  rules:
    - host: shop.example.com
      http:
        paths:
          - {path: ${path}, pathType: Prefix, backend: {service: {name: shop, port: {number: 80}}}}
`;
const secret = (key) =>
  `{apiVersion: v1, kind: Secret, metadata: {name: keys}, stringData: {keys: "${key}:acme", other: ${key}}}`;
const documents = (...texts) => texts.join("\n---\n");
const shop = ingress("shop", "/");
const admin = ingress("admin", "/admin", "allowlist-source-range: 10.0.0.0/8");
const withKey = (key) =>
  documents(
    secret(key),
    ingress(
      "shop",
      "/",
      "api-key-secret: keys",
      `request-set-header: X-Up Bearer-${key}`,
      `response-set-header: X-Down a-${key}`,
    ),
  );

const folder = new Folder().write({
  "old.yaml": documents(shop, admin),
  "open.yaml": documents(shop, ingress("admin", "/admin")),
  "reformatted.yaml": documents(JSON.stringify(parse(admin)), stringify(parse(shop), { sortMapEntries: true })),
  "header.yaml": documents(admin, ingress("shop", "/", 'response-set-header: "X-Note `` <b>@team</b> [a](b)"')),
  "key-1.yaml": withKey("first-private"),
  "key-2.yaml": withKey("second-private"),
  "other-class.yaml": documents(shop, admin.replace("Name: haptic", "Name: other")),
  "empty.yaml": "",
});
test.after(() => folder.remove());
const diff = (words) => folder.call(["diff", ...words.split(" ")]);
const diffAsChild = (words, input) => folder.haptic(["diff", ...words.split(" ")], input);

test("the report counts its assumptions in one line, and lists them on request", async () => {
  const counted = await diff("--requests old.yaml open.yaml");
  assert.match(counted.err, /^\d assumptions were made .* --verbose .*\n$/);
  const listed = await diff("--requests --verbose old.yaml open.yaml");
  assert.equal(listed.err.match(/^assuming /gm).length, Number.parseInt(counted.err));
  assert.equal(listed.out, counted.out);
  const { out } = await diff("--requests -o markdown old.yaml open.yaml");
  assert.match(out, /^## .*\n\n### To decide\n\n- .*\n\nCompared 2 routes.*\n\n### Lost protection/);
});

test("a removed allow list fails the check, in files without an IngressClass", async () => {
  const { code, out, err } = await diffAsChild("--requests --fail-on protection old.yaml open.yaml");
  assert.match(
    out,
    /^To decide\n(.+\n)+\nLost protection\n {2}shop\.example\.com\/admin: 403 becomes 200; the allow list is gone\n/,
    out + err,
  );
  assert.match(out, /1 lost protection, 0 unverified, 0 changed, 1 unchanged/);
  assert.equal(code, 1);
});

test("a plain diff assumes the class too", async () => {
  const { code, out, err } = await diff("--library default --haproxy-version 3.4 old.yaml open.yaml");
  assert.match(out, /changes at run time/);
  assert.match(err, /assuming .*IngressClass[^]*add --requests/);
  assert.equal(code, 1);
});

if (isFullTier) {
  test("reordered and reformatted files show nothing, also from standard input", async () => {
    const { code, out } = await diffAsChild("--requests reformatted.yaml -", documents(shop, admin));
    assert.match(out, /^Compared 2 routes .*: 0 lost protection, 0 unverified, 0 changed, 2 unchanged\.\n$/);
    assert.equal(code, 0);
  });

  test("a new header passes --fail-on protection, and stays text in Markdown", async () => {
    const { code, out } = await diff("--requests --fail-on protection -o markdown old.yaml header.yaml");
    assert.ok(out.includes("none becomes ``` `` <b>@team</b> [a](b) ```"), out);
    assert.doesNotMatch(out.replaceAll(/(`+).*?\1|<\/?(details|summary)>/g, ""), /[<@[]|shop/);
    assert.equal(code, 0);
  });

  test("a changed Secret is reported without its content", async () => {
    const { code, out, err } = await diff("--requests -o json key-1.yaml key-2.yaml");
    const [{ protection, requests }] = JSON.parse(out).changes;
    assert.deepEqual(
      [code, protection, requests.map(({ after }) => after).sort()],
      [1, "unverified", ["***", "a-***"]],
    );
    assert.doesNotMatch(out + err, /-private|acme|[\da-f]{32}/);
  });

  test("a route that moves to another class is unverified", async () => {
    const { code, out } = await diff("--requests --fail-on protection old.yaml other-class.yaml");
    assert.match(out, /Unverified protection\n {2}Ingress default\/admin \(other-class.yaml:\d+\): it is not served/);
    assert.equal(code, 1);
  });

  test("a route that moves between Gateways which the files lack is unverified", async () => {
    const attachedTo = (name) =>
      JSON.stringify(route("shop", [rule("/", "shop")], { hostnames: ["shop.example.com"], parentRefs: [{ name }] }));
    folder.write({ "internal.yaml": attachedTo("internal"), "public.yaml": attachedTo("public") });
    const { code, out } = await diff("--requests --fail-on protection internal.yaml public.yaml");
    assert.match(out, /^To decide\n(.+\n)+\nUnverified protection\n {2}shop\.example\.com: it gains a listener/);
    assert.equal(code, 1);
  });

  test("a selector's typo fails only with --fail-on broken, which combines with protection", async () => {
    const pod = "{apiVersion: v1, kind: Pod, metadata: {name: shop, labels: {app: shop}}, spec: {containers: []}}";
    const service = (app) =>
      `{apiVersion: v1, kind: Service, metadata: {name: shop}, spec: {selector: {app: ${app}}, ports: [{port: 80}]}}`;
    folder.write({
      "works.yaml": documents(shop, pod, service("shop")),
      "typo.yaml": documents(shop, pod, service("hsop")),
    });
    const both = await diff("--requests --fail-on protection,broken works.yaml typo.yaml");
    assert.match(
      both.out,
      /^To decide\n(.+\n)+\nBroken\n {2}shop\.example\.com\/: 200 becomes 503/,
      both.out + both.err,
    );
    const codeOf = async (words) => (await diff(`--requests --fail-on ${words}`)).code;
    assert.deepEqual(
      [
        both.code,
        await codeOf("protection works.yaml typo.yaml"),
        await codeOf("protection --fail-on broken old.yaml open.yaml"),
        await codeOf("borken old.yaml open.yaml"),
      ],
      [1, 0, 1, 2],
    );
  });

  test("a new application is a change, and two versions without routes are an error", async () => {
    const added = await diff("--requests empty.yaml old.yaml");
    assert.match(
      added.out,
      /^Changed\n {2}shop\.example\.com\/: 404 becomes 200; the route is new/,
      added.out + added.err,
    );
    const none = await diff("--requests empty.yaml empty.yaml");
    assert.match(none.err, /neither version has a route/);
    assert.deepEqual([added.code, none.code], [1, 2]);
  });

  test("a removed annotation of a library that is not loaded is unverified", async () => {
    folder.write({ "nginx.yaml": documents(shop, admin.replace("haproxy-haptic.org", "nginx.ingress.kubernetes.io")) });
    const { code, out } = await diff("--requests --fail-on protection nginx.yaml open.yaml");
    assert.match(
      out,
      /^To decide\n(.+\n)+\nUnverified protection\n(.+\n)+ {2}Ingress default\/admin .*--library[^]*nginx-ingress[^]* 1 unchanged/,
    );
    assert.equal(code, 1);
  });

  test("a new way to the pods behind an annotation that was not read is unverified", async () => {
    const guarded = admin.replace("haproxy-haptic.org", "nginx.ingress.kubernetes.io");
    folder.write({ "one.yaml": guarded, "two.yaml": documents(guarded, shop.replace("shop.example", "www.example")) });
    const { code, out } = await diff("--requests --fail-on protection one.yaml two.yaml");
    assert.match(out, /^To decide\n(.+\n)+\nUnverified protection\n {2}Ingress default\/admin .*--library/);
    assert.equal(code, 1);
  });

  test("a skipped subdirectory or chart is unverified if it differs", async () => {
    for (const [side, text] of Object.entries({ a: admin, b: ingress("admin", "/admin") })) {
      folder.write({
        [`${side}/shop.yaml`]: shop,
        [`${side}/sub/admin.yaml`]: text,
        [`${side}/sub/same.yaml`]: shop,
        [`${side}/sub/settings.yaml`]: `side: ${side}`,
        [`${side}/web/Chart.yaml`]: "name: web",
        [`${side}/web/values.yaml`]: `side: ${side}`,
        [`${side}/web/templates/all.yaml`]: "{{ .Values.side }}",
      });
    }
    const { code, out } = await diff("--requests --fail-on protection -o json a b");
    assert.deepEqual(
      JSON.parse(out).unverified.map(({ cause, subject }) => `${cause} ${subject}`),
      ["unread chart web", "unread sub/admin.yaml"],
    );
    assert.equal(code, 1);
  });

  test("the flags of one mode are refused in the other", async () => {
    assert.match((await diff("--fail-on protection old.yaml open.yaml")).err, /--fail-on requires --requests/);
    assert.match((await diff("--requests --state state.json")).err, /--requests cannot be combined with --state/);
  });
}

test.run();
