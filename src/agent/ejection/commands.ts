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

/** Starts or stops sampling a backend. Rules read the pattern list; the map's key tells later rounds and agents. */
export function samplingCommands(verb: "add" | "del", backend: string): string[] {
  const key = verb === "add" ? `${backend}? 1` : `${backend}?`;
  return [`${verb} map ${MAP} ${key}`, `${verb} acl virt@haptic-sampled ${backend}`];
}
