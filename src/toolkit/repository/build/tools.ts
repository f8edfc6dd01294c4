/** Runs the user's Helm and Kustomize, each time in a new directory that holds only the inputs of that call. */
import { execFile } from "node:child_process";
import { hash } from "node:crypto";
import { existsSync, mkdirSync, readdirSync, readFileSync, writeFileSync } from "node:fs";
import { delimiter, dirname, isAbsolute, join } from "node:path";
import { promisify } from "node:util";
import pLimit from "p-limit";
import { resolvePath } from "../git/tree.ts";
import { withScratch } from "./scratch.ts";

export type Files = Map<string, Buffer | string>;

/** A part of the repository cannot be rendered. The other parts still are. */
export class BuildError extends Error {}

/** Holds a kustomization's files, because a version manager such as asdf obeys those in the working directory. */
const COPY = "repository";
const CONCURRENCY = 4;
const TIMEOUT_MS = 120_000;
const MAX_OUTPUT_BYTES = 256 * 2 ** 20;
const NETWORK_VARIABLE = /^((https?|no)_proxy|SSL_CERT_(FILE|DIR))$/i;

const listSearchPath = (): string[] => (process.env["PATH"] ?? "").split(delimiter).filter(isAbsolute);
const isInstalled = (program: string): boolean => listSearchPath().some((each) => existsSync(join(each, program)));

function writeFiles(directory: string, files: Files): void {
  mkdirSync(directory);
  for (const [path, content] of files) {
    if (resolvePath(".", path) === undefined) throw new BuildError(`${path} is outside the repository`);
    mkdirSync(dirname(join(directory, path)), { recursive: true });
    // Where names ignore case, an unchecked KUSTOMIZATION.yaml could otherwise replace the checked file.
    writeFileSync(join(directory, path), content, { flag: "wx" });
  }
}

/** Kustomize wraps an error once for each enclosing kustomization, and first reads each directory as a file. */
function unwrapError(text: string): string {
  const wrappers = [...text.matchAll(/recursed accumulation of path '([^']*)': /g)];
  const innermost = wrappers.at(-1);
  const cause = innermost ? text.slice(innermost.index + innermost[0].length) : text;
  const own = cause.replaceAll(/accumulating (resources|components): (accumulation err=')?/g, "");
  return innermost ? `in ${innermost[1]}: ${own}` : own;
}

function describeFailure(error: unknown): string {
  const { killed, stderr, message } = error as Error & { killed?: boolean; stderr?: Buffer };
  if (killed) return `no result within ${TIMEOUT_MS / 1000} s`;
  const [, host, cause] = /"https?:\/\/(?:[^/"]*@)?([^/"]+)[^"]*": dial tcp[^']*: ([^'\n]*)/.exec(String(stderr)) ?? [];
  if (host !== undefined) return `${host} cannot be reached (${cause})`;
  const lines = (stderr?.toString() || message)
    .split("\n")
    .filter((line) => !/^(# )?warning|^Use --debug|^level=/i.test(line));
  return unwrapError(lines.join(" ").replace(/^error: /i, "")).trim();
}

/** Calls with equal inputs run once, so both versions get the same output, even from a chart with random values. */
export class Tools {
  readonly #isUntrusted: boolean;
  readonly #results = new Map<string, Promise<Buffer>>();
  readonly #limit = pLimit(CONCURRENCY);

  constructor(isUntrusted: boolean) {
    this.#isUntrusted = isUntrusted;
  }

  #createEnvironment(scratch: string): NodeJS.ProcessEnv {
    const network = Object.fromEntries(Object.entries(process.env).filter(([name]) => NETWORK_VARIABLE.test(name)));
    return {
      ...(this.#isUntrusted ? { ...network, HOME: scratch, GIT_CONFIG_NOSYSTEM: "1" } : process.env),
      PATH: listSearchPath().join(delimiter),
      TMPDIR: scratch,
      KUBECONFIG: join(scratch, "no-cluster"),
      HELM_PLUGINS: join(scratch, "no-plugins"),
      // A remote base could name a local repository, and SSH finds the user's keys without HOME.
      GIT_ALLOW_PROTOCOL: this.#isUntrusted ? "http:https" : "http:https:ssh",
      GIT_TERMINAL_PROMPT: "0",
      // In a Git hook, these would make Kustomize check out a remote base into the user's repository.
      GIT_DIR: undefined,
      GIT_INDEX_FILE: undefined,
      GIT_WORK_TREE: undefined,
    };
  }

  async #execute(program: string, args: readonly string[], files: Files, result: "output" | "file"): Promise<Buffer> {
    if (!isInstalled(program)) throw new BuildError(`${program} is not on PATH; install it`);
    return withScratch("haptic-build-", async (scratch, signal) => {
      const cwd = join(scratch, "input");
      try {
        writeFiles(cwd, files);
        const env = this.#createEnvironment(scratch);
        const limits = { timeout: TIMEOUT_MS, maxBuffer: MAX_OUTPUT_BYTES, killSignal: "SIGKILL" } as const;
        const { stdout } = await promisify(execFile)(program, args, {
          cwd,
          env,
          signal,
          encoding: "buffer",
          ...limits,
        });
        return result === "output" ? stdout : readFileSync(join(cwd, readdirSync(cwd)[0]!));
      } catch (error) {
        const cause = describeFailure(error).replaceAll(`${cwd}/${COPY}/`, "").replaceAll(`${cwd}/`, "");
        throw new BuildError(`${program} ${args[0]}: ${cause}`);
      }
    });
  }

  #run(program: string, args: readonly string[], files: Files, result: "output" | "file"): Promise<Buffer> {
    const digests = [...files].map(([path, content]) => `${hash("sha256", content)} ${path}`).sort();
    const key = hash("sha256", JSON.stringify([program, args, digests]));
    if (!this.#results.has(key)) {
      this.#results.set(
        key,
        this.#limit(() => this.#execute(program, args, files, result)),
      );
    }
    return this.#results.get(key)!;
  }

  /** Kustomize's defaults stay: it runs no plugin, and reads no file outside a kustomization's directory. */
  async kustomize(directory: string, files: Files): Promise<string> {
    const [program, command] = isInstalled("kustomize") ? ["kustomize", "build"] : ["kubectl", "kustomize"];
    const copy = new Map([...files].map(([path, content]) => [`${COPY}/${path}`, content]));
    return String(await this.#run(program, [command, `./${COPY}/${directory}`], copy, "output"));
  }

  async helmTemplate(args: readonly string[], files: Files): Promise<string> {
    return String(await this.#run("helm", ["template", ...args], files, "output"));
  }

  /** Returns the chart's archive. */
  helmPull(args: readonly string[]): Promise<Buffer> {
    return this.#run("helm", ["pull", ...args], new Map(), "file");
  }
}
