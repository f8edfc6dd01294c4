/** Starts a real kube-apiserver with etcd, through test/parts/kube/start.sh. Every harness without a node uses it. */
import { type ChildProcess, execFile, execFileSync, spawn, type SpawnOptions } from "node:child_process";
import { mkdtempSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { promisify } from "node:util";
import { CONTROL_PLANE, kubernetesFolder, missingPrograms, programPath } from "../../parts/index.ts";
import { missingRoot } from "../../support/skip.ts";
import type { Plane } from "./plane.ts";

const run = promisify(execFile);
const script = new URL("../../parts/kube/start.sh", import.meta.url).pathname;

const scriptEnvironment = (env: Record<string, string>): NodeJS.ProcessEnv => ({
  ...process.env,
  KUBE_BIN: kubernetesFolder(),
  KUBE_OWNER: String(process.pid),
  KUBE_PARTS: "",
  ...env,
});

/** Runs start.sh. The programs that it starts end with this process. */
export async function runPlaneScript(args: readonly string[], env: Record<string, string> = {}): Promise<void> {
  await run(script, args, { env: scriptEnvironment(env) });
}

export interface RealPlane extends Plane {
  /** The command that runs a program in the plane's network namespace. Empty if it has none. */
  readonly prefix: readonly string[];
  /** Runs a program in that namespace. */
  spawn(program: string, args: readonly string[], options?: SpawnOptions): ChildProcess;
  /** Runs kubectl as the administrator. `input` is sent as JSON. */
  kubectl(args: readonly string[], input?: object): string;
  /** Defines kinds without schemas, and waits until they are served. */
  defineKinds(apiVersion: string, kinds: readonly string[], options?: KindOptions): void;
}

interface KindOptions {
  readonly scope?: "Namespaced" | "Cluster";
  /** Whether the status is a subresource. Default: true. */
  readonly hasStatus?: boolean;
}

/** The reason why a real API server cannot run here, or undefined. */
export const missingRealPlane = (): string | undefined => missingPrograms("kube-apiserver", "etcd");

/** The same for `startIsolatedPlane`. */
export const missingIsolatedPlane = (): string | undefined => missingRoot() ?? missingPrograms(...CONTROL_PLANE);

export function schemalessCrd(
  apiVersion: string,
  kind: string,
  { scope = "Namespaced", hasStatus = true }: KindOptions,
) {
  const [group, name] = apiVersion.split("/");
  const plural = `${kind.toLowerCase().replace(/s$/, "se")}s`;
  const schema = { openAPIV3Schema: { type: "object", "x-kubernetes-preserve-unknown-fields": true } };
  const version = { name, served: true, storage: true, schema, subresources: hasStatus ? { status: {} } : {} };
  return {
    apiVersion: "apiextensions.k8s.io/v1",
    kind: "CustomResourceDefinition",
    metadata: { name: `${plural}.${group}`, annotations: { "api-approved.kubernetes.io": "unapproved" } },
    spec: { group, scope, names: { plural, kind }, versions: [version] },
  };
}

/** `address`: a loopback address that no other test uses. `env` has further variables for start.sh. */
export async function startRealPlane(
  address: string,
  env: Record<string, string> = {},
  prefix: readonly string[] = [],
): Promise<RealPlane> {
  const directory = mkdtempSync(join(tmpdir(), "haptic-kube-"));
  const kubeconfig = join(directory, "kubeconfig");
  const withPrefix = (...command: string[]): [string, string[]] => {
    const [program, ...args] = [...prefix, ...command];
    return [program!, args];
  };
  const start = async (): Promise<void> => {
    await run(...withPrefix(script, "start", directory, address), {
      // Without its cache a watch of ConfigMaps gets 410 as soon as etcd is compacted.
      env: scriptEnvironment({ KUBE_APISERVER_ARGS: "--watch-cache-sizes=configmaps#0", ...env }),
    });
  };
  const close = async (): Promise<void> => {
    await stopRealPlane(directory);
    rmSync(directory, { recursive: true, force: true });
  };
  await start().catch(async (error: unknown) => {
    await close();
    throw error;
  });
  const etcd = async (path: string, body: object): Promise<{ header: { revision: string } }> => {
    const response = await fetch(`http://${address}:2379${path}`, { method: "POST", body: JSON.stringify(body) });
    return (await response.json()) as { header: { revision: string } };
  };
  const kubectl: RealPlane["kubectl"] = (args, input) =>
    execFileSync(
      ...withPrefix(programPath("kubectl"), `--kubeconfig=${kubeconfig}`, `--cache-dir=${directory}/cache`, ...args),
      { input: input && JSON.stringify(input), encoding: "utf8", stdio: "pipe", maxBuffer: 1 << 26 },
    );
  return {
    name: "kube-apiserver",
    host: address,
    port: 6443,
    scheme: "https",
    ca: readFileSync(join(directory, "pki", "ca.crt"), "utf8"),
    kubeconfig,
    adminToken: "admin-token",
    powerlessToken: "dev-token",
    prefix,
    spawn: (program, args, options = {}) => spawn(...withPrefix(program, ...args), options),
    kubectl,
    defineKinds(apiVersion, kinds, options = {}) {
      const items = kinds.map((kind) => schemalessCrd(apiVersion, kind, options));
      kubectl(["apply", "--validate=false", "-f", "-"], { apiVersion: "v1", kind: "List", items });
      kubectl(["wait", "--for=condition=Established", "crd", "--all"]);
    },
    async expire() {
      const { header } = await etcd("/v3/kv/range", { key: "AA==" });
      await etcd("/v3/kv/compaction", { revision: header.revision, physical: true });
    },
    async restart() {
      await stopRealPlane(directory);
      await start();
    },
    close,
  };
}

/**
 * A plane with these controllers in a network namespace, where any address of 10.123.0.0/16 can be bound. The test's
 * process cannot reach it; use `prefix`, `spawn` or `kubectl`.
 */
export async function startIsolatedPlane(address: string, controllers = ""): Promise<RealPlane> {
  const namespace = `haptic-${process.pid}-${address.split(".").slice(2).join("-")}`;
  const removeNamespace = async (): Promise<void> => void (await run("ip", ["netns", "delete", namespace]));
  await run(script, ["netns", namespace, "10.123.0.0/16"]);
  const env = {
    KUBE_PARTS: controllers && "controller-manager",
    KUBE_CONTROLLERS: controllers,
    KUBE_APISERVER_ARGS: "",
  };
  const plane = await startRealPlane(address, env, ["ip", "netns", "exec", namespace]).catch(async (error: unknown) => {
    await removeNamespace();
    throw error;
  });
  return { ...plane, close: () => plane.close().finally(removeNamespace) };
}

/** Stops etcd and kube-apiserver but keeps their data, which `restart` reuses. */
export async function stopRealPlane(directory: string): Promise<void> {
  await runPlaneScript(["stop", directory]);
}

/** A kubeconfig for a user with a client certificate of its own. */
export async function userKubeconfig(directory: string, user: string): Promise<string> {
  return (await run(script, ["kubeconfig", directory, user])).stdout;
}
