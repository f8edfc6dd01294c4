import { chmodSync, cpSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join, relative } from "node:path";
import { test } from "uvu";
import * as assert from "uvu/assert";
import { HaproxyNotFoundError } from "../../../../src/common/errors.ts";
import { loadsLua } from "../../../../src/adapters/haproxy/binary/inspect.ts";
import { summarizeRejection } from "../../../../src/adapters/haproxy/index.ts";
import { locateHaproxy } from "../../../../src/adapters/haproxy/binary/locate.ts";

const folder = mkdtempSync(join(tmpdir(), "haptic-locate-"));
test.after(() => rmSync(folder, { recursive: true }));

/** Creates an executable named haproxy that reports the given version. */
function pretending(version: string, features = "+LUA"): string {
  const path = join(mkdtempSync(join(folder, "bin-")), "haproxy");
  writeFileSync(path, `#!/bin/sh\necho "HAProxy version ${version} 2020/01/01"\necho "Feature list : ${features}"\n`);
  chmodSync(path, 0o755);
  return path;
}

async function locate(
  wanted: string | undefined,
  environment: Record<string, string>,
  needsLua = false,
): Promise<[string, string, string[]]> {
  const lines: string[] = [];
  const found = await locateHaproxy({
    wanted,
    needsLua,
    environment: { HOME: folder, HAPTIC_NO_DOWNLOAD: "1", ...environment },
    say: (line) => lines.push(line),
  });
  return [found.path, found.source, lines];
}

test("an HAProxy binary given on the command line takes precedence over HAPTIC_HAPROXY, which takes precedence over PATH", async () => {
  const newer = pretending("3.3.1");
  const older = pretending("3.1.0");
  const named = pretending("3.4.7");
  const environment = { HAPTIC_HAPROXY: newer, PATH: dirname(older) };
  assert.equal((await locate(named, environment)).slice(0, 2), [named, "flag"]);
  assert.equal((await locate(undefined, environment)).slice(0, 2), [newer, "environment"]);
  assert.equal((await locate(undefined, { PATH: dirname(older) })).slice(0, 2), [older, "path"]);
});

test("a branch that was never tested is used with one warning, wherever it was found", async () => {
  for (const version of ["3.1.9", "3.3.21", "3.5.2", "3.6-dev2", "3.40.0", "4.0.0"]) {
    const path = pretending(version);
    const warning = `warning: ${path} is HAProxy ${version}, a branch that HAPTIC is not tested with. Use one of 3.4, 3.2, 3.0`;
    assert.equal(await locate(path, {}), [path, "flag", [warning]]);
    assert.equal(await locate(undefined, { HAPTIC_HAPROXY: path }), [path, "environment", [warning]]);
    assert.equal(await locate(undefined, { PATH: dirname(path) }), [path, "path", [warning]]);
  }
  for (const version of ["3.0.35", "3.2.26-1~bpo13+1", "3.4.11"]) {
    assert.equal((await locate(pretending(version), {}))[2], []);
  }
});

test("an HAProxy on PATH that is too old is skipped with a message", async () => {
  const old = pretending("2.6.12");
  const good = pretending("3.2.0");
  const [path, , lines] = await locate(undefined, { PATH: `${dirname(old)}:${dirname(good)}` });
  assert.is(path, good);
  assert.match(lines.join("\n"), `${old} is HAProxy 2.6.12`);
});

test("the cache under XDG_CACHE_HOME supplies the requested HAProxy version, or else its newest", async () => {
  const XDG_CACHE_HOME = join(folder, "cache");
  const cached = (branch: string) => join(XDG_CACHE_HOME, `haptic/haproxy-${branch}/sbin/haproxy`);
  for (const branch of ["3.0", "3.2"]) cpSync(pretending(`${branch}.1`), cached(branch));
  assert.equal(await locate("3.0", { XDG_CACHE_HOME }), [cached("3.0"), "cache", []]);
  assert.equal(await locate(undefined, { XDG_CACHE_HOME }), [cached("3.2"), "cache", []]);
  assert.match(await locate("3.4", { XDG_CACHE_HOME }).catch(String), "HAProxy 3.4 was not found");
});

test("a build without Lua is used only for templates that need none", async () => {
  const plain = pretending("3.4.9", "-LUA +OPENSSL");
  const withLua = pretending("3.2.0");
  const PATH = `${dirname(plain)}:${dirname(withLua)}`;
  const problem = `${plain} is HAProxy 3.4.9 built without Lua, which the templates need`;
  assert.equal(await locate(undefined, { PATH }), [plain, "path", []]);
  assert.equal(await locate(undefined, { PATH }, true), [withLua, "path", [`${problem}: not used`]]);
  assert.match(await locate(plain, { PATH }, true).catch(String), `--haproxy: ${problem}`);
  assert.match(await locate(undefined, { PATH: dirname(plain) }, true).catch(String), problem);
});

test("templates need Lua if they load it outside comments and tests", () => {
  assert.ok(loadsLua({ templateSnippets: { a: { template: "global\n  lua-load-per-thread a.lua" } } }));
  assert.not(loadsLua({ haproxyConfig: { template: "# lua-load a.lua" }, validationTests: { a: "lua-load" } }));
});

test("the alerts of a build without Lua are reduced to their cause", () => {
  const alert = (section: string) =>
    `[ALERT]    (7) : config : parsing [haproxy.cfg:3] : unknown keyword 'lua-load' in '${section}' section\n`;
  assert.match(summarizeRejection(alert("global")).message, /^this HAProxy was built without Lua[^\n]*$/);
  assert.match(summarizeRejection(alert("backend")).message, "unknown keyword");
});

test("a configured HAProxy binary that is missing, too old or another program is reported with its path", async () => {
  for (const [wanted, environment] of [
    ["/nonexistent/haproxy", {}],
    [pretending("2.8.0"), {}],
    [undefined, { HAPTIC_HAPROXY: "/bin/true" }],
  ] as const) {
    try {
      await locate(wanted, environment);
      assert.unreachable("an error was expected");
    } catch (error) {
      assert.instance(error, HaproxyNotFoundError);
      assert.match((error as Error).message, wanted ?? "/bin/true");
    }
  }
});

test("searching PATH for an HAProxy 3.2 binary picks version 3.2.4, not 3.20.1", async () => {
  const other = pretending("3.20.1");
  const matching = pretending("3.2.4");
  assert.equal(await locate("3.2", { PATH: `${dirname(other)}:${dirname(matching)}` }), [matching, "path", []]);
});

test("a relative path or bare name of the HAProxy binary is resolved to an absolute path", async () => {
  const absolute = pretending("3.2.4");
  const path = relative(process.cwd(), absolute);
  assert.is((await locate(path, {}))[0], absolute);
  assert.is((await locate(undefined, { HAPTIC_HAPROXY: path }))[0], absolute);
  assert.is((await locate(undefined, { PATH: dirname(path) }))[0], absolute);
  assert.is((await locate("haproxy", { PATH: dirname(path) }))[0], absolute);
});

test.run();
