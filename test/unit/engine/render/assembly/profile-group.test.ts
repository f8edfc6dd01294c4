import { test } from "uvu";
import * as assert from "uvu/assert";
import { planProfile } from "../../../../../src/engine/plan/index.ts";
import { positionProfiles } from "../../../../../src/engine/render/assembly/profile-position.ts";
import { printGroup } from "../../../../../src/engine/render/assembly/profile-text.ts";
import { type Segment, Tokens } from "../../../../../src/engine/render/assembly/segments.ts";
import { groupLayout } from "../../../../../src/engine/render/registry/arguments.ts";

const group: Segment = { kind: "profiles", layout: {} };
const target: Segment = { kind: "profile-target" };
const moves = (between: Segment, after: Segment = "backend b\n"): boolean =>
  positionProfiles([group, "frontend f\n", between, target, after]).indexOf(group) > 0;

test("profiles move past sections that do not depend on them", () => {
  assert.ok(moves("# defaults haptic-be-1\n.if 1\nuserlist u\n.else\n.endif\n"));
});

test("profiles stay above whatever may depend on their position", () => {
  for (const text of ["  defaults\n", "backend b from haptic-be-1\n", ".if 0\n", ".else\n"]) {
    assert.not(moves(text), text);
  }
  assert.not(moves({ kind: "mount", snippet: "frontends-900-own" }));
  assert.not(moves("", "# A comment\n  http-request deny\n"));
  assert.is(positionProfiles([group, "  timeout server 1s\n", target])[0], group);
});

test("MoveProfileGroup must follow ProfileGroup, once", () => {
  for (const segments of [[target], [target, group], [group, target, target]]) {
    assert.throws(() => positionProfiles(segments), /no profile group to move/);
  }
});

test("a profile leaves out a common line only if its settings stay the same", () => {
  const print = (...lines: string[]): string[] => {
    const profile = planProfile("p", ["defaults p", ...lines, ""].join("\n"));
    return printGroup([profile], new Map(), { common: ["mode http", "http-reuse safe"] }, "")
      .split("\n")
      .slice(3, -1);
  };
  const header = "defaults p from haptic-be-common";
  assert.equal(print("mode http", "http-reuse safe", "http-reuse always"), [header, "http-reuse always"]);
  const restored = ["http-reuse never", "http-reuse safe"];
  assert.equal(print("mode http", ...restored), [header, ...restored]);
  for (const lines of [["mode http"], ["mode http", ".if 0", "http-reuse safe", ".endif"]]) {
    assert.equal(print(...lines), ["defaults p", ...lines]);
  }
});

test("a layout rejects lines that cannot be shared, and keeps a purpose on one line", () => {
  const tokens = new Tokens("n");
  for (const common of [["http-request deny"], ["mode http", "mode tcp"], ["mode http\nretries 1"]]) {
    assert.throws(() => groupLayout({ common }, tokens), /cannot share/);
  }
  assert.is(groupLayout({ purpose: "a\n  retries 1" }, tokens).purpose, "a retries 1");
});

test.run();
