import { mkdtemp, rm, unlink, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { startEmbeddedApi } from "../../../../../src/toolkit/devcluster/api/index.ts";
import { until as poll } from "../../../../support/poll.ts";

const test = suite("manifests folder");

const until = (holds: () => boolean) => poll(holds.toString(), holds);

test("the dev API server syncs objects from a manifests folder, and keeps them if a file becomes invalid", async () => {
  const folder = await mkdtemp(join(tmpdir(), "haptic-manifests-"));
  const file = join(folder, "things.yaml");
  const said: string[] = [];
  const text = (value: string): string =>
    `apiVersion: v1\nkind: ConfigMap\nmetadata: {name: a}\ndata: {v: "${value}"}\n---\napiVersion: demo.io/v1\nkind: Thing\nmetadata: {name: t}\nspec: {x: 1}\n`;
  await writeFile(
    join(folder, "zz-definition.yaml"),
    `apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata: {name: things.demo.io}
spec:
  group: demo.io
  scope: Namespaced
  names: {plural: things, kind: Thing}
  versions:
    - name: v1
      served: true
      storage: true
      schema: {openAPIV3Schema: {type: object, x-kubernetes-preserve-unknown-fields: true}}
`,
  );
  await writeFile(file, text("1"));
  const api = await startEmbeddedApi({ host: "127.11.4.1", manifests: folder, log: (line) => said.push(line) });
  const read = (): unknown => api.objects.get({ apiVersion: "v1", kind: "ConfigMap", name: "a" })?.["data"];
  try {
    assert.equal(read(), { v: "1" });
    assert.is(api.objects.list("demo.io/v1", "Thing").length, 1);
    await writeFile(file, text("2"));
    await until(() => (read() as { v: string }).v === "2");
    await writeFile(file, "kind: [broken");
    await until(() => said.some((line) => line.includes("things.yaml")));
    assert.equal(read(), { v: "2" });
    await unlink(file);
    await until(() => read() === undefined);
  } finally {
    await api.close();
    await rm(folder, { recursive: true, force: true });
  }
});

test("the dev API server loads JSON manifest files, and reports a file with invalid JSON", async () => {
  const folder = await mkdtemp(join(tmpdir(), "haptic-manifests-"));
  const said: string[] = [];
  const map = (name: string) => ({ apiVersion: "v1", kind: "ConfigMap", metadata: { name }, data: { v: "1" } });
  await writeFile(join(folder, "a.json"), JSON.stringify(map("a"), undefined, "\t"));
  await writeFile(join(folder, "list.json"), JSON.stringify({ apiVersion: "v1", kind: "List", items: [map("b")] }));
  await writeFile(join(folder, "array.json"), JSON.stringify([map("c")]));
  await writeFile(join(folder, "broken.json"), "{");
  await writeFile(join(folder, "rejected.json"), JSON.stringify({ ...map("d"), kind: "ConfigMop" }));
  const route = { apiVersion: "gateway.networking.k8s.io/v1", kind: "HTTPRoute", metadata: { name: "e" } };
  await writeFile(join(folder, "route.json"), JSON.stringify(route));
  const middleware = { apiVersion: "traefik.io/v1alpha1", kind: "Middleware", metadata: { name: "f" } };
  await writeFile(join(folder, "middleware.json"), JSON.stringify(middleware));
  await writeFile(
    join(folder, "shop.json"),
    JSON.stringify({ ...map("g"), metadata: { name: "g", namespace: "shop" } }),
  );
  const api = await startEmbeddedApi({ host: "127.11.4.1", manifests: folder, log: (line) => said.push(line) });
  try {
    assert.equal(
      api.objects
        .list("v1", "ConfigMap")
        .flatMap(({ metadata }) => (/^[abc]$/.test(metadata.name) ? metadata.name : [])),
      ["a", "b"],
    );
    assert.ok(said.some((line) => line.includes("array.json:1: the document is not a Kubernetes object")));
    assert.ok(said.some((line) => line.includes("broken.json:")));
    assert.match(said.join("\n"), "rejected.json:1: ConfigMop d: ");
    assert.match(said.join("\n"), /HTTPRoute e: .*add its CRD to the folder, from a Gateway API release/);
    assert.match(said.join("\n"), /Middleware f: .*add its CRD to the folder, from Traefik's chart/);
    assert.match(said.join("\n"), /ConfigMap g: .*add the Namespace/);
  } finally {
    await api.close();
    await rm(folder, { recursive: true, force: true });
  }
});

test("an object deleted from the dev API server is recreated only when its own manifest is saved again", async () => {
  const folder = await mkdtemp(join(tmpdir(), "haptic-manifests-"));
  const text = (name: string, value: string): string =>
    `apiVersion: v1\nkind: ConfigMap\nmetadata: {name: ${name}}\ndata: {v: "${value}"}\n`;
  await writeFile(join(folder, "a.yaml"), text("a", "1"));
  await writeFile(join(folder, "b.yaml"), text("b", "1"));
  const api = await startEmbeddedApi({ host: "127.11.4.1", manifests: folder, log: () => undefined });
  const name = (of: string) => ({ apiVersion: "v1", kind: "ConfigMap", name: of });
  const value = (of: string): unknown => (api.objects.get(name(of))?.["data"] as { v: string } | undefined)?.v;
  try {
    api.objects.delete(name("a"));
    await writeFile(join(folder, "b.yaml"), text("b", "2"));
    await until(() => value("b") === "2");
    assert.is(value("a"), undefined);
    await writeFile(join(folder, "a.yaml"), text("a", "1"));
    await until(() => value("a") === "1");
  } finally {
    await api.close();
    await rm(folder, { recursive: true, force: true });
  }
});

test("a stopped API server stops watching its manifests folder and does not keep the process alive", async () => {
  const folder = await mkdtemp(join(tmpdir(), "haptic-manifests-"));
  await writeFile(join(folder, "a.yaml"), "apiVersion: v1\nkind: ConfigMap\nmetadata: {name: a}\n");
  const watchers = (): number => process.getActiveResourcesInfo().filter((name) => /FSEvent/.test(name)).length;
  const before = watchers();
  const api = await startEmbeddedApi({ host: "127.11.4.1", log: () => undefined });
  try {
    await api.close();
    await api.follow(folder);
    assert.is(api.objects.get({ apiVersion: "v1", kind: "ConfigMap", name: "a" }), undefined);
    assert.is(watchers(), before);
  } finally {
    await rm(folder, { recursive: true, force: true });
  }
});

test.run();
