/** `--listen`: forwards TCP ports of another address to servers on loopback. */
import { once } from "node:events";
import { connect, createServer, type Server, type Socket } from "node:net";
import { networkInterfaces } from "node:os";
import { DevClusterError, messageOf } from "../../common/errors.ts";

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

/** Listens on each target's port. Returns a function that closes the listeners and their connections. */
export async function forwardPorts(address: string, targets: readonly ForwardTarget[]): Promise<() => void> {
  const servers: Server[] = [];
  const sockets = new Set<Socket>();
  const options = { allowHalfOpen: true, noDelay: true };
  const relay = (from: Socket, to: Socket): void => {
    sockets.add(from);
    from.on("close", () => sockets.delete(from));
    from.on("error", () => to.destroy());
    from.pipe(to);
  };
  const close = (): void => {
    for (const server of servers) server.close();
    for (const socket of sockets) socket.destroy();
  };
  try {
    for (const target of targets) {
      for (const host of expandWildcard(address).filter((each) => each !== target.host)) {
        const server = createServer(options, (client) => {
          const upstream = connect({ ...target, ...options });
          relay(client, upstream);
          relay(upstream, client);
        });
        servers.push(server);
        await once(server.listen(target.port, host), "listening");
      }
    }
  } catch (error) {
    close();
    throw new DevClusterError(
      `--listen: ${messageOf(error)}`,
      "name an address of this machine where the port is free",
    );
  }
  return close;
}
