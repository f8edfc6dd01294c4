/**
 * Allocates a cluster's loopback addresses: 127.77.N.0/24, with the first N that no other `haptic dev` has locked.
 * Without the lock, two clusters could silently share traffic, because HAProxy binds with SO_REUSEPORT.
 */
import { createServer, type Server } from "node:net";
import { DevClusterError } from "../../../common/errors.ts";

const LOCK_PORT = 6442;
const BLOCKS = 100;

export interface AddressBlock {
  /** The address of the Kubernetes API. */
  readonly api: string;
  /** The address of an HAProxy pod, by its 0-based index. */
  pod(index: number): string;
  /** Allocates an address for an echo backend. Released addresses are reused last. */
  take(): string;
  give(address: string): void;
  countFree(): number;
  release(): void;
}

function lock(address: string): Promise<Server | undefined> {
  return new Promise((done) => {
    const server = createServer((socket) => socket.destroy());
    server.unref();
    server.on("error", () => done(undefined));
    server.listen({ host: address, port: LOCK_PORT, exclusive: true }, () => done(server));
  });
}

/** Locks a free address block until `release` is called. */
export async function takeAddresses(): Promise<AddressBlock> {
  for (let block = 0; block < BLOCKS; block++) {
    const prefix = `127.77.${block}`;
    const held = await lock(`${prefix}.1`);
    if (held === undefined) continue;
    const free = Array.from({ length: 150 }, (_, index) => `${prefix}.${100 + index}`);
    return {
      api: `${prefix}.1`,
      pod: (index) => `${prefix}.${11 + index}`,
      take() {
        const address = free.shift();
        if (address === undefined) {
          throw new DevClusterError("all 150 backend addresses are in use; reduce the Deployments' replicas");
        }
        return address;
      },
      give: (address) => void free.push(address),
      countFree: () => free.length,
      release: () => void held.close(),
    };
  }
  throw new DevClusterError(
    `all of 127.77.0.0 to 127.77.${BLOCKS - 1}.0 are in use`,
    "stop another `haptic dev` first",
  );
}
