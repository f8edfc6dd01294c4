/** Translates a command line for the container, and works out which ports and credentials it needs. */
import { existsSync, realpathSync } from "node:fs";
import { isAbsolute, relative, sep } from "node:path";
import { UsageError } from "../../common/errors.ts";
import { debugPort, trafficPorts } from "../../toolkit/devcluster/index.ts";
import type { CommandLine } from "../program/program.ts";
import { readsCluster } from "../input/content-source.ts";

export interface Invocation {
  readonly args: readonly string[];
  readonly ports: readonly number[];
  /** Present if the command connects to a cluster. */
  readonly cluster: { readonly kubeconfig: string | undefined; readonly context: string | undefined } | undefined;
}

const PLAYGROUND_PORT = 6080;
const PATH_PLACEHOLDERS = new Set(["path", "dir", "file"]);
/** The flags with which a command reads files instead of a cluster. */
const OFFLINE_FLAGS: Readonly<Record<string, readonly string[]>> = {
  convert: ["file"],
  "migrate-check": ["file"],
  preflight: ["offline", "schema-dir"],
};

function usesCluster({ names: [name = ""], command, given }: CommandLine): boolean {
  if (name === "diff") return given.has("cluster");
  if (name === "explain" || name === "routes") return readsCluster(name, (flag) => given.has(flag));
  return "kubeconfig" in command.flags && !OFFLINE_FLAGS[name]?.some((flag) => given.has(flag));
}

function toContainerPath(path: string): string {
  if (path === "") return path;
  const inside = relative(process.cwd(), existsSync(path) ? realpathSync(path) : path);
  const parts = inside.split(sep);
  if (parts[0] !== ".." && !isAbsolute(inside)) return parts.join("/") || ".";
  throw new UsageError(
    `${path} is outside the current directory, which is all that the container sees`,
    "run the command from a directory that contains it",
  );
}

function listPorts({ names: [name], flags }: CommandLine): number[] {
  if (name === "playground") return [(flags["port"] as number) || PLAYGROUND_PORT];
  if (name !== "dev" || flags["once"]) return [];
  const pages = Array.from({ length: flags["controllers"] as number }, (_, index) => debugPort(index));
  return [...trafficPorts(flags["http-port"] as number, flags["listen-port"] as number[]), ...pages];
}

export function planInvocation(line: CommandLine): Invocation {
  const { names, command } = line;
  const given = new Map(line.given);
  if (names[0] === "dev" && given.has("local")) {
    throw new UsageError(
      "--local: a container cannot reach this machine's localhost",
      "run haptic dev and the program in Linux, such as WSL 2 or a virtual machine",
    );
  }
  const cluster = usesCluster(line)
    ? { kubeconfig: given.get("kubeconfig")?.[0], context: given.get("context")?.[0] }
    : undefined;
  if (cluster !== undefined) for (const name of Object.keys(cluster)) given.delete(name);
  const ports = listPorts(line);
  if (ports.length > 0) given.set("listen", ["0.0.0.0"]);
  if (names[0] === "playground") given.set("port", ports.map(String));
  const flags = [...given].flatMap(([name, values]) => {
    const placeholder = command.flags[name]!.value;
    if (placeholder === undefined) return `--${name}`;
    return values.map((value) => `--${name}=${PATH_PLACEHOLDERS.has(placeholder) ? toContainerPath(value) : value}`);
  });
  const operands = line.args.map((word) => (existsSync(word) ? toContainerPath(word) : word));
  return { args: [...names, ...flags, ...(operands.length > 0 ? ["--", ...operands] : [])], ports, cluster };
}
