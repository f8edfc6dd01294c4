/**
 * Provides Kubernetes, etcd, helm and other programs: from conda-forge through micromamba, else from PATH.
 * Whatever the source, the programs are linked into `kubernetesFolder()`.
 */
import { execFile } from "node:child_process";
import { existsSync, mkdirSync, renameSync, symlinkSync } from "node:fs";
import { delimiter, dirname, join, resolve } from "node:path";
import { promisify } from "node:util";
import { cacheFolder as cacheRoot } from "../../src/adapters/haproxy/binary/locate.ts";

const run = promisify(execFile);

const KUBERNETES = "1.34";
/** The oldest version that the chart supports. */
export const OLDEST_KUBERNETES = "1.29";

/** The conda-forge package of each program. Programs that are not listed come from the package kubernetes-server. */
const CONDA_PACKAGES: Readonly<Record<string, string>> = {
  actionlint: "actionlint=1",
  // The whole of Argo CD, despite its name.
  argocd: "argocd-cli=3.4",
  etcd: "etcd=3",
  "valkey-server": "valkey-server",
  "valkey-cli": "valkey-server",
  helm: "kubernetes-helm=4",
  // The oldest version that the chart supports.
  helm3: "kubernetes-helm=3.14",
  nvim: "nvim=0.12",
  "oauth2-proxy": "oauth2-proxy=7",
  // The first version with direct TLS.
  postgres: "postgresql=17",
  traefik: "traefik=3.7",
  kubectl: `kubernetes-client=${KUBERNETES}`,
};

export const CONTROL_PLANE = ["etcd", "kube-apiserver", "kube-controller-manager", "kubectl"];

/** The reason why a test dependency is unavailable. */
export interface Missing {
  readonly reason: string;
}

export const cacheFolder = (part: string, version: string): string =>
  join(cacheRoot(process.env), `${part}-${version}`);

export const kubernetesFolder = (): string => join(cacheRoot(process.env), "test-programs");

export const programPath = (program: string): string => join(kubernetesFolder(), program);

const condaPackage = (program: string): string => CONDA_PACKAGES[program] ?? `kubernetes-server=${KUBERNETES}`;

const howToInstall = (what: string, packages: readonly string[]): string =>
  `needs ${what} on PATH, or micromamba (https://mamba.readthedocs.io), with which the tests install ` +
  `${[...new Set(packages)].join(", ")} from conda-forge`;

/** The skip reason for a test that needs these programs, or undefined if all are there. */
export function missingPrograms(...programs: string[]): string | undefined {
  const absent = programs.filter((program) => !existsSync(programPath(program)));
  return absent.length === 0 ? undefined : howToInstall(absent.join(", "), absent.map(condaPackage));
}

const fromPath = (program: string): string | undefined =>
  (process.env["PATH"] ?? "")
    .split(delimiter)
    .map((folder) => resolve(folder, program))
    .find((path) => existsSync(path));

async function fromConda(program: string, spec = condaPackage(program)): Promise<string | undefined> {
  if (fromPath("micromamba") === undefined) return undefined;
  // Root runs PostgreSQL as another user, who cannot read root's home directory.
  const root = program === "postgres" && process.getuid?.() === 0 ? "/var/cache/haptic" : cacheRoot(process.env);
  const prefix = join(root, `conda-${spec.replace("=", "-")}`);
  const path = join(prefix, "bin", program === "helm3" ? "helm" : program);
  if (existsSync(path)) return path;
  process.stderr.write(`installing ${spec} into ${prefix}\n`);
  try {
    await run("micromamba", ["create", "-y", "-q", "-p", prefix, "-c", "conda-forge", spec]);
    return path;
  } catch (error) {
    process.stderr.write(`${String(error).slice(0, 600)}\n`);
    return undefined;
  }
}

/** Provides the programs that the cache lacks. */
export async function providePrograms(programs: readonly string[]): Promise<Missing | undefined> {
  mkdirSync(kubernetesFolder(), { recursive: true });
  for (const program of programs.filter((name) => !existsSync(programPath(name)))) {
    const path = (await fromConda(program)) ?? fromPath(program);
    if (path === undefined) continue;
    const link = `${programPath(program)}.${process.pid}`;
    symlinkSync(path, link);
    renameSync(link, programPath(program));
  }
  const reason = missingPrograms(...programs);
  return reason === undefined ? undefined : { reason };
}

/** The folder with the kubelet, kube-proxy and control plane of the oldest supported Kubernetes. */
export async function provideOldestKubernetes(): Promise<Missing | { readonly folder: string }> {
  const spec = `kubernetes-server=${OLDEST_KUBERNETES}`;
  const kubelet = (await fromConda("kubelet", spec)) ?? fromPath("kubelet");
  if (kubelet !== undefined && (await run(kubelet, ["--version"])).stdout.includes(`v${OLDEST_KUBERNETES}.`)) {
    return { folder: dirname(kubelet) };
  }
  return { reason: howToInstall(`the server programs of Kubernetes ${OLDEST_KUBERNETES}`, [spec]) };
}
