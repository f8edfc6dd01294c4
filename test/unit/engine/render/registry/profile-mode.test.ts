import { test } from "uvu";
import * as assert from "uvu/assert";
import { render, route, service, text, world } from "../fixture.ts";

const GROUP = "{{ planRegistry.ProfileGroup() }}";
const TCP = "defaults haptic-base\n  mode tcp # databases\n";
const renderProfile = (head, record) =>
  render(service({ "haproxy.cfg": `${head}${GROUP}{% planRegistry.Profile(map[string]any{${record}}) %}` }), world());

test("a profile below a base in TCP mode must state its mode", async () => {
  for (const head of [TCP, "defaults first\n  mode tcp\ndefaults haptic-base from first\n"]) {
    const { result, problems } = await renderProfile(head, '"balance": "first"');
    assert.is(result, undefined);
    assert.match(problems[0].text, /a profile has no mode.*add "mode": "tcp"/s);
  }
  for (const record of ['"mode": "tcp"', '"mode": "http"', '"body": "mode tcp"']) {
    assert.equal((await renderProfile(TCP, record)).problems, [], record);
  }
});

test("below any other base, a profile without a mode is in HTTP mode", async () => {
  const heads = [
    "",
    "defaults haptic-base\n",
    `${TCP}  mode http\n`,
    "defaults haptic-base\ndefaults db\n  mode tcp\n",
  ];
  for (const head of heads) {
    const { result } = await renderProfile(head, "");
    assert.match(text(result.plan, "haproxy.cfg"), /defaults haptic-be-.*\n +mode http\n/, head);
  }
});

test("the error for a missing mode comes and goes with the snippet's object and with the base's mode", async () => {
  const mode = "{% if len(resources.services.List()) > 0 %}http{% else %}tcp{% end %}";
  const renderer = service({
    "haproxy.cfg": `defaults haptic-base\n  mode ${mode}\n${GROUP}{{ render "backends" }}`,
    backends: '{% planRegistry.Profile(map[string]any{"mode": item.spec.mode}) %}',
  });
  const objects = world();
  const countErrors = async () => {
    const { problems, isolated } = await render(renderer, objects);
    return problems.length + isolated.length;
  };
  objects.put("routes", route("n", "stated", "h", "s", { mode: "http" }));
  assert.is(await countErrors(), 0);
  objects.put("routes", route("n", "open", "h", "s"));
  assert.is(await countErrors(), 1);
  objects.put("services", { metadata: { namespace: "n", name: "s" } });
  assert.is(await countErrors(), 0);
  objects.drop("services", "n", "s");
  assert.is(await countErrors(), 1);
  objects.drop("routes", "n", "open");
  assert.is(await countErrors(), 0);
});

test.run();
