/** Settings that AWS-LC would ignore. Without such a build, HAProxy runs the same rules on OpenSSL. */
import { test } from "uvu";
import * as assert from "uvu/assert";
import { isAwsLc } from "../../support/tls-library.ts";
import { allDialects } from "../annotations/fixtures.ts";
import { ingress, issue, Libraries, reasons, secret, trafficSuite } from "../harness/index.ts";
import { serve } from "../harness/proxy.ts";
import { serving, startApps } from "../lifecycle/services.ts";

const BUILDS = { "AWS-LC": ["OPENSSL", "OPENSSL_AWSLC"], OpenSSL: ["OPENSSL"] };
const own = (name: string, value: string) => ({ [`haproxy-haptic.org/${name}`]: value });
const ciphers = own("ssl-ciphers", "ECDHE+AES256");
const suites = own("ssl-ciphersuites", "TLS_AES_256_GCM_SHA384");
const site = (name: string, annotations = {}, host = `${name}.test`) =>
  ingress(name, { [`${host}/`]: "web" }, { tls: [{ hosts: [host], secretName: "default-certificate" }] }, annotations);

const RESTRICTED = {
  ciphers,
  suites,
  both: { ...ciphers, ...suites },
  nginx: { "nginx.ingress.kubernetes.io/ssl-ciphers": "ECDHE+AES256" },
  community: { "haproxy-ingress.github.io/ssl-cipher-suites": "TLS_AES_256_GCM_SHA384" },
};
const MISREAD_LISTS = ["ECDHE:!CBC", "ALL:-ECDHE+CBC", "HIGH:!TLSv1.0", "HIGH+ECDHE", "ECDHE:RSA", "HIGH:@SECLEVEL=3"];
const USABLE_LISTS = ["HIGH:!aNULL:!MD5", "ECDHE:RSA:!3DES", "RSA+AESGCM", "ECDHE+AESGCM:DHE-RSA-AES128-GCM-SHA256"];
const backends = (name: string, lists: string[]) =>
  lists.map((list, n) =>
    site(`${name}-${n}`, { ...own("backend-protocol", "https"), ...own("backend-ciphers", list) }),
  );

const objects = [
  serving("web", await startApps("app", 1)),
  secret("default-certificate", await issue(["*.test", "*.wild.test"])),
  ...Object.entries(RESTRICTED).map(([name, annotations]) => site(name, annotations)),
  site("plain"),
  site("curves"),
  site("wild", ciphers, "*.wild.test"),
  site("below", {}, "below.wild.test"),
];

const snippets = {
  "ingress-tls-900-curves": '{%%- if tls.host == "curves.test" { tls["options"] = "curves X25519:P-256" } -%%}',
};

const serveAsAwsLc = ({ files, cfg, version }) => {
  const text = isAwsLc ? cfg : cfg.replaceAll("feature(OPENSSL_AWSLC)", "feature(OPENSSL)");
  return serve({ version, files: new Map(files).set("haproxy.cfg", text) });
};

for (const [build, features] of Object.entries(BUILDS)) {
  const define = (test) => {
    test(`a host's ciphers close only the TLS versions that they restrict (${build} controller)`, async ({ proxy }) => {
      const expected = {
        ciphers: [503, 200],
        suites: [200, 503],
        both: [503, 503],
        nginx: [503, 200],
        community: [200, 503],
        curves: [503, 503],
        plain: [200, 200],
        "any.wild": [503, 200],
        "below.wild": [200, 200],
      };
      for (const [name, statuses] of Object.entries(expected)) {
        for (const http2 of [false, true]) {
          const get = async (maxVersion) =>
            (await proxy.request({ host: `${name}.test`, tls: { maxVersion }, http2 })).status;
          assert.equal([await get("TLSv1.2"), await get("TLSv1.3")], statuses, name);
        }
      }
      assert.match(await proxy.logLine("both.test"), "ciphers_unsupported");
    });

    test(`a host's ciphers get an Event only with AWS-LC (${build} controller)`, ({ rendered }) => {
      for (const name of [...Object.keys(RESTRICTED), "wild", "curves"]) {
        assert.equal(reasons(rendered, `Ingress default/${name}`), build === "AWS-LC" ? ["CiphersUnsupported"] : []);
      }
      for (const name of ["plain", "below"]) assert.equal(reasons(rendered, `Ingress default/${name}`), []);
    });
  };
  const libraries = (version) => allDialects({ version, features, snippets }).put(...objects);
  trafficSuite(`an AWS-LC pod with an ${build} controller`, libraries, define, {}, serveAsAwsLc);
}

test("with AWS-LC, admission denies a host's ciphers and the backend lists that it would misread", async () => {
  const misread = backends("misread", MISREAD_LISTS);
  const usable = backends("usable", USABLE_LISTS);
  const libraries = allDialects({ features: BUILDS["AWS-LC"] }).put(...objects, ...misread, ...usable);
  const { events } = await libraries.render();
  const admit = (name) =>
    libraries.render({ alias: "ingresses", id: `default/${name}` }).then(() => "admitted", String);
  for (const name of Object.keys(RESTRICTED)) assert.match(await admit(name), /AWS-LC.*extraContext.tlsCiphers/);
  for (const { metadata } of misread) {
    assert.match(await admit(metadata.name), /backend-ciphers: .*AWS-LC/);
    assert.match(events.join("\n"), new RegExp(`${metadata.name}: .*AWS-LC.* Its routes return 503`));
  }
  for (const { metadata } of usable) assert.is(await admit(metadata.name), "admitted");
});

test("a global cipher list with an exclusion that AWS-LC ignores fails the render only with AWS-LC", async () => {
  const render = (features) =>
    new Libraries({ extraContext: { tlsCiphers: "ECDHE, !CBC" }, features }).render().then(() => "rendered", String);
  assert.match(await render(BUILDS["AWS-LC"]), /extraContext.tlsCiphers .* without "!CBC"/);
  assert.is(await render(BUILDS.OpenSSL), "rendered");
});

test.run();
