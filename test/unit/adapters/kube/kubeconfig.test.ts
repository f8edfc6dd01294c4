import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { test } from "uvu";
import * as assert from "uvu/assert";
import { createKubeClient, findConnection } from "../../../../src/adapters/kube/index.ts";
import { scriptedServer } from "./scripted-server.ts";

const directory = mkdtempSync(join(tmpdir(), "haptic-kubeconfig-"));
const server = await scriptedServer();
test.after(async () => {
  rmSync(directory, { recursive: true });
  await server.close();
});

function write(name: string, content: string | object): string {
  writeFileSync(join(directory, name), typeof content === "string" ? content : JSON.stringify(content), {
    mode: 0o700,
  });
  return join(directory, name);
}
const config = (user: object) => ({
  clusters: [{ name: "default", cluster: { server: server.url } }],
  users: [{ name: "default", user }],
  contexts: [{ name: "default", context: { cluster: "default", user: "default" } }],
  "current-context": "default",
});
const connect = (user: object) => findConnection({ kubeconfig: write("config", config(user)), env: {} });
const headersOf = async (user: object) => (await (await connect(user)).credentials(false)).headers;
function plugin(script: string) {
  write("plugin", `#!/bin/sh\n${script}\n`);
  return {
    exec: {
      apiVersion: "client.authentication.k8s.io/v1",
      command: "./plugin",
      provideClusterInfo: true,
      args: null,
      env: null,
    },
  };
}

test("if two files in KUBECONFIG define the same user, the token from the first file is used", async () => {
  const files = [
    join(directory, "missing"),
    write("empty", ""),
    write("first", { ...config({ token: "first" }), "current-context": "" }),
    write("second", config({ token: "second" })),
  ];
  const connection = await findConnection({ env: { KUBECONFIG: files.join(":") } });
  assert.equal((await connection.credentials(false)).headers, { authorization: "Bearer first" });
});

test("a kubeconfig's tokenFile, impersonation and auth-provider settings are sent as request headers", async () => {
  write("token", "from-file\n");
  assert.equal(await headersOf({ tokenFile: "token", as: "dev", "as-groups": ["a", "b"] }), {
    authorization: "Bearer from-file",
    "impersonate-user": "dev",
    "impersonate-group": ["a", "b"],
  });
  const provider = { name: "gcp", config: { "access-token": "provided" } };
  assert.equal(await headersOf({ "auth-provider": provider }), { authorization: "Bearer provided" });
});

test("the error for an expired OIDC token says that kubectl refreshes it", async () => {
  const config = {
    "id-token": `e30.${Buffer.from('{"exp":1}').toString("base64url")}.signature`,
    "refresh-token": "refresh",
    "client-id": "kubernetes",
    "client-secret": "secret",
    "idp-issuer-url": server.url,
  };
  const { hint } = await headersOf({ "auth-provider": { name: "oidc", config } }).catch((error) => error);
  assert.match(hint, /any kubectl command .* refreshes it/);
});

test("an exec credential plugin is found relative to the kubeconfig and gets KUBERNETES_EXEC_INFO", async () => {
  const { authorization } = await headersOf(
    plugin(`printf '{"status":{"token":"%s"}}' "$(echo "$KUBERNETES_EXEC_INFO" | base64 -w0)"`),
  );
  assert.is(JSON.parse(atob(authorization.slice("Bearer ".length))).spec.cluster.server, server.url);
});

test("the error for a failing exec credential plugin does not include the plugin's output", async () => {
  const message = (user: object) => headersOf(user).catch((error: Error) => error.message);
  assert.is(await message(plugin("echo secret; exit 3")), "the credential plugin ./plugin exited with 3");
  assert.match(await message(plugin("echo secret")), /did not print an ExecCredential with a token or key$/);
  assert.match(await message({ exec: { command: "./absent" } }), "ENOENT");
});

test("a hanging exec credential plugin delays neither a request's timeout nor closing the client", async () => {
  const client = createKubeClient(await connect(plugin("exec sleep 600")), { requestTimeoutMs: 50 });
  assert.is(
    await client.get({ apiVersion: "v1", resource: "pods" }, "a").catch((error) => error.code),
    "HAPTIC_E_KUBE_TIMEOUT",
  );
  await client.close();
});

test.run();
