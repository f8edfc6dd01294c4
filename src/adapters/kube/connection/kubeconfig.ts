/** A connection from a kubeconfig. */
import type { RequestOptions } from "node:https";
import { resolve } from "node:path";
import { KubeConfigError } from "../../../common/errors.ts";
import { type KubeConnection, readCredentialFile } from "./connection.ts";
import { type ExecCredential, runExecPlugin } from "./exec-plugin.ts";
import { loadContext, type SelectedContext, type User } from "./kubeconfig-files.ts";

/**
 * `paths` may be a list as in `KUBECONFIG`. The files are read again whenever credentials are needed, so rotation
 * works. A credential plugin runs again when its credential has expired or was rejected.
 */
export function kubeconfigConnection(paths: string, contextName?: string): KubeConnection {
  const {
    name,
    namespace,
    cluster: { server, "proxy-url": proxyUrl },
  } = loadContext(paths, contextName);
  let plugin: ExecCredential | undefined;
  return {
    server: server.replace(/\/+$/, ""),
    ...(proxyUrl !== undefined && { proxyUrl }),
    origin: `kubeconfig ${paths}, context ${name}`,
    namespace,
    async credentials(rejected, signal) {
      // Load the context by its name, not as the current one. After `kubectl config use-context`, another cluster's
      // credentials must not be sent to this server.
      const context = loadContext(paths, name);
      const { cluster, user, clusterDirectory, userDirectory } = context;
      const ca = await readPem(
        cluster["certificate-authority-data"],
        cluster["certificate-authority"],
        clusterDirectory,
      );
      const authorization = await readAuthorization(context);
      if (user.exec === undefined || authorization !== undefined) {
        plugin = undefined;
      } else if (rejected || plugin === undefined || hasExpired(plugin)) {
        plugin = await runExecPlugin(user.exec, context, ca, signal);
      }
      const cert =
        (await readPem(user["client-certificate-data"], user["client-certificate"], userDirectory)) ??
        plugin?.clientCertificateData;
      const key = (await readPem(user["client-key-data"], user["client-key"], userDirectory)) ?? plugin?.clientKeyData;
      return {
        ...(ca !== undefined && { ca }),
        ...(cert !== undefined && { cert }),
        ...(key !== undefined && { key }),
        ...(cluster["tls-server-name"] !== undefined && { serverName: cluster["tls-server-name"] }),
        ...(cluster["insecure-skip-tls-verify"] === true && { insecure: true }),
        headers: {
          ...(authorization !== undefined && { authorization }),
          ...(plugin?.token !== undefined && { authorization: `Bearer ${plugin.token}` }),
          ...impersonationHeaders(user),
        },
      };
    },
  };
}

function hasExpired({ expirationTimestamp = "" }: ExecCredential): boolean {
  // oxlint-disable-next-line haptic/no-ambient-time -- the plugin states the expiry in this machine's wall-clock time
  return Date.parse(expirationTimestamp) <= Date.now();
}

async function readPem(
  base64: string | undefined,
  path: string | undefined,
  directory: string,
): Promise<string | undefined> {
  if (base64 !== undefined) return Buffer.from(base64, "base64").toString();
  return path === undefined ? undefined : readCredentialFile(resolve(directory, path));
}

async function readAuthorization({ user, userDirectory }: SelectedContext): Promise<string | undefined> {
  const tokenFile = user.tokenFile ?? user["token-file"];
  if (tokenFile !== undefined) {
    try {
      return `Bearer ${(await readCredentialFile(resolve(userDirectory, tokenFile))).trim()}`;
    } catch (error) {
      if (user.token === undefined) throw error;
    }
  }
  if (user.token !== undefined) return `Bearer ${user.token}`;
  if (user.username !== undefined) {
    return `Basic ${Buffer.from(`${user.username}:${user.password ?? ""}`).toString("base64")}`;
  }
  return user["auth-provider"] && authorizeWithProvider(user["auth-provider"]);
}

/**
 * client-node implements the `auth-provider` mechanisms such as OIDC. Loading it costs a second and tens of megabytes.
 */
async function authorizeWithProvider(authProvider: object): Promise<string | undefined> {
  const { KubeConfig } = await import("@kubernetes/client-node");
  const config = new KubeConfig();
  config.loadFromClusterAndUser(
    { name: "unused", server: "https://unused.invalid", skipTLSVerify: false },
    { name: "user", authProvider },
  );
  const headers: Record<string, string> = {};
  await config.applyToHTTPSOptions({ headers } satisfies RequestOptions).catch((cause: unknown) => {
    // client-node cannot refresh an OIDC token. kubectl can, and stores the new one in the kubeconfig.
    const hint =
      "if its token has expired, any kubectl command that reaches the cluster refreshes it, such as `kubectl version`";
    throw new KubeConfigError("the kubeconfig's auth-provider failed", { cause, hint });
  });
  return headers["Authorization"];
}

function impersonationHeaders(user: User): Record<string, string | string[]> {
  if (user.as === undefined) return {};
  const headers: Record<string, string | string[]> = { "impersonate-user": user.as };
  if (user["as-uid"] !== undefined) headers["impersonate-uid"] = user["as-uid"];
  if (user["as-groups"] !== undefined) headers["impersonate-group"] = [...user["as-groups"]];
  for (const [key, values] of Object.entries(user["as-user-extra"] ?? {})) {
    headers[`impersonate-extra-${encodeURIComponent(key)}`] = [...values];
  }
  return headers;
}
