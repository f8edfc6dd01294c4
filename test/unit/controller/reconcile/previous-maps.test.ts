import { test } from "uvu";
import * as assert from "uvu/assert";
import { PreviousMapSource } from "../../../../src/controller/reconcile/previous-maps.ts";
import { cutBytes, planFile, sha256 } from "../../../../src/plan/index.ts";

const path = "maps/a.map";
const entries = "# a comment\npublished yes\n";

function setUp() {
  const api = { isDown: false, requests: 0 };
  const get = async ({ resource }) => {
    api.requests++;
    if (api.isDown) throw new Error("500");
    const mapFiles = [{ name: "haproxy-map-host-map-1" }, { name: "haproxy-map-a-map-1" }];
    if (resource === "haproxycfgs") return { status: { auxiliaryFiles: { mapFiles } } };
    return { spec: { path, entries, checksum: `sha256:${sha256(entries)}` } };
  };
  const source = new PreviousMapSource({ kube: { get }, namespace: "n", configName: "c", log: { warn() {} } });
  const read = async (key) => {
    if (source.get().value("a.map", key) === undefined) await source.get().load("a.map", new AbortController().signal);
    return source.get().value("a.map", key);
  };
  const render = (text) =>
    source.noteRendered({ files: new Map([[path, planFile(path, "map", cutBytes(Buffer.from(text)))]]) }, source.get());
  return { source, api, read, render };
}

test("only the first render of a process or a term reads the published map", async () => {
  const { source, api, read, render } = setUp();
  assert.equal([await read("published"), await read("#"), api.requests], ["yes", "", 2]);
  render("own two words\n");
  assert.equal([await read("published"), api.requests], ["", 2]);
  source.consultPublished();
  assert.equal([await read("own"), api.requests, await read("published")], ["two words", 4, "yes"]);
});

test("a new leader adopts a published value, unless it has replaced that value itself", async () => {
  for (const [first, expected] of Object.entries({ yes: "own", other: "yes" })) {
    const { source, read, render } = setUp();
    render(`published ${first}\n`);
    await read("published");
    render("published own\n");
    source.consultPublished();
    await source.prepare(new AbortController().signal);
    assert.is(source.get().value("a.map", "published"), expected);
  }
});

test("a failed read of the published map fails a cold render, but not that of a standby that takes over", async () => {
  const { source, api, read, render } = setUp();
  api.isDown = true;
  assert.is(await read("published").catch(String), "Error: 500");
  render("own yes\n");
  source.consultPublished();
  assert.equal([await read("published"), await read("own")], ["", "yes"]);
});

test.run();
