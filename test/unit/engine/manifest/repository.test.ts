import assert from "node:assert/strict";
import { mkdirSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { test } from "uvu";
import { loadRepository } from "../../../../src/engine/config/index.ts";

const root = mkdtempSync(join(tmpdir(), "haptic-repository-"));
const object = (name: string): string => `apiVersion: v1\nkind: Service\nmetadata: {name: ${name}}\n`;
const files = {
  "repo/top.yaml": object("top"),
  "repo/renovate.json": '{"extends": []}',
  "repo/tsconfig.json": "{ // comment\n[",
  "repo/.github/ci.yaml": "on: push",
  "repo/apps/shop.yaml/web.yml": object("shop"),
  "repo/apps/patch.yaml": "- {op: remove, path: /spec}",
  "repo/chart/Chart.yaml": "apiVersion: v2\nname: chart",
  "repo/chart/values.yaml": "kind: DaemonSet",
  "repo/chart/templates/web.yaml": "apiVersion: v1\n{{ if .Values.a }}",
  "broken/syntax.yaml": "apiVersion: v1\nkind: [",
  "broken/unnamed.yaml": "apiVersion: v1\nkind: Service\nspec: {}",
};
for (const [name, text] of Object.entries(files)) {
  mkdirSync(dirname(join(root, name)), { recursive: true });
  writeFileSync(join(root, name), text);
}
symlinkSync("..", join(root, "repo/apps/loop"));

function read(recursive: boolean, ...paths: string[]): Record<"names" | "problems" | "notes", string[]> {
  const { objects, problems, notes } = loadRepository(
    paths.map((path) => join(root, path)),
    recursive,
  );
  return {
    names: objects.map(({ object }) => object.metadata.name),
    problems: problems.map(({ object }) => object.replace(`${root}/`, "")).sort(),
    notes: notes.map((note) => note.replaceAll(`${root}/repo/`, "").split(": ")[1]!),
  };
}

test("a repository is read recursively, each file once, and what holds no manifest is named", () => {
  assert.deepEqual(read(true, "repo"), {
    names: ["shop", "top"],
    problems: [],
    notes: ["chart", "apps/patch.yaml, chart/Chart.yaml, chart/values.yaml, renovate.json, tsconfig.json"],
  });
});

test("without recursion, the subdirectories that were not read are named", () => {
  assert.deepEqual(read(false, "repo").names, ["top"]);
  assert.equal(read(false, "repo").notes[0], "apps, chart");
  assert.equal(read(false, "repo", "repo/chart").notes[0], "apps");
});

test("a broken manifest, a missing path and a named file without objects stay errors", () => {
  assert.deepEqual(read(true, "broken", "absent", "repo/renovate.json").problems, [
    "absent",
    "broken/syntax.yaml",
    "broken/unnamed.yaml",
    "repo/renovate.json",
  ]);
});

test.after(() => rmSync(root, { recursive: true }));
test.run();
