/** Tests that the artifacts of `npm run release` install outside the checkout and serve traffic. */
// runner: limit 1800 s
import assert from "node:assert/strict";
import { execFile } from "node:child_process";
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { delimiter, join, resolve } from "node:path";
import { promisify } from "node:util";
import { test as base } from "uvu";
import manifest from "../../../package.json" with { type: "json" };
import { localBuildFlags, storeEnvironment } from "../../parts/images.ts";
import { kubernetesFolder } from "../../parts/programs.ts";
import { provideNode } from "../../parts/real-node.ts";
import { testHaproxy } from "../../support/parts.ts";
import { needing } from "../../support/skip.ts";
import { Release, until } from "./release.ts";

const test = needing(base, (await provideNode())?.reason);
const root = resolve(import.meta.dirname, "../../..");
const { version } = manifest;
const scratch = mkdtempSync(join(tmpdir(), "haptic-artifacts-"));
const output = join(scratch, "release");
const release = new Release();

/** A user's PATH: the system's Node.js, and nothing from this checkout. */
const PATH = [kubernetesFolder(), ...process.env.PATH.split(delimiter)]
  .filter((folder) => !folder.includes("node_modules"))
  .join(delimiter);

async function run(cwd, [program, ...args], variables = {}) {
  const env = { ...process.env, PATH, npm_config_prefer_offline: "true", npm_config_audit: "false", ...variables };
  return (await promisify(execFile)(program, args, { cwd, env, maxBuffer: 1 << 26 })).stdout.trim();
}

test.before(async () => {
  const flags = (await localBuildFlags()).map((flag) => `--build-flag=${flag}`);
  const command = ["npm", "run", "-s", "release", "--", version, `--output=${output}`, ...flags];
  await run(root, command, await storeEnvironment(scratch));
});
base.after(async () => {
  await release.stop();
  rmSync(scratch, { recursive: true, force: true });
});

test("a release's SHA256SUMS file verifies its SBOM, npm package, Helm chart and container image", async () => {
  assert.deepEqual((await run(output, ["sha256sum", "--check", "SHA256SUMS"], { LC_ALL: "C" })).split("\n"), [
    `haptic-${version}.cdx.json: OK`,
    `haptic-${version}.tgz: OK`,
    `haptic-chart-${version}.tgz: OK`,
    `haptic-image-${version}.tar: OK`,
  ]);
});

test("a release's SBOM lists every runtime dependency in package.json at its pinned version", () => {
  const { metadata, components } = JSON.parse(readFileSync(join(output, `haptic-${version}.cdx.json`), "utf8"));
  assert.equal(metadata.component.purl, `pkg:npm/haptic@${version}`);
  const listed = new Set(components.map((component) => component["bom-ref"]));
  const wanted = { ...manifest.dependencies, ...manifest.optionalDependencies };
  for (const [name, pinned] of Object.entries(wanted)) assert.ok(listed.has(`${name}@${pinned}`), name);
});

test("the released npm package installs, and its `haptic dev` serves requests without a failure", async () => {
  const project = join(scratch, "project");
  mkdirSync(project);
  writeFileSync(join(project, "package.json"), "{}");
  await run(project, ["npm", "install", join(output, `haptic-${version}.tgz`)]);
  const haptic = (...args) => run(project, ["node_modules/.bin/haptic", ...args]);
  assert.ok((await haptic("version")).includes(version));
  const result = JSON.parse((await haptic("dev", "--once", `--haproxy=${testHaproxy("3.4")}`)).split("\n").at(-1));
  assert.deepEqual([result.ok, result.failed], [true, 0]);
  assert.ok(result.requests >= 1_000);
});

test("the released Helm chart deploys the image of the same version, and an Ingress is served", async () => {
  const image = `localhost/haptic:${version}`;
  await release.startWith([join(output, `haptic-image-${version}.tar`)]);
  // The application of web.yaml runs the same image under the tests' usual tag.
  await release.node.exec(["ctr", "-n", "k8s.io", "images", "tag", image, "localhost/haptic:test"]);
  await release.helm("install", join(output, `haptic-chart-${version}.tgz`), "--set=image.repository=localhost/haptic");
  await release.untilAllPodsRun(image);
  await until("the Ingress is served", async () => (await release.curl()).includes("hello"));
});

test.run();
