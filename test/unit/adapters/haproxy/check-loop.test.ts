// runner: tier ci
// runner: needs haproxy
import { spawn } from "node:child_process";
import { once } from "node:events";
import { mkdtempSync, readdirSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { test } from "uvu";
import * as assert from "uvu/assert";
import { createChecker, createSpawner } from "../../../../src/adapters/haproxy/index.ts";
import { cutBlocks, planFile } from "../../../../src/engine/plan/index.ts";
import { testHaproxy } from "../../../support/parts.ts";
import { until } from "../../../support/poll.ts";
import { haproxyVersions } from "../../../support/tier.ts";

const parent = mkdtempSync(join(tmpdir(), "check-loop-"));
const spawner = createSpawner();
const { signal: never } = new AbortController();
test.after(() => spawner.close().then(() => rmSync(parent, { recursive: true })));

const BASE = "global\n default-path config\nfrontend f\n mode http\n timeout client 1s\n bind 127.33.1.1:18080\n";
const files = (more = "", entry = "10.0.0.1") => [
  planFile("haproxy.cfg", "config", cutBlocks(`${BASE} http-request deny if { src -f maps/a.map }\n${more}`)),
  planFile("maps/a.map", "map", cutBlocks(`${entry}\n`)),
];

/** The processes whose command line contains one of this test's check directories. */
const processes = () =>
  readdirSync("/proc").filter((pid) => {
    try {
      return readFileSync(`/proc/${Number(pid)}/cmdline`, "utf8").includes(`${parent}/haptic-check-`);
    } catch {
      return false;
    }
  });

for (const version of haproxyVersions) {
  test(`a prestarted HAProxy ${version} validates configurations with the same results as a new process`, async () => {
    const [plain, prestarted] = [false, true].map((prestart) =>
      createChecker({ binary: testHaproxy(version), spawner, parent, prestart }),
    );
    const large = `# ${"x".repeat(100)}\n`.repeat(5_000);
    const verdicts = [];
    for (const each of [
      files(),
      files("nonsense\n"),
      files("", "nonsense"),
      files(`${large}nonsense\n`),
      files(large),
    ]) {
      const [expected, actual] = await Promise.all([plain, prestarted].map((checker) => checker.check(each, never)));
      assert.equal([actual.accepted, actual.message], [expected.accepted, expected.message]);
      verdicts.push(actual.accepted);
    }
    assert.equal(verdicts, [true, false, false, false, true]);
    await Promise.all([plain.close(), prestarted.close()]);
    await until("no process is left", () => processes().length === 0);
  });
}

test("a prestarted HAProxy that hangs during validation is killed, and the next check succeeds", async () => {
  const checker = createChecker({ binary: testHaproxy("3.4"), spawner, parent, prestart: true });
  const script = planFile("loop.lua", "general", cutBlocks("while true do end\n"));
  const hanging = checker.check([...files("global\n lua-load loop.lua\n"), script], AbortSignal.timeout(300));
  assert.is(await hanging.catch(({ name }) => name), "TimeoutError");
  assert.ok((await checker.check(files(), never)).accepted);
  await checker.close();
  await until("no process is left", () => processes().length === 0);
});

test("with a missing HAProxy binary, a check throws instead of reporting the configuration as invalid", async () => {
  const checker = createChecker({ binary: "/no/such/haproxy", spawner, parent, prestart: true });
  assert.match(await checker.check(files(), never).catch(String), "cannot be started");
  await checker.close();
});

test("the HAProxy process prestarted for validation exits when the controller is killed", async () => {
  const module = new URL("../../../../src/adapters/haproxy/index.ts", import.meta.url).href;
  const options = JSON.stringify({ binary: testHaproxy("3.4"), parent, prestart: true });
  const owner = spawn(process.execPath, [
    "--input-type=module",
    "--eval",
    `import { createChecker } from "${module}";
     await createChecker(${options}).check([{ path: "haproxy.cfg", blocks: [], digest: "" }], new AbortController().signal);
     console.log("checked");`,
  ]);
  await once(owner.stdout, "data");
  await until("the next HAProxy waits", () => processes().length === 3);
  owner.kill("SIGKILL");
  await until("no process is left", () => processes().length === 0);
});

test.run();
