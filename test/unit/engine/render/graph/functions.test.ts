import { test } from "uvu";
import * as assert from "uvu/assert";
import { context, never, render, route, target, text } from "../fixture.ts";
import { cluster, compile, serviceOf } from "./configuration.ts";

const fn = (template, more = {}) => [template, { mode: "function", source: undefined, ...more }];
const PUBLISHES = { group: "data", effects: ["publishValue"] };
const call = (name) => `shared.Call("${name}", map[string]any{"name": item.spec.service})`;

/** Each route prints whether its Service exists. The function also publishes the Service's algorithm. */
const ENTRIES = {
  "haproxy.cfg": '{{ render "caller" }}|{{ incremental_ranked_text_fragment("data", "lines") }}',
  caller: [`{{ ${call("read")} }} `, {}],
  read: fn(
    `{%%
      service := resources.services.GetSingle("ns", props.name)
      if service.spec.balance == "broken" { fail("broken Service") }
      shared.Publish("lines", props.name, props.name + "=" + tostring(service.spec.balance) + " ")
      shared.Return(not isNil(service))
    %%}`,
    PUBLISHES,
  ),
};

function onOneService(routes) {
  const on = cluster(0);
  on.put("services", target("ns", "s", "first"));
  for (let i = 0; i < routes; i++) on.put("routes", route("ns", `r${i}`, "h", "s"));
  return on;
}

async function observe(service, on) {
  const { result } = await render(service, on);
  return [text(result.plan, "haproxy.cfg").trim(), result.stats.executed];
}

test("a function runs once for all its callers, which rerun only when its value changes", async () => {
  const service = serviceOf(ENTRIES);
  const on = onOneService(3);
  assert.equal(await observe(service, on), ["true true true |s=first", 5]);
  on.put("services", target("ns", "s", "random"));
  assert.equal(await observe(service, on), ["true true true |s=random", 1]);
  on.put("routes", route("ns", "r3", "h", "s"));
  assert.equal(await observe(service, on), ["true true true true |s=random", 1]);
  on.drop("services", "ns", "s");
  assert.equal(await observe(service, on), ["false false false false |s=", 5]);
});

test("what a function published goes away with its last caller, also through another function", async () => {
  const relay = fn('{{ shared.Return(shared.Call("read", props)) }}');
  const service = serviceOf({ ...ENTRIES, relay, caller: [`{{ ${call("relay")} }} `, {}] });
  const on = onOneService(2);
  await observe(service, on);
  on.drop("routes", "ns", "r0");
  assert.equal(await observe(service, on), ["true |s=first", 0]);
  on.drop("services", "ns", "s");
  assert.equal(await observe(service, on), ["false |s=", 3]);
  on.drop("routes", "ns", "r1");
  assert.equal(await observe(service, on), ["|", 0]);
});

test("a failed function fails its callers, names what it read, and recovers", async () => {
  const service = serviceOf(ENTRIES);
  const on = onOneService(2);
  await observe(service, on);
  on.put("services", target("ns", "s", "broken"));
  const failed = await service.begin(context(on), never);
  failed.commit();
  assert.equal(
    failed.outcome.isolated.map(({ id, problem }) => `${id} ${problem.template} ${problem.message}`),
    ["ns/r0 read broken Service", "ns/r1 read broken Service"],
  );
  assert.equal(failed.readsOf({ alias: "routes", id: "ns/r0" }), [{ alias: "services", id: "ns/s" }]);
  on.put("services", target("ns", "s", "random"));
  assert.equal(await observe(service, on), ["true true |s=random", 3]);
});

test("a function that reads a group sees all of its values", async () => {
  const entries = {
    "haproxy.cfg": '{{ render "claim" }}{{ render "caller" }}',
    claim: ['{{ shared.Publish("names", item.metadata.name, 1) }}', { effects: ["publishValue"] }],
    caller: [`{{ ${call("count")} }} `, { consumes: ["claim"] }],
    count: fn('{{ shared.Return(shared.Count("claim", "names")) }}', { consumes: ["claim"] }),
  };
  const service = serviceOf(entries);
  const on = onOneService(2);
  assert.is((await observe(service, on))[0], "2 2");
  on.put("routes", route("ns", "r2", "h", "s"));
  assert.is((await observe(service, on))[0], "3 3 3");
});

test("a long function yields to the event loop", async () => {
  const read = fn("{% n := 0 %}{% for i in seq(300000) %}{% n++ %}{% end %}{{ shared.Return(n) }}", PUBLISHES);
  let pauses = 0;
  const service = serviceOf({ ...ENTRIES, read }, { sliceMs: 0, pause: async () => void pauses++ });
  assert.equal(await observe(service, onOneService(2)), ["300000 300000 |", 4]);
  assert.ok(pauses > 1000, `${pauses} pauses`);
});

test("only the first run that asks about an object is told that it has no other readers", async () => {
  const read = '{% _ = resources.services.GetSingle("ns", "s") %}';
  const caller = [
    `{{ hasOtherReaders("services", "ns", "s") }}${read}={{ hasOtherReaders("services", "ns", "s") }} `,
    {},
  ];
  const service = serviceOf({ "haproxy.cfg": '{{ render "caller" }}', caller });
  const on = onOneService(2);
  assert.is((await observe(service, on))[0], "false=false true=true");
  on.put("routes", route("ns", "r2", "h", "s"));
  assert.is((await observe(service, on))[0], "false=false true=true true=true");
});

const BALANCE = fn('{{ shared.Return(resources.services.GetSingle("ns", props.name).spec.balance) }}');
const balanceOf = (name) => `shared.Call("balance", map[string]any{"name": ${name}})`;

for (const [caller, entries] of Object.entries({
  "a root template": { "haproxy.cfg": `{{ ([]string{"s", "s"} | map(name => ${balanceOf("name")}))[1] }}` },
  "a snippet that derives objects": { caller: [`{{ ${call("balance")} }}`, { effects: ["deriveResource"] }] },
  "a function with an earlier name": {
    caller: [`{{ ${call("a")} }}`, {}],
    a: fn(`{{ shared.Return(${balanceOf("props.name")}) }}`),
  },
})) {
  test(`${caller} can call a function that only reads, and follows what it read`, async () => {
    const service = serviceOf({ "haproxy.cfg": '{{ render "caller" }}', balance: BALANCE, ...entries });
    const on = onOneService(1);
    assert.is((await observe(service, on))[0], "first");
    on.put("services", target("ns", "s", "random"));
    assert.is((await observe(service, on))[0], "random");
  });
}

for (const [entries, message] of [
  [{ read: fn('{{ shared.Call("read", props) }}'), "haproxy.cfg": '{{ render "caller" }}' }, "while it runs for read"],
  [{ "haproxy.cfg": '{{ shared.Call("read", nil) }}' }, "haproxy.cfg cannot call read"],
  [{ caller: [`{{ ${call("absent")} }}`, {}] }, 'there is no function "absent"'],
  [{ caller: ["{{ shared.Return(1) }}", {}] }, "outside a function"],
  [{ caller: [`{{ ${call("read")} }}`, { effects: ["deriveResource"] }] }, "cannot call read"],
  [{ read: fn('{{ shared.Call("read", props) }}', PUBLISHES) }, "function read cannot call read"],
  [{ read: fn('{{ http.Fetch("https://a.test") }}', PUBLISHES) }, "a function cannot read http content"],
  [{ read: fn("", { ...PUBLISHES, consumes: ["g"] }), g: ["", { effects: ["publishValue"] }] }, 'reads group "g"'],
  [{ "haproxy.cfg": '{{ render "read" }}' }, "cannot be rendered"],
  [{ caller: ["", { consumes: ["data"] }] }, "consists of functions"],
  [{ caller: ["", PUBLISHES] }, "is a function"],
  [{ read: fn("", { effects: ["recordEvent"] }) }, "can only publish values"],
  [{ read: fn("", { source: "routes" }) }, "cannot be combined with mode: function"],
]) {
  test(`a misused function is reported: ${message}`, async () => {
    const compiled = compile({ ...ENTRIES, ...entries });
    const { problems, isolated = [] } =
      compiled.problems.length > 0 ? compiled : await render(compiled.service, onOneService(1));
    assert.match([...problems, ...isolated.map(({ problem }) => problem)].map((each) => each.text).join("\n"), message);
  });
}

test.run();
