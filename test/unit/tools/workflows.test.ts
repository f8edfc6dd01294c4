// runner: tier ci
// runner: needs actionlint
import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import { globSync, readFileSync } from "node:fs";
import { resolve } from "node:path";
import { test } from "uvu";
import { parse } from "yaml";
import manifest from "../../../package.json" with { type: "json" };
import { missingPrograms, programPath } from "../../parts/programs.ts";
import { needing } from "../../support/skip.ts";

const root = resolve(import.meta.dirname, "../../..");
const read = (path: string) => parse(readFileSync(resolve(root, path), "utf8"));
const countFromOne = (items) => items.map((_, index) => index + 1);
const workflows = globSync(".github/workflows/*.yml", { cwd: root }).map((file) => resolve(root, file));

needing(test, missingPrograms("actionlint"))("actionlint accepts the workflows", () => {
  assert.ok(workflows.length > 0);
  const { status, stdout, stderr } = spawnSync(programPath("actionlint"), workflows, { cwd: root, encoding: "utf8" });
  assert.equal(status, 0, stdout + stderr);
});

test("the workflows, .ci/run and the scripts call only scripts that exist", () => {
  const texts = [...workflows, resolve(root, ".ci/run")].map((file) => readFileSync(file, "utf8"));
  const calls = [...[...texts, ...Object.values(manifest.scripts)].join("\n").matchAll(/npm run (?:-s )?([\w:-]+)/g)];
  assert.ok(calls.length > 0);
  for (const [, script] of calls) assert.ok(script in manifest.scripts, script);
});

test("the release workflow builds only after the checks and the full test suite, with no skips allowed", () => {
  const { jobs } = read(".github/workflows/release.yml");
  const commands = jobs.build.needs
    .flatMap((name: string) => Object.values(read(jobs[name].uses).jobs))
    .flatMap(({ steps }) => steps.map(({ run }) => run));
  const { shard, command } = read(".github/workflows/nightly.yml").jobs.full.strategy.matrix;
  const required = new Set([
    ".ci/run --shard ${{ matrix.shard }}/${{ strategy.job-total }}",
    `npm run \${{ matrix.command }} --strict --shard \${{ matrix.shard }}/${shard.length}`,
  ]);
  assert.deepEqual(required.difference(new Set(commands)), new Set());
  assert.deepEqual(command, ["test:full -- --tier release --after-ci", "test:install --"]);
  for (const each of command) assert.ok(each.split(" ")[0] in manifest.scripts, each);
});

test("CI runs every shard", () => {
  const { matrix } = read(".github/workflows/ci.yml").jobs.ci.strategy;
  assert.deepEqual(matrix, { shard: countFromOne(matrix.shard) });
});

test("the full tier runs every shard, with every system package that the manual lists", () => {
  const { strategy, steps } = read(".github/workflows/nightly.yml").jobs.full;
  assert.deepEqual(strategy.matrix, { command: strategy.matrix.command, shard: countFromOne(strategy.matrix.shard) });
  const packagesOf = (text: string) => new Set(/apt-get install (.*\\\n)*.*/.exec(text)[0].split(/\s+/));
  const documented = packagesOf(readFileSync(resolve(root, "docs/development/testing.md"), "utf8"));
  assert.deepEqual(documented.difference(packagesOf(steps.map(({ run }) => run).join("\n"))), new Set());
});

test("only the jobs that publish a built release or site have a token that can write", () => {
  const writers = workflows
    .map(read)
    .flatMap(({ permissions, jobs }) =>
      Object.entries(jobs).filter(([, job]) => Object.values(job.permissions ?? permissions).includes("write")),
    );
  assert.deepEqual(
    writers.map(([name, { needs }]) => [name, needs]),
    [
      ["publish", "build"],
      ["publish", "build"],
    ],
  );
});

test("a CI job runs the README's first commands outside a container", () => {
  const page = readFileSync(resolve(root, "README.md"), "utf8");
  const [, block] = /^```sh\n(.*?)\n```/ms.exec(page);
  const [request] = /(?<=^\$ )curl .*/m.exec(page);
  const { container, steps } = read(".github/workflows/ci.yml").jobs.readme;
  assert.equal(container, undefined);
  // The checkout action does the clone.
  for (const command of [...block.replaceAll(/^git clone .*\n| +#.*/g, "").split("\n"), request]) {
    assert.ok(
      steps.some(({ run }) => run?.includes(command)),
      command,
    );
  }
});

test("updates are proposed for packages, images and actions, and advisories are scanned on a schedule", () => {
  const ecosystems = read(".github/dependabot.yml").updates.map((each) => each["package-ecosystem"]);
  assert.deepEqual(ecosystems.toSorted(), ["docker", "github-actions", "npm"]);
  const { on, jobs } = read(".github/workflows/advisories.yml");
  assert.ok(on.schedule.length > 0);
  assert.ok(jobs.packages.steps.some(({ run }) => run?.startsWith("npm audit")));
});

test("the devcontainer forwards traffic and the live page, but not the Kubernetes API", () => {
  const { forwardPorts, otherPortsAttributes } = read(".devcontainer/devcontainer.json");
  assert.deepEqual([forwardPorts, otherPortsAttributes.onAutoForward], [[8080, 8443, 6060], "ignore"]);
});

test.run();
