/** Turns the caller's kubeconfig context into one that needs none of the host's files or credential plugins. */
import { type KubeConnection, selectProxy } from "../../adapters/kube/index.ts";

const EXTRA_PREFIX = "impersonate-extra-";
const toBase64 = (pem: string | undefined): string | undefined => pem && Buffer.from(pem).toString("base64");

/** The address at which a container in a virtual machine reaches `url`. Podman knows Docker's name for the host too. */
const fromVirtualMachine = (url: string): string =>
  url.replace(/(?<=\/\/|@)(localhost|127\.[\d.]+|0\.0\.0\.0|\[::1\])(?=[:/]|$)/, "host.docker.internal");

export async function exportKubeconfig(connection: KubeConnection, sharesNetwork: boolean): Promise<string> {
  const { ca, cert, key, serverName, insecure, headers = {} } = await connection.credentials(false);
  const translate = (url: string): string => (sharesNetwork ? url : fromVirtualMachine(url));
  const proxy = selectProxy(connection, process.env);
  const server = proxy === undefined ? translate(connection.server) : connection.server;
  const cluster = {
    server,
    "proxy-url": proxy && translate(proxy.href),
    "certificate-authority-data": toBase64(ca),
    // The certificates of kind, k3d, minikube and Docker Desktop all have this name.
    "tls-server-name": serverName ?? (server === connection.server ? undefined : "localhost"),
    "insecure-skip-tls-verify": insecure,
  };
  const [, scheme, secret = ""] = /^(\w+) (.*)$/.exec(String(headers["authorization"])) ?? [];
  const basic = scheme === "Basic" ? /^([^:]*):(.*)$/s.exec(Buffer.from(secret, "base64").toString()) : null;
  const extras = Object.entries(headers)
    .filter(([name]) => name.startsWith(EXTRA_PREFIX))
    .map(([name, values]) => [decodeURIComponent(name.slice(EXTRA_PREFIX.length)), values] as const);
  const user = {
    "client-certificate-data": toBase64(cert),
    "client-key-data": toBase64(key),
    token: scheme === "Bearer" ? secret : undefined,
    username: basic?.[1],
    password: basic?.[2],
    as: headers["impersonate-user"],
    "as-uid": headers["impersonate-uid"],
    "as-groups": headers["impersonate-group"],
    "as-user-extra": extras.length === 0 ? undefined : Object.fromEntries(extras),
  };
  const name = "host";
  return JSON.stringify({
    apiVersion: "v1",
    kind: "Config",
    "current-context": name,
    contexts: [{ name, context: { cluster: name, user: name, namespace: connection.namespace } }],
    clusters: [{ name, cluster }],
    users: [{ name, user }],
  });
}
