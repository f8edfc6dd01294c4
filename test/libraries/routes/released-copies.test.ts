/** Copies from earlier releases that would lose a guard do not load. */
import { test } from "uvu";
import * as assert from "uvu/assert";
import { assembleAndCheck, EMPTY_CONFIG, withBundledLibraries } from "../../../src/engine/config/index.ts";
import { snippetsOf, toSnippets } from "../../support/released-snippets.ts";
import { withEdge } from "./site.ts";

const [v2, v4, v7] = await Promise.all([snippetsOf("0.2.0"), snippetsOf("0.4.0"), snippetsOf("0.7.0")]);

test("a copy of a snippet whose contract has changed is rejected with its successor", () => {
  const copies = { ...v2("annotation-policy-400-authorize"), ...v4("util-shared-ownership") };
  const spec = { templateSnippets: toSnippets(copies) };
  const { config, libraries } = withBundledLibraries(["shared-address"], { ...EMPTY_CONFIG, spec });
  const { problems } = assembleAndCheck(
    config,
    libraries.map(({ object }) => object),
  );
  assert.is(problems.length, 2);
  assert.match(problems[0].message, "annotation-policy-400-authorization");
  assert.match(problems[1].message, "util-shared-decision");
});

for (const [name, missing] of [
  ["util-route-guards", "route-guard-request-900-allow-list"],
  ["route-guard-auth-300-jwt", "util-former-names"],
]) {
  test(`a copy of ${name} from 0.7.0 does not compile`, async () => {
    const render = async () => withEdge({ snippets: v7(name) }).render();
    assert.match(await render().then(() => "It renders", String), missing);
  });
}

test.run();
