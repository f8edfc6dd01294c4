import { test } from "uvu";
import * as assert from "uvu/assert";
import {
  findInheritedAccesses,
  listAssignedSettings,
  renameSettings,
} from "../../../../../src/engine/config/own-annotations/accesses.ts";

const reads = (text) => findInheritedAccesses(text).map(({ setting }) => setting);

test("text, strings and comments neither read a setting nor get renamed", () => {
  const text = 'settings.retries {{ "s.retries" }} {# {# s.retries #} s.retries #}';
  assert.equal(reads(text), []);
  assert.is(renameSettings(text, ["retries"]), text);
});

test("a setting is found and renamed after an operator, and between quotes of the output", () => {
  for (const text of ["{{ 10/s.retries }}", "{{ -s.retries }}", 'set-header X "{{ s["retries"] }}"']) {
    assert.equal(reads(text), ["retries"], text);
    assert.is(renameSettings(text, ["retries"]), text.replace("retries", "RETRIES"));
  }
});

test("a local variable hides the inherited settings, but an alias does not", () => {
  assert.equal(reads("{% for s in services %}{{ s.name }}{{ a.settings.retries }}{% end %}"), ["retries"]);
  assert.equal(reads("{% var settings = a.settings %}{{ settings.retries }}"), ["retries"]);
});

test("an assignment and Derive set a setting, but a comparison does not", () => {
  const text = '{%% s.check = s.waf == "on"; Derive(a, "waf", "retries", 3) %%}';
  assert.equal(listAssignedSettings(text), ["check", "retries"]);
});

test.run();
