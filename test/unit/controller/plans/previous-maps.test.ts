import * as fc from "fast-check";
import { test } from "uvu";
import * as assert from "uvu/assert";
import { PreviousMapSource } from "../../../../src/controller/plans/previous-maps.ts";
import { cutBytes, planFile, sha256 } from "../../../../src/engine/plan/index.ts";
import { indexMap } from "../../../../src/common/map-file.ts";
import { context, never, route, text as textOf } from "../../engine/render/fixture.ts";
import { cluster, serviceOf } from "../../engine/render/graph/configuration.ts";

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

const planOf = (blocks) => ({
  files: new Map(
    blocks.length === 0
      ? []
      : [
          [
            path,
            planFile(
              path,
              "map",
              blocks.flatMap((each) => cutBytes(Buffer.from(each))),
            ),
          ],
        ],
  ),
});

test("after any edit of a map's blocks, its values and changed keys are those of the whole text", () => {
  const keys = ["a", "b", "c", "d"];
  const blocks = ["a 1\n", "a 2\nb 1\n", "b 2\nb 3\nc 1\n", "# a 3\nd 1\n", "c 1\nd 2\n"];
  return fc.assert(
    fc.property(fc.array(fc.array(fc.constantFrom(...blocks), { maxLength: 4 })), (versions) => {
      const { source } = setUp();
      source.noteRendered(planOf([]), source.get());
      let before = keys.map((key) => source.get().value("a.map", key));
      for (const version of versions) {
        const earlier = source.get();
        source.noteRendered(planOf(version), earlier);
        const expected = keys.map((key) => indexMap(version.join("")).get(key) ?? "");
        const changes = source.get().changesSince(earlier);
        assert.equal(
          changes.map(([, key]) => key).sort(),
          keys.filter((_, i) => before[i] !== expected[i]),
        );
        before = keys.map((key) => source.get().value("a.map", key));
        assert.equal(before, expected);
      }
    }),
  );
});

test("a render looks up only the map values that have changed, and all after a gap or a new term", async () => {
  const { source, render } = setUp();
  const service = serviceOf({
    "haproxy.cfg": '{{ render "reader" }}',
    reader: ['{{ previousMapValue("a.map", item.metadata.name) }}', {}],
  });
  const on = cluster(0);
  for (let i = 0; i < 20; i++) on.put("routes", route("ns", `r${i}`, "h", "s"));
  const observe = async () => {
    const previousMaps = source.get();
    const value = previousMaps.value.bind(previousMaps);
    let lookups = 0;
    previousMaps.value = (map, key) => (lookups++, value(map, key));
    const { result } = await service.render({ ...context(on), previousMaps }, never);
    return [textOf(result.plan, "haproxy.cfg").trim(), lookups];
  };
  render("r1 a\nr2 b\n");
  assert.equal(await observe(), ["ab", 20]);
  render("r1 a\nr2 b\n");
  assert.equal(await observe(), ["ab", 0]);
  render("r2 c\nr3 d\nunread e\n");
  assert.equal(await observe(), ["cd", 3]);
  render("r2 x\nr3 d\n");
  source.get().value("a.map", "r2");
  render("r2 x\nr3 y\n");
  assert.equal(await observe(), ["xy", 20]);
  source.consultPublished();
  await source.prepare(never);
  assert.equal(await observe(), ["xy", 20]);
});

test.run();
