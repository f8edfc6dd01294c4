/** The names and runtime API commands that ejection uses in an HAProxy worker. */
import type { Action } from "./backend-health.ts";

/**
 * An in-memory map. HAProxy adds the key BACKEND after a failure, and the agent adds BACKEND/SERVER while that server
 * is ejected. While the agent's key BACKEND? exists, HAProxy adds samples as BACKEND?/SERVER/SLOT. See
 * charts/haptic/charts/libraries/base/ejection.yaml.
 */
export const MAP = "virt@haptic-ejection";
export const TCP_FAILURE = "proc.haptic.failure";
export const NAME = /^[\w.:-]+$/;

/**
 * The runtime API commands for an action. An ejection is recorded in the map, so that a restarted agent can undo it. It
 * also disables the health check, which would otherwise restore the server too early.
 */
export function commandsFor(name: string, { kind, maxconn, configuredMaxconn }: Action): string[] {
  if (!name.split("/").every((part) => NAME.test(part))) return [];
  const limit = maxconn === undefined ? [] : [`set maxconn server ${name} ${maxconn}`];
  const forget = `del map ${MAP} ${name}`;
  switch (kind) {
    case "eject":
      return [
        forget,
        `add map ${MAP} ${name} ejected`,
        `disable health ${name}`,
        `set server ${name} health down`,
        ...limit,
      ];
    case "trial":
      return [`set map ${MAP} ${name} ${configuredMaxconn}`, ...limit, `set server ${name} health up`];
    case "restore":
      return [...limit, `set server ${name} health up`, `enable health ${name}`, forget];
  }
}

/** The map file in which rules look up whether to sample a backend. The plan has it empty. */
export const isSampledMap = (name: string): boolean => name.endsWith("/haptic-sampled.map");

/** Starts or stops sampling a backend. The key in `MAP` tells later rounds and agents, without a further command. */
export function samplingCommands(verb: "add" | "del", backend: string, sampledMap: string): string[] {
  const value = verb === "add" ? " 1" : "";
  return [`${verb} map ${MAP} ${backend}?${value}`, `${verb} map ${sampledMap} ${backend}${value}`];
}
