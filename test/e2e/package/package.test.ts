// runner: tier full
// Depends on the whole checkout, which it packs.
import { spawn, spawnSync } from "node:child_process";
import { once } from "node:events";
import { appendFileSync, cpSync, existsSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { delimiter, join, relative, resolve } from "node:path";
import { createInterface } from "node:readline";
import { test as base } from "uvu";
import * as assert from "uvu/assert";
import { evaluateFiles, startPlayground } from "../../browser/playground.ts";
import { missingHaproxy, testHaproxy } from "../../support/parts.ts";
import { needing } from "../../support/skip.ts";
import { isFullTier } from "../../support/tier.ts";
import { startLanguageServer } from "../cli/lsp-client.ts";

const test = needing(base, missingHaproxy("3.4"));
const root = resolve(import.meta.dirname, "../../..");
const scratch = mkdtempSync(join(tmpdir(), "haptic-package-"));
const clone = join(scratch, "clone");

/** A user's shell: the system's Node, and nothing from this checkout on PATH. */
const env = {
  ...process.env,
  PATH: process.env["PATH"]!.split(delimiter)
    .filter((folder) => !folder.includes("node_modules"))
    .join(delimiter),
  npm_config_prefer_offline: "true",
  npm_config_audit: "false",
};

const binary = (project: string) => join(project, "node_modules/.bin/haptic");

function run(cwd: string, program: string, ...args: string[]): string {
  const { status, stdout, stderr } = spawnSync(program, args, { cwd, env, encoding: "utf8" });
  assert.is(status, 0, `${program} ${args.join(" ")}\n${stdout}${stderr}`);
  return stdout.trim().split("\n").at(-1)!;
}

/** Adds a validation test to the installed example, so that `dev` has to start the bundled test process. */
function addValidationTest(project: string) {
  const file = join(project, "node_modules/haptic/examples/ingress/config.yaml");
  appendFileSync(file, "  validationTests: {valid: {assertions: [{type: haproxy_valid}]}}\n");
  assert.match(run(project, binary(project), "validate", "-f", file, `--haproxy=${testHaproxy("3.4")}`), "1 passed");
}

/** The packaged `explain` must find the bundled libraries and trust their Lua scripts without `--run-lua`. */
function checkExplain(project: string) {
  const args = ["explain", "http://none.test/", "--library=default", `--haproxy=${testHaproxy("3.4")}`];
  const { stdout, stderr } = spawnSync(binary(project), args, { cwd: project, env, encoding: "utf8" });
  assert.match(stdout, /HAProxy answers 404\nCause: +No rule on this listener has the host none.test/, stderr);
}

/** The live page's Routes view runs `explain` in a separate process, which has its own bundle. */
async function checkRoutesView(project: string) {
  const args = ["dev", "--pods=1", `--haproxy=${testHaproxy("3.4")}`];
  const dev = spawn(binary(project), args, { cwd: project, env, stdio: ["ignore", "pipe", "inherit"] });
  const exited = once(dev, "exit");
  try {
    let origin;
    for await (const line of createInterface(dev.stdout)) {
      origin = /web UI: (http:\/\/[^/]+)/.exec(line)?.[1];
      if (origin !== undefined) break;
    }
    dev.stdout.resume();
    assert.ok(origin, "haptic dev printed no address of the web UI");
    const response = await fetch(`${origin}/live/api/explain`, {
      method: "POST",
      headers: { origin, "content-type": "application/json" },
      body: JSON.stringify({ url: "http://none.test/", method: "GET" }),
    });
    const answer = await response.json();
    assert.equal([answer.status, answer.cause?.reason], [404, "no_host"], JSON.stringify(answer));
  } finally {
    dev.kill();
    await exited;
  }
}

async function checkPlayground(project: string) {
  const command = [binary(project)];
  const { url, stop } = await startPlayground([`--haproxy=${testHaproxy("3.4")}`], command, { cwd: project, env });
  try {
    assert.match(await (await fetch(`${url}main.js`)).text(), "cm-editor");
    const [{ files }] = await (await fetch(`${url}workspaces`)).json();
    const { checked, tested } = await evaluateFiles(url, files);
    assert.equal([checked.accepted, tested.tests[0].state], [true, "passed"]);
  } finally {
    await stop();
  }
}

async function checkLanguageServer(project: string) {
  const server = await startLanguageServer([binary(project)], { cwd: project, env });
  try {
    const file = join(project, "values.yaml");
    const values = `controller:\n  config:\n    templateSnippets:\n      global-top-900-a:
        template: '{% import "util-escape" for Quo‸te %}{{ nmae }}'\n`;
    const [{ uri }] = await server.request("definition", file, values);
    assert.match(uri, "/node_modules/haptic/charts/");
    assert.match((await server.diagnose(file, values.replace("‸", "")))[0].message, "undefined: nmae");
  } finally {
    await server.stop();
  }
}

async function installAndServe(source: string) {
  const project = mkdtempSync(join(scratch, "project-"));
  writeFileSync(join(project, "package.json"), "{}");
  run(project, "npm", "install", source);
  for (const file of ["docs/README.md", "charts/haptic/Chart.yaml", "dist/live/index.html"]) {
    assert.ok(existsSync(join(project, "node_modules/haptic", file)), `the package lacks ${file}`);
  }
  addValidationTest(project);
  const result = JSON.parse(run(project, binary(project), "dev", "--once", `--haproxy=${testHaproxy("3.4")}`));
  assert.equal([result.ok, result.failed, result.reloads], [true, 0, 0]);
  assert.ok(result.requests >= 1_000);
  await checkPlayground(project);
  return project;
}

// Equivalent to a fresh clone, but with uncommitted changes.
test.before(() => {
  const filter = (path: string) => ![".git", "node_modules", "dist"].includes(relative(root, path));
  cpSync(root, clone, { recursive: true, verbatimSymlinks: true, filter });
  // Only the full tier has the prepare hook install the packages again.
  if (!isFullTier) return symlinkSync(join(root, "node_modules"), join(clone, "node_modules"));
  run(clone, "git", "init");
  run(clone, "git", "add", "--all");
  run(clone, "git", "-c", "user.name=test", "-c", "user.email=test@example.com", "commit", "-qm", "Snapshot");
});
base.after(() => rmSync(scratch, { recursive: true, force: true }));

if (isFullTier) test("the npm package installed from git serves traffic", () => installAndServe(`git+file://${clone}`));

test("the npm tarball packed in a fresh clone serves traffic and runs `haptic explain`", async () => {
  const project = await installAndServe(join(clone, run(clone, "npm", "pack", "--silent")));
  checkExplain(project);
  await checkLanguageServer(project);
  await checkRoutesView(project);
});

test.run();
