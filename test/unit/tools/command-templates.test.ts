// runner: tier ci
import assert from "node:assert/strict";
import { test } from "uvu";
import { checkCommand } from "../../../tools/lint/libraries/commands.ts";

test("a command's templates must compile with the libraries, and each of its hooks must run", () => {
  const templateSnippets = {
    "ingress-route-900-valid": { template: "{{ route.id }}" },
    "ingress-route-901-broken": { template: '{% import "util-unknown" %}' },
    "annotation-keys-900-removed": { template: "text" },
    "no-pattern-900-unused": { template: "text" },
  };
  const problems = checkCommand("example", { templateSnippets }, ["default"]);
  assert.deepEqual(
    problems.map((problem) => problem.replace("charts/haptic/files, for example: ", "")),
    [
      'ingress-route-901-broken:1: import path "util-unknown" does not exist',
      "annotation-keys-900-removed: annotation-keys-* is gone; use annotation-read-as-*",
      "no-pattern-900-unused: nothing renders or imports it; rename or delete it",
    ],
  );
});

test.run();
