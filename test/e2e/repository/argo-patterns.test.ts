// runner: tier ci
/** The patterns that select the files of an Argo CD Application. */
import assert from "node:assert/strict";
import { test } from "uvu";
import { application, ingress, OFFICE, Repository } from "./harness.ts";

for (const directory of [{ include: "{shop.yaml}" }, { include: "{shop,cart}.{yaml}" }, { exclude: "{draft*}" }]) {
  test(`braces may hold a single alternative: ${JSON.stringify(directory)}`, async () => {
    using repository = new Repository({
      "shop.yaml": application("shop", { source: { path: "app", directory } }),
      "app/shop.yaml": ingress("shop", OFFICE),
      "app/draft.yaml": ingress("draft"),
    });
    const { allowLists } = await repository.commit({ "app/shop.yaml": ingress("shop") }).render();
    assert.deepEqual(allowLists.default, ["shop 10.0.0.0/8", "shop open"]);
  });
}

test.run();
