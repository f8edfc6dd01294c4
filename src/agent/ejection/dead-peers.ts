/**
 * Finds the servers whose node no longer acknowledges packets. A failed connection attempt does not show that, because
 * a slow pod with a full accept queue drops SYNs too. Its kernel still answers on the established connections, which
 * the agent sees because it shares HAProxy's network namespace.
 */
import { readFile } from "node:fs/promises";
import { SocketAddress } from "node:net";
import { endianness } from "node:os";

/** Linux sends the fifth retransmission after at least 6 s. */
const DEAD_RETRANSMISSIONS = 5;
/** base/ejection.yaml sends a keep-alive probe each second once one is unanswered. */
const DEAD_PROBES = 6;

/** An established socket: remote address and port, unanswered retransmissions, and unanswered probes. */
const SOCKET = /^ *\d+: \S+ (\w+:\w+) 01 \S+ \S+ (\w+) +\d+ +(\d+)/gm;
/** A socket that waits for the answer to its SYN: local and remote address and port. */
const CONNECTING = /^ *\d+: (\S+) (\w+:\w+) 02 /gm;

/** The dead servers' addresses, each with the local addresses of the sockets that are still connecting to it. */
export type DeadPeers = ReadonlyMap<string, ReadonlySet<string>>;

/** The kernel prints an address as 32-bit words in the host's byte order. */
function formatAddress(remote: string): string {
  const [host = "", hexPort = ""] = remote.split(":");
  const bytes = Buffer.from(host, "hex");
  if (endianness() === "LE") bytes.swap32();
  const port = Number.parseInt(hexPort, 16);
  if (bytes.length === 4) return `${bytes.join(".")}:${port}`;
  const address = bytes.toString("hex").replaceAll(/.{4}(?!$)/g, "$&:");
  return `[${new SocketAddress({ address, family: "ipv6" }).address}]:${port}`;
}

/** Reads a /proc/net/tcp table. A peer is dead if one connection is overdue and no other connection gets answers. */
export function findDeadPeers(table: string): DeadPeers {
  const overdue = new Set<string>();
  const answering = new Set<string>();
  for (const [, remote = "", hexRetransmissions = "", probes] of table.matchAll(SOCKET)) {
    const retransmissions = Number.parseInt(hexRetransmissions, 16);
    if (retransmissions >= DEAD_RETRANSMISSIONS || Number(probes) >= DEAD_PROBES) overdue.add(remote);
    else if (retransmissions === 0 && probes === "0") answering.add(remote);
  }
  const dead = new Map([...overdue.difference(answering)].map((remote) => [remote, new Set<string>()]));
  for (const [, local = "", remote = ""] of table.matchAll(CONNECTING)) dead.get(remote)?.add(local);
  return new Map([...dead].map(([remote, connecting]) => [formatAddress(remote), connecting]));
}

/** Empty where the system has no such tables, so that requests run until their timeout. */
export async function readDeadPeers(): Promise<DeadPeers> {
  const tables = ["tcp", "tcp6"].map((name) => readFile(`/proc/net/${name}`, "latin1").catch(() => ""));
  return findDeadPeers((await Promise.all(tables)).join("\n"));
}
