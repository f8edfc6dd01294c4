/** Programs that are built from the Go modules in node/tools. */
import { hash } from "node:crypto";
import { existsSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { cacheFolder } from "./programs.ts";
import { provideGoProgram } from "./real-node.ts";

/** The module's folder, the package to build, and the part that test files name. */
const PROGRAMS = {
  "coraza-agent": { source: "coraza-agent", target: ".", part: "coraza" },
  "grpc-server": { source: "grpc-server", target: ".", part: "grpc-server" },
  "cert-manager": { source: "cert-manager", target: ".", part: "cert-manager" },
  "external-dns": { source: "external-dns", target: "sigs.k8s.io/external-dns", part: "external-dns" },
  "helm-controller": { source: "flux", target: "github.com/fluxcd/helm-controller", part: "flux" },
  "source-controller": { source: "flux", target: "github.com/fluxcd/source-controller", part: "flux" },
} as const;

type GoProgram = keyof typeof PROGRAMS;

export const goModuleFolder = (name: GoProgram): string =>
  join(import.meta.dirname, "node/tools", PROGRAMS[name].source);

/** A hash of the program's source, so that a change causes a new build. */
function versionOf(name: GoProgram): string {
  const files = ["main.go", "go.mod"].map((file) => join(goModuleFolder(name), file)).filter(existsSync);
  return hash("sha256", Buffer.concat(files.map((file) => readFileSync(file)))).slice(0, 12);
}

export const goProgram = (name: GoProgram): string => join(cacheFolder(name, versionOf(name)), name);

export const missingGoProgram = (name: GoProgram): string | undefined =>
  existsSync(goProgram(name)) ? undefined : `needs ${PROGRAMS[name].part}, which is built with Go`;

export async function provideGoPrograms(names: readonly GoProgram[], log: (line: string) => void): Promise<void> {
  for (const name of names) {
    const { source, target, part } = PROGRAMS[name];
    const built = await provideGoProgram(name, versionOf(name), source, target);
    if (typeof built !== "string") log(`${part} is unavailable: ${built.reason}`);
  }
}
