// runner: tier full
// runner: needs helm kubectl
/** Charts and resources from a server, which is a chart repository and an OCI registry. */
import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { hash } from "node:crypto";
import { once } from "node:events";
import { readFileSync } from "node:fs";
import { createServer } from "node:http";
import { test as base } from "uvu";
import { missingPrograms } from "../../parts/programs.ts";
import { needing } from "../../support/skip.ts";
import { chart, application, ingress, object, OFFICE, release, Repository } from "./harness.ts";

const test = needing(base, missingPrograms("helm", "kubectl"));
const MANIFEST = "application/vnd.oci.image.manifest.v1+json";
const digestOf = (content) => `sha256:${hash("sha256", content)}`;

async function serve() {
  using folder = new Repository(chart("shop"));
  execFileSync("sh", ["-c", "helm package shop && helm repo index ."], { cwd: folder.path });
  const archive = readFileSync(`${folder.path}/shop-1.0.0.tgz`);
  const config = JSON.stringify({ apiVersion: "v2", name: "shop", version: "1.0.0" });
  const describe = (type, content) => ({
    mediaType: `application/vnd.cncf.helm.${type}`,
    digest: digestOf(content),
    size: content.length,
  });
  const manifest = JSON.stringify({
    schemaVersion: 2,
    config: describe("config.v1+json", config),
    layers: [describe("chart.content.v1.tar+gzip", archive)],
  });
  const files = new Map([
    ["index.yaml", readFileSync(`${folder.path}/index.yaml`)],
    ["shop-1.0.0.tgz", archive],
    ["shop.yaml", JSON.stringify(ingress("shop"))],
    ["1.0.0", manifest],
    ...[archive, config, manifest].map((content) => [digestOf(content), content]),
  ]);
  const downloads = [];
  const server = createServer(({ url }, response) => {
    const content = files.get(url.split("/").at(-1));
    if (content === undefined) return response.writeHead(404).end();
    if (content === archive || url.endsWith("shop.yaml")) downloads.push(url);
    const type = content === manifest ? MANIFEST : "application/octet-stream";
    response
      .writeHead(200, {
        "content-type": type,
        "content-length": content.length,
        "docker-content-digest": digestOf(content),
      })
      .end(content);
  });
  await once(server.listen(0, "127.0.0.1"), "listening");
  return { url: `http://127.0.0.1:${server.address().port}`, files, downloads, [Symbol.dispose]: () => server.close() };
}

const source = (kind, spec) => object("source.toolkit.fluxcd.io/v1", kind, "charts", { spec });
const patches = (annotations) => [{ target: { kind: "Ingress" }, patch: JSON.stringify(ingress("shop", annotations)) }];
const dependent = (repository) => chart("all", "home", [{ name: "shop", version: "1.x", repository }]);
const LAYOUTS = {
  "a HelmRepository": (url, annotations) => ({
    "source.yaml": source("HelmRepository", { url }),
    "shop.yaml": release(
      "shop",
      { chart: "shop", version: "1.x", sourceRef: { kind: "HelmRepository", name: "charts" } },
      { values: { annotations } },
    ),
  }),
  "an OCIRepository": (url, annotations) => ({
    "source.yaml": source("OCIRepository", {
      url: `${url.replace("http", "oci")}/charts/shop`,
      insecure: true,
      ref: { tag: "1.0.0" },
    }),
    "shop.yaml": release(
      "shop",
      {},
      { chart: undefined, chartRef: { kind: "OCIRepository", name: "charts" }, values: { annotations } },
    ),
  }),
  "an Application's chart": (repoURL, annotations) => ({
    "shop.yaml": application("shop", {
      source: { repoURL, chart: "shop", targetRevision: "1.0.0", helm: { valuesObject: { annotations } } },
    }),
  }),
  "a dependency": (url, annotations) => ({
    ...dependent(url),
    "all/values.yaml": { annotations: {}, shop: { annotations } },
  }),
  "a patched chart of a kustomization": (repo, annotations) => ({
    "kustomization.yaml": { helmCharts: [{ name: "shop", repo }], patches: patches(annotations) },
  }),
  "a patched remote resource": (url, annotations) => ({
    "kustomization.yaml": { resources: [`${url}/shop.yaml`], patches: patches(annotations) },
  }),
};
for (const [title, layout] of Object.entries(LAYOUTS)) {
  test(`${title} is fetched once, and its edit is unverified if that fails`, async () => {
    using server = await serve();
    using repository = new Repository(layout(server.url, OFFICE));
    const { allowLists, touched } = await repository.commit(layout(server.url, {})).render();
    assert.equal(touched, "");
    assert.match(allowLists.default.join(), /shop 10.*shop open$/);
    assert.equal(server.downloads.length, 1);
    server.files.clear();
    assert.match((await repository.render()).touched, /The difference is in .*(allowlist|patches)/);
  });
}

test("a chart's own routes are compared without a dependency that cannot be fetched", async () => {
  using server = await serve();
  server.files.clear();
  using repository = new Repository(dependent(server.url));
  const { allowLists, touched, untouched } = await repository
    .commit({ "all/values.yaml": { annotations: OFFICE } })
    .render();
  assert.deepEqual([touched, allowLists], ["", { default: ["home open", "home 10.0.0.0/8"] }]);
  assert.match(untouched, /^dependency shop of all: helm pull/);
});

test.run();
