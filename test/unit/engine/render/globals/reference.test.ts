import { test } from "uvu";
import * as assert from "uvu/assert";
import { dataplaneOf } from "../../../../../src/engine/config/index.ts";
import { GLOBALS, hostTypes } from "../../../../../src/engine/render/globals/declarations.ts";
import { providedFamilies } from "../../../../../src/engine/render/index.ts";
import { options, planOf, route, service, text, world, type World } from "../fixture.ts";

function filled(): World {
  const on = world("example.org/v1");
  on.put("routes", route("default", "web", "web.example", "web"));
  on.put("routes", route("default", "api", "api.example", "api"));
  return on;
}

interface Place {
  readonly component?: boolean;
  readonly inConfiguration?: boolean;
}

/** The required placeholder for shared `defaults` sections in haproxy.cfg. It renders nothing if there are none. */
const GROUP = "{{ planRegistry.ProfileGroup() }}";

async function rendered(template: string, { component, inConfiguration }: Place): Promise<string | undefined> {
  const configuration = template.includes(GROUP) ? template : `${GROUP}${template}`;
  const templates = {
    "haproxy.cfg": `{{ render "names" }}${inConfiguration ? configuration : '{{ render "example" }}'}`,
    "file:example": component || inConfiguration ? "" : template,
    example: component ? template : "",
    names: '{% shared.Publish("hosts", item.spec.host, item.metadata.name) %}',
  };
  const effects = template.includes("planRegistry") ? ["backendPlan", "publishValue"] : ["publishValue"];
  const base = options(templates);
  const spec = {
    ...base.spec,
    templateSnippets: {
      example: component ? { incremental: { source: "routes", effects, consumes: ["names"] } } : {},
      names: { incremental: { source: "routes", group: "names", effects: ["publishValue"] } },
    },
  };
  const plan = await planOf(service(templates, { spec, dataplane: dataplaneOf({}) }), filled());
  return text(plan, component || inConfiguration ? "haproxy.cfg" : "general/example");
}

for (const fn of providedFamilies.flatMap((family) => family.functions)) {
  for (const [template, output] of fn.examples) {
    test(`the documented example of ${fn.name} renders its documented output: ${template}`, async () => {
      assert.is(await rendered(template, fn), output);
    });
  }
}

test("every method of the template global planRegistry has an example in its documentation", () => {
  const registry = providedFamilies.flatMap(({ functions }) =>
    functions.filter(({ name }) => name.startsWith("planRegistry.")),
  );
  assert.is.not(registry.length, 0);
  for (const { name, examples } of registry) assert.is.not(examples.length, 0, name);
});

test("every template global and each of its methods is documented", () => {
  const documented = new Set(providedFamilies.flatMap((family) => family.functions.map((fn) => fn.name)));
  const types = hostTypes(new Map());
  for (const [name, { type }] of Object.entries({ ...GLOBALS.root, ...GLOBALS.component })) {
    const own = types[type];
    const members = [...Object.keys(own?.methods ?? {}), ...Object.keys(own?.members ?? {})];
    if (members.length === 0 && own === undefined) assert.ok(documented.has(name), name);
    for (const member of members) assert.ok(documented.has(`${name}.${member}`), `${name}.${member}`);
  }
  for (const method of Object.keys(types["Store"]?.methods ?? {})) {
    assert.ok(documented.has(`resources.ALIAS.${method}`), method);
  }
});

test.run();
