/** The UDP socket for request records. HAProxy never waits for it: when its buffer is full, the kernel drops records. */
import { createSocket, type Socket } from "node:dgram";
import { once } from "node:events";
import { readFile } from "node:fs/promises";

/** The kernel lowers this to net.core.rmem_max. */
const BUFFER_BYTES = 8 << 20;

export async function openRecordSocket(port: number, receive: (datagram: string) => void): Promise<Socket> {
  const socket = createSocket({ type: "udp4", recvBufferSize: BUFFER_BYTES });
  socket.on("message", (message) => receive(message.toString("latin1")));
  try {
    await once(socket.bind(port, "127.0.0.1"), "listening");
    return socket;
  } catch (error) {
    socket.close();
    throw error;
  }
}

/** The number of datagrams that the kernel has dropped for the socket on this port, if it reports one. */
export async function readKernelDrops(port: number): Promise<number | undefined> {
  const table = await readFile("/proc/net/udp", "latin1").catch(() => "");
  const address = `: 0100007F:${port.toString(16).toUpperCase().padStart(4, "0")} `;
  const row = table.split("\n").find((line) => line.includes(address));
  return row === undefined ? undefined : Number(row.trim().split(/\s+/).at(-1));
}
