import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import { cpSync, existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join, resolve } from "node:path";
import { test } from "uvu";
import { parse } from "yaml";
import manifest from "../../../package.json" with { type: "json" };
import { checkRegistry, setImageRepository } from "../../../tools/release/registry.ts";
import { setVersion, VERSION_PATTERNS } from "../../../tools/release/version.ts";

const root = resolve(import.meta.dirname, "../../..");
const files = Object.keys(VERSION_PATTERNS);
let copy;
const read = (file, folder = copy) => readFileSync(join(folder, file), "utf8");

test.before.each(() => {
  copy = mkdtempSync(join(tmpdir(), "haptic-version-"));
  for (const file of files) cpSync(join(root, file), join(copy, file));
});
test.after.each(() => rmSync(copy, { recursive: true }));

test("every file that states the release version agrees with package.json", () =>
  assert.deepEqual(setVersion(copy, manifest.version), []));

test("setting a release version updates every file that states it, and changes nothing else", () => {
  const version = "98.7.6-rc.1";
  assert.deepEqual(setVersion(copy, version), files);
  const chart = parse(read("charts/haptic/Chart.yaml"));
  const lock = JSON.parse(read("package-lock.json"));
  for (const stated of [chart.version, chart.appVersion, lock.version, lock.packages[""].version]) {
    assert.equal(stated, version);
  }
  for (const file of files) assert.equal(read(file).replaceAll(version, manifest.version), read(file, root), file);
  assert.equal(read("package-lock.json").split(version).length, 3);
});

test("the release tool rejects an invalid version number", () => {
  for (const version of ["", "v1.2.3", "1.2", "01.2.3", "1.2.3+build", "1.2.3-", "1.2.3-01", "1.2.3\n", "$&"]) {
    assert.throws(() => setVersion(copy, version), /is not a version/, version);
  }
});

test("setting the release version fails and leaves package.json unchanged if the Dockerfile contains no version to replace", () => {
  writeFileSync(join(copy, "Dockerfile"), "FROM scratch\n");
  assert.throws(() => setVersion(copy, "98.7.6"), /Dockerfile states no version/);
  assert.equal(read("package.json"), read("package.json", root));
});

test("the release command reports a bad platform, registry or output folder, or missing tools before it writes files", () => {
  const output = join(copy, "new");
  const cases = [
    [["--output", output, "--platform", "linux/amd64,linux/sparc"], /"linux\/sparc" is not supported/],
    [["--output", join(copy, "Dockerfile")], /Dockerfile is not a folder/],
    [["--output", output, "--registry", "oci://example.com"], /--registry: "oci:\/\/example.com" is not/],
    [["--output", copy], /is not empty/],
    [["--output", output, "--platform", "linux/amd64,linux/arm64/v8"], /Not found on PATH: git, helm, buildah/],
  ];
  for (const [flags, message] of cases) {
    const args = [join(root, "tools/release/release.ts"), manifest.version, ...flags];
    const { status, stderr } = spawnSync(process.execPath, args, { env: { PATH: copy }, encoding: "utf8" });
    assert.match(stderr, message);
    assert.equal(status, 1);
    assert.ok(!existsSync(output));
  }
});

test("the Dockerfile and .dockerignore include every script that the bundler runs", () => {
  const tools = ["tools/bundle.ts", ...read("tools/bundle.ts", root).match(/tools\/[\w/-]+\.ts/g)];
  const copied = read("Dockerfile")
    .match(/^COPY .*/gm)
    .join(" ")
    .split(" ");
  for (const tool of tools) {
    assert.ok(copied.includes(tool), `Dockerfile lacks ${tool}`);
    assert.ok(read(".dockerignore", root).includes(`!${tool}\n`), `.dockerignore lacks ${tool}`);
  }
});

test("a registry is a host with an optional port and a path in lower case", () => {
  for (const good of ["ghcr.io/some-owner", "localhost:5000", "example.com/a/b_c"]) checkRegistry(good);
  for (const bad of ["", "ghcr.io/Owner", "ghcr.io/", "ghcr.io/a:1", "ghcr.io/a b", "ghcr.io/a\n"]) {
    assert.throws(() => checkRegistry(bad), /is not a registry/, bad);
  }
});

test("a published chart's values differ only in the image repository", () => {
  const before = read("charts/haptic/values.yaml", root);
  const after = setImageRepository(before, "ghcr.io/example");
  assert.equal(parse(after).image.repository, "ghcr.io/example/haptic");
  assert.equal(after.replace("ghcr.io/example/haptic", ""), before);
});

test.run();
