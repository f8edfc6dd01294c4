import * as fc from "fast-check";
import { test } from "uvu";
import * as assert from "uvu/assert";
import { ISOLATED_TESTS_ANNOTATION } from "../../src/engine/config/names.ts";
import { createController } from "../../src/controller/compose.ts";
import { isFullTier, testSeed } from "../support/tier.ts";
import { makeWorld, NAMESPACE, planOf } from "./world.ts";

const CONFIG = "main";
const LIBRARIES = ["base", "waf"];
const MEMBERS = [...LIBRARIES, "config"];

/**
 * A release writes its libraries and configuration in any order. It may be cut short, and may overlap with deletions
 * and relists.
 */
const release = fc.record({
  revision: fc.constantFrom("1", "2", "3"),
  order: fc.shuffledSubarray([...MEMBERS, "delete", "relist"], { minLength: 3 }),
  gapMs: fc.constantFrom(0, 20, 300),
});

test("while HAProxyTemplateLibraries are upgraded one by one, HAProxy never gets a mix of old and new templates", async () => {
  const property = fc.asyncProperty(fc.array(release, { minLength: 2, maxLength: 6 }), async (releases) => {
    const world = makeWorld(1);
    const agent = world.addPod("one");
    const write = (member: string, revision: string): void => {
      const templateSnippets = { [member]: { template: revision } };
      const config = world.api.at("haproxytemplateconfigs", CONFIG);
      if (member === "relist") {
        world.api.relist();
      } else if (member === "delete") {
        world.api.remove("haproxytemplatelibraries", "waf");
      } else if (member === "config") {
        world.api.put("haproxytemplateconfigs", {
          ...config,
          spec: { ...config.spec, templateSnippets, libraryRefs: LIBRARIES.map((name) => ({ name, revision })) },
        });
      } else {
        world.api.put("haproxytemplatelibraries", {
          apiVersion: config.apiVersion,
          kind: "HAProxyTemplateLibrary",
          metadata: { name: member, namespace: NAMESPACE },
          spec: { revision, templateSnippets },
        });
      }
    };
    const compiled: string[] = [];
    const { compile } = world.ports({});
    for (const member of MEMBERS) write(member, "0");
    world.controller = createController(
      world.ports({
        compile: (assembled, signal) => {
          const template = MEMBERS.map((name) => assembled.spec.templateSnippets[name]?.template).join();
          compiled.push(template);
          return compile({ ...assembled, spec: { ...assembled.spec, haproxyConfig: { template } } }, signal);
        },
      }),
    );
    await world.advance(500);
    const consistent = ["0", "1", "2", "3", "4"].map((revision) => MEMBERS.map(() => revision).join());
    const plans = consistent.map((template) => planOf(template, []).id);
    for (const { revision, order, gapMs } of [...releases, { revision: "4", order: MEMBERS, gapMs: 500 }]) {
      for (const member of order) {
        write(member, revision);
        await world.advance(gapMs);
        assert.ok(plans.includes(agent.applied));
      }
    }
    assert.equal(
      compiled.filter((template) => !consistent.includes(template)),
      [],
    );
    assert.is(agent.applied, plans.at(-1));
    await world.close();
  });
  await fc.assert(property, { seed: testSeed(7), numRuns: isFullTier ? 300 : 20 });
});

test("a replaced snippet is logged, a colliding ACL has an Event until it is corrected, and a removed snippet is rejected", async () => {
  const world = makeWorld(1);
  world.addPod("one");
  const { apiVersion } = world.api.at("haproxytemplateconfigs", CONFIG);
  world.api.put("haproxytemplatelibraries", {
    apiVersion,
    kind: "HAProxyTemplateLibrary",
    metadata: { name: "base", namespace: NAMESPACE, annotations: { [ISOLATED_TESTS_ANNOTATION]: "true" } },
    spec: {
      revision: "1",
      templatingSettings: { extraContext: { removedSnippets: { former: "rules" } } },
      templateSnippets: {
        http: { template: 'frontend http\n  acl secure ssl_fc\n{{ render "rules" }}' },
        rules: { template: "# none" },
      },
    },
  });
  const write = (templateSnippets: object): void => {
    const config = world.api.at("haproxytemplateconfigs", CONFIG);
    const spec = { ...config.spec, templateSnippets, libraryRefs: [{ name: "base", revision: "1" }] };
    world.api.put("haproxytemplateconfigs", { ...config, spec });
  };
  const messagesOf = async (wanted: string): Promise<string> => {
    await world.advance(5000);
    const { items } = await world.api.list({ apiVersion: "v1", resource: "events" });
    return items.flatMap(({ reason, message }) => (reason === wanted ? message : [])).join("\n");
  };

  write({ rules: { template: "acl secure path /secure" } });
  world.controller = createController(world.ports({}));
  const messages = await messagesOf("ConfigWarning");
  assert.match(messages, /templateSnippets.rules.template: the bundled snippet http .* "secure"/);
  assert.is(world.lines.filter((line) => /"config.override".*"rules"/.test(line)).length, 1);
  assert.is(await messagesOf("Resolved"), "");

  write({});
  assert.match(await messagesOf("Resolved"), "ConfigWarning");

  write({ former: { template: "# own" } });
  await world.advance(5000);
  const { status } = world.api.at("haproxytemplateconfigs", CONFIG);
  assert.match(JSON.stringify(status), /templateSnippets.former: .* successor is rules/);
  await world.close();
});

test.run();
