/** Runs Docker or Podman. */
import { execFile, spawn, type SpawnOptions } from "node:child_process";
import { createHash } from "node:crypto";
import { once } from "node:events";
import { existsSync } from "node:fs";
import { basename, dirname, join, resolve } from "node:path";
import { promisify } from "node:util";
import { ContainerError } from "../../common/errors.ts";
import { packagePath } from "../../common/package-path.ts";
import { say } from "../output/print.ts";
import { stopSignal } from "../program/signals.ts";

export interface Engine {
  readonly program: string;
  /** The container's `UID:GID` that corresponds to the caller, who then owns the files that it writes. */
  readonly user: string | undefined;
  /** Docker Desktop runs containers in a virtual machine, also on Linux and WSL. */
  readonly isDesktop: boolean;
}

export async function findEngine(wanted: string | undefined): Promise<Engine> {
  const problems: string[] = [];
  for (const program of wanted ? [wanted] : ["docker", "podman"]) {
    try {
      const { stdout } = await promisify(execFile)(program, ["info"]);
      const isDesktop = /Operating System: Docker Desktop/.test(stdout);
      const isRootless = /^\s*rootless(: true)?\s*$/m.test(stdout);
      const caller = process.getuid && `${process.getuid()}:${process.getgid!()}`;
      return {
        program: program === basename(program) ? program : resolve(program),
        isDesktop,
        user: isRootless ? "0:0" : caller,
      };
    } catch (error) {
      const { code, stderr = "" } = error as { code?: unknown; stderr?: string };
      problems.push(code === "ENOENT" ? `${program} is not installed` : `${program}: ${stderr.trim().split("\n")[0]}`);
    }
  }
  throw new ContainerError(
    `no container engine is running: ${problems.join("; ")}`,
    wanted ? `install and start ${wanted}, or name another with --engine` : "install and start Docker or Podman",
  );
}

/** The value of `--mount` is a CSV record. */
export const bindMount = (source: string, target: string): string =>
  `--mount=type=bind,"source=${source.replaceAll('"', '""')}",target=${target}`;

/** Resolves to the engine's exit code. The engine passes a stop signal on to the container. */
export async function runEngine(
  { program }: Engine,
  args: readonly string[],
  options: SpawnOptions = { stdio: "inherit" },
): Promise<number> {
  const child = spawn(program, args, options);
  void stopSignal().then(() => child.kill("SIGTERM"));
  const [code] = (await once(child, "exit")) as [number | null];
  return code ?? 1;
}

/** Builds the image of this clone or installed package, and returns its name. The engine caches unchanged layers. */
export async function buildImage(engine: Engine): Promise<string> {
  const root = dirname(packagePath("bin"));
  // Podman splits --file at commas, so the path is relative.
  const file = existsSync(join(root, "Dockerfile")) ? "Dockerfile" : "bin/package.Dockerfile";
  const name = `localhost/haptic-cli:${createHash("sha256").update(root).digest("hex").slice(0, 12)}`;
  say(`building ${name}; the first build takes a few minutes`);
  const args = ["build", "--quiet", `--file=${file}`, `--tag=${name}`, "."];
  if ((await runEngine(engine, args, { cwd: root, stdio: ["ignore", "ignore", "inherit"] })) === 0) return name;
  throw new ContainerError(
    `${engine.program} could not build ${join(root, file)}`,
    "fix the error above, or name an image with --image",
  );
}
