/** The API server's address and the credentials for it. */
import { readFile } from "node:fs/promises";
import { join } from "node:path";
import { KubeConfigError } from "../../../common/errors.ts";

/** TLS settings and headers for a request. `ca`, `cert` and `key` are PEM text. */
export interface Credentials {
  readonly ca?: string;
  readonly cert?: string;
  readonly key?: string;
  /** Request headers for authorization and impersonation. */
  readonly headers?: Readonly<Record<string, string | string[]>>;
  /** Name to check the server's certificate against, when it is not the address. */
  readonly serverName?: string;
  /** Do not check the server's certificate. */
  readonly insecure?: boolean;
}

export interface KubeConnection {
  /** `https://host:port` and a path prefix, if any. */
  readonly server: string;
  /** The kubeconfig's proxy, which takes precedence over the environment. */
  readonly proxyUrl?: string;
  /** For logs: `in-cluster`, `kubeconfig /path, context NAME`. */
  readonly origin: string;
  /** Namespace of the pod or of the kubeconfig's context. */
  readonly namespace: string;
  /** Reads the current credentials; files may have been rotated. `rejected` = the previous ones got a 401. */
  credentials(rejected: boolean, signal?: AbortSignal): Promise<Credentials>;
}

/** The directory of a pod's service account files. */
const SERVICE_ACCOUNT = "/var/run/secrets/kubernetes.io/serviceaccount";

export interface DirectConnectionOptions {
  readonly server: string;
  readonly caFile?: string;
  readonly certFile?: string;
  readonly keyFile?: string;
  readonly tokenFile?: string;
  readonly token?: string;
  /** PEM texts, where there are no files. */
  readonly ca?: string;
  readonly cert?: string;
  readonly key?: string;
  readonly insecure?: boolean;
  readonly namespace?: string;
  readonly origin?: string;
}

/** Builds a connection from explicit options. Files are read on each `credentials` call, so rotation works. */
export function directConnection(options: DirectConnectionOptions): KubeConnection {
  const file = async (path: string | undefined, inline: string | undefined): Promise<string | undefined> =>
    path === undefined ? inline : readCredentialFile(path);
  return {
    server: options.server.replace(/\/+$/, ""),
    origin: options.origin ?? options.server,
    namespace: options.namespace ?? "default",
    async credentials() {
      const [ca, cert, key, token] = await Promise.all([
        file(options.caFile, options.ca),
        file(options.certFile, options.cert),
        file(options.keyFile, options.key),
        file(options.tokenFile, options.token),
      ]);
      return {
        ...(ca !== undefined && { ca }),
        ...(cert !== undefined && { cert }),
        ...(key !== undefined && { key }),
        ...(token !== undefined && { headers: { authorization: `Bearer ${token.trim()}` } }),
        ...(options.insecure === true && { insecure: true }),
      };
    },
  };
}

/** Connects with the pod's service account. Throws KubeConfigError outside a cluster. */
export async function inClusterConnection(
  env: NodeJS.ProcessEnv = process.env,
  directory = SERVICE_ACCOUNT,
): Promise<KubeConnection> {
  const host = env["KUBERNETES_SERVICE_HOST"];
  const port = env["KUBERNETES_SERVICE_PORT"] ?? "443";
  if (host === undefined || host === "") {
    throw new KubeConfigError("not inside a cluster: KUBERNETES_SERVICE_HOST is not set");
  }
  const namespace = await readFile(join(directory, "namespace"), "utf8").then(
    (text) => text.trim(),
    () => env["POD_NAMESPACE"] ?? "default",
  );
  return directConnection({
    server: `https://${host.includes(":") ? `[${host}]` : host}:${port}`,
    caFile: join(directory, "ca.crt"),
    tokenFile: join(directory, "token"),
    namespace,
    origin: "in-cluster",
  });
}

export async function readCredentialFile(path: string): Promise<string> {
  try {
    return await readFile(path, "utf8");
  } catch (cause) {
    throw new KubeConfigError(`cannot read ${path}`, { cause, hint: "the file must exist and be readable" });
  }
}
