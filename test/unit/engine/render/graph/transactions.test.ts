import { test } from "uvu";
import * as assert from "uvu/assert";
import { dryRun } from "../../../../../src/engine/render/index.ts";
import { deepFreeze } from "../../../../../src/engine/stores/index.ts";
import { context, never, render, route, slice, text } from "../fixture.ts";
import { cluster, LIBRARY, serviceOf } from "./configuration.ts";

async function warm(size, templates = LIBRARY, more = {}) {
  const on = cluster(size);
  const service = serviceOf(templates, more);
  const next = async (extra) => {
    const { result, problems, isolated } = await render(service, on, extra);
    assert.equal([problems, isolated], [[], []]);
    return result;
  };
  const propose = (object, signal = never) => {
    const subjects = [{ alias: "routes", id: `ns/${object.metadata.name}`, object }];
    return service.begin(
      context(on, { snapshot: on.set.snapshot().overlay(subjects), renderMode: "admission", subjects }),
      signal,
    );
  };
  return { on, service, next, propose, first: await next() };
}

for (const size of [10, 300]) {
  test(`a changed object reruns only the templates that read it (${size} routes)`, async () => {
    const { on, next, first } = await warm(size);
    const executed = async () => (await next()).stats.executed;
    on.put("endpoints", slice("ns", "e1", "s1", ["10.0.0.2"]));
    assert.is(await executed(), 1, "the backend");
    on.put("routes", route("ns", "z", "h1", "s1"));
    assert.is(await executed(), 2, "only the losing route's own instances");
    on.put("routes", route("ns", "r1", "h1", "s1", { unused: true }));
    assert.is(await executed(), 2, "equal publications stop propagation");
    on.drop("routes", "ns", "r1");
    assert.is(await executed(), 1, "the promoted route's status");
    on.drop("routes", "ns", "r0");
    assert.is(await executed(), 1, "the unused backend, but not the root that reads an equal value");
    const changes = (await next()).effects.statusPatches.changesSince(first.effects.statusPatches);
    assert.equal(
      changes.map(({ before, after }) => [(before ?? after).object.name, after?.variants.deployed.accepted]),
      [
        ["r0", undefined],
        ["r1", undefined],
        ["z", true],
      ],
    );
  });

  test(`an admission dry run reruns only affected templates and leaves the render cache intact (${size} routes)`, async () => {
    const { next, propose, first } = await warm(size);
    const { result } = (await propose(route("ns", "r3", "moved", "s3"))).outcome;
    assert.is(result.stats.executed, 2);
    assert.match(text(result.plan, "general/https.list"), "ssl/moved.pem moved\n");
    assert.equal(
      [text(result.plan, "ssl/moved.pem"), text(result.plan, "ssl/h3.pem")],
      ["certificate of ns_s3\n", undefined],
    );
    const after = await next();
    assert.equal([after.cacheState, after.stats.executed], ["replay", 0]);
    assert.is(after.plan, first.plan);
    assert.is(after.effects.statusPatches, first.effects.statusPatches);
  });
}

test("during an admission review, a per-object snippet sees renderMode 'admission' only for the object being admitted", async () => {
  const { propose } = await warm(2, {
    "haproxy.cfg": '{{ render "modes" }}',
    "file:subject": "{{ renderMode }} {{ toJSON(admissionSubject) }}",
    modes: ["{{ renderSubject.mode }} {{ renderMode }}\n", {}],
  });
  const { plan, stats } = (await propose(route("ns", "r1", "h1", "s1"))).outcome.result;
  assert.is(text(plan, "haproxy.cfg"), "reconcile reconcile\nadmission admission\n");
  assert.is(
    text(plan, "general/subject"),
    'admission {"name":"r1","namespace":"ns","store":"routes","stores":{"routes":true}}\n',
  );
  assert.is(stats.executed, 2);
});

test("a template that reads one deployed file from currentFiles reruns when that file changes, but not when a file is added", async () => {
  const { next } = await warm(0, {
    "haproxy.cfg":
      '{% extraContext["greeting"] = tostring(extraContext.greeting) + currentFiles["a"] %}{{ extraContext.greeting }}',
  });
  const deploy = (currentFiles) => next({ deployed: { currentConfig: { ServerIndex: {} }, currentFiles } });
  assert.is(text((await deploy({ a: "1" })).plan, "haproxy.cfg"), "hello1\n");
  assert.is((await deploy({ a: "1", b: "2" })).stats.executed, 0);
  assert.is(text((await deploy({ a: "3" })).plan, "haproxy.cfg"), "hello3\n");
});

test("a template that calls cycleTimeBucket stays cached until the interval ends, then reruns", async () => {
  let now = 0;
  const { next } = await warm(0, { "haproxy.cfg": '{{ cycleTimeBucket(60, "15:04") }}' }, { wallClock: () => now });
  now = 59_999;
  assert.is((await next()).cacheState, "replay");
  now = 60_000;
  assert.is(text((await next()).plan, "haproxy.cfg"), "00:01\n");
});

test("a failed dry run of a route change reports whether template rendering or HAProxy validation failed", async () => {
  const { on, service, next } = await warm(1, { "haproxy.cfg": "{{ routes[0].spec.host }}" });
  const check = async (plan) => ({ passed: text(plan, "haproxy.cfg") === "good\n", message: "rejected" });
  const failure = async (object) => {
    const snapshot = on.set.snapshot().overlay([{ alias: "routes", id: "ns/r0", object }]);
    return (await dryRun(service, context(on, { snapshot }), check, never)).failure?.reason;
  };
  assert.is(await failure(undefined), "RenderFailed");
  assert.is(await failure(route("ns", "r0", "bad", "s")), "HAProxyValidationFailed");
  assert.is(await failure(route("ns", "r0", "good", "s")), undefined);
  assert.is((await next()).cacheState, "replay");
});

const ids = (keys) => keys.map(({ id }) => id);

for (const postProcessing of [[], [{ type: "template", params: { source: "# section\n{{ input }}" } }]]) {
  test(`output lines are traced to their source objects (${postProcessing.length} post-processors)`, async () => {
    const { propose } = await warm(50, LIBRARY, { spec: { haproxyConfig: { postProcessing } } });
    const trial = await propose(route("ns", "r7", "h7", "s7", { rule: "bad rule", balance: "first" }));
    const locate = (path, needle) => {
      const found = trial.locate(
        path,
        1 +
          text(trial.outcome.result.plan, path)
            .split("\n")
            .findIndex((line) => line.includes(needle)),
      );
      return found.map(({ template, source, reads, publishers }) => [
        template,
        source?.id,
        ids(reads),
        ids(publishers),
      ]);
    };
    const byRoute = [["stage-1-routes", "ns/r7", [], []]];
    const byService = [["backends", "ns/s7", ["ns/e7"], ["ns/r7"]]];
    assert.equal(locate("haproxy.cfg", "bad rule"), byRoute);
    assert.equal(locate("maps/host.map", "h7 "), byRoute);
    assert.equal(locate("general/https.list", "h7.pem"), byRoute);
    assert.equal(locate("ssl/h7.pem", "certificate"), byRoute);
    assert.equal(locate("haproxy.cfg", "server e7-0"), byService);
    assert.equal(locate("haproxy.cfg", "balance first"), byService);
    assert.equal(locate("haproxy.cfg", "frontend https")[0].slice(0, 2), ["haproxy.cfg", undefined]);
    assert.equal(trial.readsOf({ alias: "routes", id: "ns/r7" }), [{ alias: "services", id: "ns/s7" }]);
  });
}

test("every line of a large rendered file is traced to its source object", async () => {
  const { propose } = await warm(200);
  const trial = await propose(route("ns", "r7", "h7", "s7"));
  for (const [path, pattern, prefix] of [
    ["haproxy.cfg", /(?:backend ns_s|server e)(\d+)/, "s"],
    ["general/https.list", /h(\d+)\.pem/, "r"],
  ]) {
    const lines = text(trial.outcome.result.plan, path).trimEnd().split("\n");
    assert.equal(
      lines.map((_, index) => trial.locate(path, index + 1)[0]?.source?.id).slice(-200),
      lines.slice(-200).map((line) => `ns/${prefix}${pattern.exec(line)[1]}`),
    );
  }
});

test("a crt-list line that joins several routes' names is traced to all of them", async () => {
  const [template, incremental] = LIBRARY["stage-1-routes"];
  const sharing = template.replace('rank, path + " "', 'rank, "ssl/shared.pem" + " "');
  const { propose } = await warm(100, { ...LIBRARY, "stage-1-routes": [sharing, incremental] });
  const trial = await propose(route("ns", "r7", "h7", "s7"));
  const lines = text(trial.outcome.result.plan, "general/https.list").trimEnd().split("\n");
  assert.ok(lines.length < 30);
  assert.equal(
    lines.map((_, index) => trial.locate("general/https.list", index + 1).flatMap(({ source }) => source?.id ?? [])),
    lines.map((line) => Array.from(line.matchAll(/ h(\d+)/g), ([, n]) => `ns/r${n}`)),
  );
});

test("an error in a per-route snippet names the route, while an error in a template that loops over routes names the resource type", async () => {
  const { propose } = await warm(2, {
    ...LIBRARY,
    "file:loop": '{% for r in routes %}{% if r.spec.broken == true %}{% fail("no") %}{% end %}{% end %}',
  });
  const trial = await propose(route("ns", "r1", "h1", "s1", { broken: true }));
  assert.equal(
    trial.failures().map(({ template, source, lists }) => [template, source?.id, lists]),
    [
      ["file:loop", undefined, ["routes"]],
      ["stage-1-routes", "ns/r1", []],
    ],
  );
});

/** Makes the services load on demand, without a cache. Returns a list that records the size of each batch. */
function loadOnDemand(on, wait = async () => {}) {
  const batches = [];
  on.stores.services.loader = {
    peek: () => undefined,
    async load(stubs) {
      batches.push(stubs.length);
      await wait();
      return stubs.map((stub) => ({ state: "current", object: deepFreeze({ ...stub, data: "x" }) }));
    },
  };
  return batches;
}

const READ = 'resources.services.GetSingle("ns", item.spec.service)';
const EACH = '{{ render "each" }}';

for (const [reader, templates, rounds] of [
  ["instances", { "haproxy.cfg": EACH, each: [`{{ ${READ}.data }}`, {}] }, 1],
  [
    "source objects",
    { "haproxy.cfg": EACH, each: ["{{ item.data }}", { source: "services", whenAnyPathExists: ["data"] }] },
    1,
  ],
  [
    "callbacks",
    {
      "haproxy.cfg": `{% for s in map(routes, item => ${READ}) %}{% if first_seen(s.metadata.name) %}{{ s.data }}{% end %}{% end %}`,
    },
    1,
  ],
  [
    "a loop that fails on missing data",
    { "haproxy.cfg": `{% for item in routes %}{% if ${READ}.data == nil %}{% fail("empty") %}{% end %}x{% end %}` },
    12,
  ],
]) {
  test(`uncached Kubernetes objects read by ${reader} are fetched in batches`, async () => {
    const on = cluster(200);
    const batches = loadOnDemand(on);
    const { result } = await render(serviceOf(templates), on);
    assert.is(text(result.plan, "haproxy.cfg"), `${"x".repeat(200)}\n`);
    assert.equal([batches.length, batches.reduce((a, b) => a + b)], [rounds, 200]);
  });
}

test("an unreadable object never looks absent: a template gets its last content, checks its state, or fails", async () => {
  const renderWith = async (reading, template) => {
    const on = cluster(1);
    on.stores.services.loader = { peek: () => undefined, load: async () => [{ ...reading, problem: "500" }] };
    const rendering = render(serviceOf({ "haproxy.cfg": EACH, each: [template, {}] }), on);
    return rendering.then(({ result }) => text(result.plan, "haproxy.cfg"), String);
  };
  const states = '{{ resources.services.State("ns", item.spec.service) }} {{ resources.services.State("ns", "no") }}';
  const stale = { state: "stale", object: { data: "old" } };
  assert.is(await renderWith(stale, `${states} {{ ${READ}.data }}`), "stale absent old\n");
  assert.is(await renderWith({ state: "unknown" }, states), "unknown absent\n");
  assert.match(await renderWith({ state: "unknown" }, `{{ isNil(${READ}) }}`), /cannot read .* ns\/s0: 500/);
});

test("while a dry-run render waits for an object to load, the live configuration can be rendered with a new route", async () => {
  const { on, next, propose } = await warm(3);
  const waiting = Promise.withResolvers();
  const response = Promise.withResolvers();
  loadOnDemand(on, () => (waiting.resolve(), response.promise));
  const trial = propose(route("ns", "new", "new", "s1")).catch((error) => error.message);
  await waiting.promise;
  on.put("routes", route("ns", "other", "other", "missing"));
  assert.match(text((await next()).plan, "maps/host.map"), "other ns_missing");
  response.reject(new Error("unreachable"));
  assert.is(await trial, "unreachable");
  assert.is((await next()).cacheState, "replay");
});

test("http.Fetch URLs are loaded in one batch, and changed content reruns only the snippets that fetched it", async () => {
  const { on, next } = await warm(3, {
    "haproxy.cfg": EACH,
    each: ['{{ http.Fetch("https://lists.example/" + tostring(item.spec.host)) }}', {}],
  });
  const batches = [];
  const load = async (reads) => (batches.push(reads.length), reads.map(() => ({ data: "a" })));
  assert.is(text((await next({ external: { http: { peek: () => undefined, load } } })).plan, "haproxy.cfg"), "aaa\n");
  const external = { http: { peek: (_, { url }) => ({ data: url.endsWith("h1") ? "b" : "a" }), load } };
  const changed = await next({ external });
  assert.equal([text(changed.plan, "haproxy.cfg"), changed.stats.executed, batches], ["aba\n", 1, [3]]);
  on.drop("routes", "ns", "r0");
  assert.is((await next({ external })).effects.externalReads.size, 2);
});

test.run();
