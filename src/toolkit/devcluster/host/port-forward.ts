/** Forwards TCP ports to servers on loopback. */
import { once } from "node:events";
import { type AddressInfo, connect, createServer, type Server, type Socket } from "node:net";
import { networkInterfaces } from "node:os";
import { DevClusterError, messageOf } from "../../../common/errors.ts";

export interface ForwardTarget {
  readonly host: string;
  readonly port: number;
}

/** A wildcard socket would collide with the targets, which have the same ports. */
function expandWildcard(address: string): string[] {
  if (address !== "0.0.0.0") return [address];
  const all = Object.values(networkInterfaces()).flatMap((addresses = []) => addresses);
  return [...new Set(all.filter(({ family }) => family === "IPv4").map((each) => each.address))];
}

export async function acceptsConnections(target: ForwardTarget): Promise<boolean> {
  try {
    const socket = connect({ ...target, signal: AbortSignal.timeout(1_000) });
    await once(socket, "connect");
    socket.destroy();
    return true;
  } catch {
    return false;
  }
}

export const SOCKET_OPTIONS = { allowHalfOpen: true, noDelay: true };

/** Listeners that pass each connection on to another socket. */
export class Relays {
  readonly #servers: Server[] = [];
  readonly #sockets = new Set<Socket>();

  /** Resolves with the port, which the system chooses if `port` is 0. */
  async listen(host: string, port: number, openUpstream: () => Socket): Promise<number> {
    const server = createServer(SOCKET_OPTIONS, (client) => {
      const upstream = openUpstream();
      this.#pipe(client, upstream);
      this.#pipe(upstream, client);
    });
    this.#servers.push(server);
    await once(server.listen(port, host), "listening");
    return (server.address() as AddressInfo).port;
  }

  forward(host: string, port: number, target: ForwardTarget): Promise<number> {
    return this.listen(host, port, () => connect({ ...target, ...SOCKET_OPTIONS }));
  }

  close(): void {
    for (const server of this.#servers) server.close();
    for (const socket of this.#sockets) socket.destroy();
  }

  #pipe(from: Socket, to: Socket): void {
    this.#sockets.add(from);
    from.on("close", () => this.#sockets.delete(from));
    from.on("error", () => to.destroy());
    from.pipe(to);
  }
}

/** `--listen`: listens on each target's port. Returns a function that closes the listeners and their connections. */
export async function forwardPorts(address: string, targets: readonly ForwardTarget[]): Promise<() => void> {
  const relays = new Relays();
  try {
    for (const target of targets) {
      for (const host of expandWildcard(address).filter((each) => each !== target.host)) {
        await relays.forward(host, target.port, target);
      }
    }
  } catch (error) {
    relays.close();
    throw new DevClusterError(
      `--listen: ${messageOf(error)}`,
      "name an address of this machine where the port is free",
    );
  }
  return () => relays.close();
}
