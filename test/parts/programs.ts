/**
 * Provides Kubernetes, etcd, helm and other programs: from conda-forge through micromamba, else from PATH, else built with Go.
 * Whatever the source, the programs are linked into `kubernetesFolder()`.
 */
import { execFile } from "node:child_process";
import { existsSync, mkdirSync, renameSync, symlinkSync } from "node:fs";
import { delimiter, join, resolve } from "node:path";
import { promisify } from "node:util";
import { cacheFolder as cacheRoot } from "../../src/haproxy/binary/locate.ts";

const run = promisify(execFile);

const PREBUILT_KUBERNETES = "1.34";
/** The versions pinned in kube/go.mod and node/tools/helm4/go.mod. */
const SOURCE_KUBERNETES = "1.37.2";
const SOURCE_HELM = "4.3.1";
const GO_MINOR = 26;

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
  kubectl: `kubernetes-client=${PREBUILT_KUBERNETES}`,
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

/** The skip reason for a test that needs these programs, or undefined if all are there. */
export function missingPrograms(...programs: string[]): string | undefined {
  const absent = programs.filter((program) => !existsSync(programPath(program)));
  return absent.length === 0
    ? undefined
    : `needs ${absent.join(", ")} on PATH, or micromamba to install from conda-forge`;
}

export async function goFault(): Promise<string | undefined> {
  const { stdout } = await run("go", ["env", "GOVERSION"]).catch(() => ({ stdout: "none" }));
  const minor = Number(/go1\.(\d+)/.exec(stdout)?.[1] ?? "0");
  return minor >= GO_MINOR ? undefined : `needs Go 1.${GO_MINOR} or newer, found ${stdout.trim()}`;
}

/** Returns the path of `program`, or undefined if this source does not have it. */
type Source = (program: string, all: readonly string[]) => Promise<string | undefined> | string | undefined;

const fromPath = (program: string): string | undefined =>
  (process.env["PATH"] ?? "")
    .split(delimiter)
    .map((folder) => resolve(folder, program))
    .find((path) => existsSync(path));

const fromConda: Source = async (program) => {
  if (fromPath("micromamba") === undefined) return undefined;
  const spec = CONDA_PACKAGES[program] ?? `kubernetes-server=${PREBUILT_KUBERNETES}`;
  // Root runs PostgreSQL as another user, who cannot read root's home directory.
  const root = program === "postgres" && process.getuid?.() === 0 ? "/var/cache/haptic" : cacheRoot(process.env);
  const prefix = join(root, `conda-${spec.replace("=", "-")}`);
  const path = join(prefix, "bin", program === "helm3" ? "helm" : program);
  if (existsSync(path)) return path;
  process.stderr.write(`installing ${spec} into ${prefix}\n`);
  await run("micromamba", ["create", "-y", "-q", "-p", prefix, "-c", "conda-forge", spec]);
  return path;
};

const fromGo: Source = async (program, all) => {
  const folder = program === "helm" ? cacheFolder("helm", SOURCE_HELM) : cacheFolder("kube", SOURCE_KUBERNETES);
  const path = join(folder, "bin", program);
  if (existsSync(path)) return path;
  if ((await goFault()) !== undefined) return undefined;
  process.stderr.write(`building ${program} into ${folder}; this takes several minutes\n`);
  const options = { env: { ...process.env, CGO_ENABLED: "0" }, maxBuffer: 1 << 26 };
  if (program === "helm") {
    const flags = `-s -w -X helm.sh/helm/v4/internal/version.version=v${SOURCE_HELM}`;
    const args = ["build", "-trimpath", "-buildvcs=false", "-ldflags", flags, "-o", path, "helm.sh/helm/v4/cmd/helm"];
    await run("go", args, { ...options, cwd: join(import.meta.dirname, "node/tools/helm4") });
  } else {
    await run(join(import.meta.dirname, "kube/build.sh"), [folder, ...all.filter((name) => name !== "helm")], options);
  }
  return path;
};

/** Provides the programs that the cache lacks. `compile: false` rules out the Go build. */
export async function providePrograms(
  programs: readonly string[],
  { compile = true } = {},
): Promise<Missing | undefined> {
  mkdirSync(kubernetesFolder(), { recursive: true });
  const sources: Source[] = [fromConda, fromPath, ...(compile ? [fromGo] : [])];
  for (const source of sources) {
    try {
      for (const program of programs.filter((name) => !existsSync(programPath(name)))) {
        const path = await source(program, programs);
        if (path === undefined) continue;
        const link = `${programPath(program)}.${process.pid}`;
        symlinkSync(path, link);
        renameSync(link, programPath(program));
      }
    } catch (error) {
      process.stderr.write(`${String(error).slice(0, 600)}\n`);
    }
  }
  const reason = missingPrograms(...programs);
  return reason === undefined ? undefined : { reason };
}
