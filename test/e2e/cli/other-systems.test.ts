/** macOS is simulated by replacing `process.platform`, and Docker by a script that prints its arguments. */
import { spawnSync } from "node:child_process";
import { mkdtempSync, readdirSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join, resolve } from "node:path";
import { test } from "uvu";
import * as assert from "uvu/assert";
import { findConnection } from "../../../src/adapters/kube/index.ts";

const root = resolve(import.meta.dirname, "../../..");
const folder = mkdtempSync(join(tmpdir(), "haptic-mac-"));
test.after(() => rmSync(folder, { recursive: true }));

const script = (name: string, body: string) => writeFileSync(join(folder, name), `#!/bin/sh\n${body}`, { mode: 0o755 });
script("haproxy", "echo HAProxy version 3.4.9; echo Feature list : -LUA +OPENSSL");
script(
  "login",
  `echo '{"apiVersion":"client.authentication.k8s.io/v1","kind":"ExecCredential","status":{"token":"s3cret"}}'`,
);
script(
  "docker",
  `[ $1 = run ] || exit 0; printf '%s\\n' "$@"; /bin/cp .cache/haptic/kubeconfig-*/config seen 2>&-; exit 7`,
);

function runOnMac(args: string[], environment = {}, program = "src/main.ts") {
  const mac = 'data:text/javascript,Object.defineProperty(process, "platform", { value: "darwin" })';
  const env = { PATH: folder, HOME: folder, NODE_COMPILE_CACHE: process.env["NODE_COMPILE_CACHE"], ...environment };
  return spawnSync(process.execPath, ["--import", mac, join(root, program), ...args], {
    cwd: folder,
    env,
    encoding: "utf8",
  });
}

test("without Node.js 24, the launcher does not suggest the Linux package", () => {
  const { stderr } = runOnMac(["version"], { HAPTIC_NODE: "/bin/false" }, "bin/haptic.mjs");
  assert.match(stderr, "Install Node 24");
  assert.not.match(stderr, "npm ci");
});

test("haptic dev suggests the same command in a container", () => {
  const { status, stderr } = runOnMac(["dev", "--manifests", "my files", "--haproxy", "3.2"], { npm_command: "run" });
  assert.is(status, 1);
  assert.match(stderr, /needs Linux.*\n.*: npx --no -- haptic container dev --manifests 'my files'\n$/);
});

test("a build without Lua is named, and the fix is the same command in a container", () => {
  const { status, stderr } = runOnMac(["explain", "http://demo.localhost/", "--library", "default"]);
  assert.is(status, 1);
  assert.match(
    stderr,
    /^haptic: \S+ is HAProxy 3.4.9 built without Lua.*\n.*: haptic container explain \S+ --library default\n$/,
  );
});

test("haptic container dev publishes traffic and the live page on loopback, and returns the exit code", () => {
  const dev = ["dev", "--manifests", join(folder, "mine"), "--listen-port=8000", "--no-webhook"];
  const { status, stdout } = runOnMac(["container", "--publish=9080:8080", ...dev]);
  assert.is(status, 7);
  const ports = ["9080:8080", "8443:8443", "8000:8000", "6060:6060"];
  assert.equal(
    stdout.match(/(?<=--publish=).*/g),
    ports.map((pair) => `127.0.0.1:${pair}`),
  );
  assert.match(stdout, /\ndev\n--manifests=mine\n--listen-port=8000\n--no-webhook\n--listen=0.0.0.0\n$/);
  assert.not.match(stdout, /KUBECONFIG|--network/);
});

test("the container gets only the selected context, with the token of the host's credential plugin", async () => {
  const exec = {
    apiVersion: "client.authentication.k8s.io/v1",
    command: join(folder, "login"),
    interactiveMode: "Never",
  };
  const kubeconfig = {
    contexts: [{ name: "kind", context: { cluster: "kind", user: "me", namespace: "edge" } }],
    clusters: [{ name: "kind", cluster: { server: "https://127.0.0.1:41234" } }],
    users: [{ name: "me", user: { exec, as: "viewer", "as-groups": ["a"], "as-user-extra": { "x/y": ["z"] } } }],
  };
  writeFileSync(join(folder, "kubeconfig"), JSON.stringify(kubeconfig));
  const { stdout, stderr } = runOnMac([
    "container",
    "explain",
    "http://a/",
    "--kubeconfig=kubeconfig",
    "--context=kind",
  ]);
  assert.match(stdout, /\nexplain\n--\nhttp:\/\/a\/\n$/, stderr);
  assert.not.match(stdout + stderr, "s3cret");
  const seen = await findConnection({ kubeconfig: join(folder, "seen") });
  assert.equal([seen.server, seen.namespace], ["https://host.docker.internal:41234", "edge"]);
  const { headers, serverName } = await seen.credentials(false);
  assert.is(serverName, "localhost");
  assert.equal(headers, {
    authorization: "Bearer s3cret",
    "impersonate-user": "viewer",
    "impersonate-group": ["a"],
    "impersonate-extra-x%2Fy": ["z"],
  });
  assert.not.match(readdirSync(join(folder, ".cache/haptic")).join(), "kubeconfig");
});

test("routes and explain get a kubeconfig in the container only if they read a cluster", () => {
  const offline = runOnMac(["container", "routes", "-f", "mine", "-n", "dev"]);
  assert.is(offline.status, 7, offline.stderr);
  assert.not.match(offline.stdout, "KUBECONFIG");
  const ofTenant = ["--values=platform.yaml", "-n", "dev", "--kubeconfig=kubeconfig", "--context=kind"];
  assert.match(runOnMac(["container", "explain", "http://a/", ...ofTenant]).stdout, "KUBECONFIG");
});

test("haptic container live runs on the host, without a container engine", () => {
  const { status, stderr } = runOnMac(["container", "live", "--kubeconfig=kubeconfig", "--context=kind"], {
    PATH: "/nowhere",
  });
  assert.is(status, 2);
  assert.match(stderr, "127.0.0.1:41234");
});

test("a path that the container cannot see, and a missing engine, are reported", () => {
  const outside = runOnMac(["container", "render", "--output-dir", "../out"]);
  assert.is(outside.status, 2);
  assert.match(outside.stderr, "../out is outside the current directory");
  const missing = runOnMac(["container", "version"], { PATH: "/nowhere" });
  assert.is(missing.status, 1);
  assert.match(missing.stderr, "docker is not installed; podman is not installed");
});

test.run();
