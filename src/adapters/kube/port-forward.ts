/** Connects a local socket to a pod's port through the API server, with the kubelet's WebSocket protocol. */
import type { Socket } from "node:net";
import { KubeError } from "../../common/errors.ts";
import { resourcePath } from "./http/resource-path.ts";
import type { KubeTransport } from "./http/transport.ts";
import type { PodPort } from "./types.ts";

const PROTOCOL = "v4.channel.k8s.io";
/** The first byte of each message. The only other channel carries errors. */
const DATA_CHANNEL = 0;
/** A WebSocket cannot be paused, so a client that stops reading is disconnected. */
const MAX_BUFFERED_BYTES = 32 * 1024 * 1024;

/** Resolves when either side has closed. Rejects if the API server or the kubelet reports an error. */
export async function forwardToPod(transport: KubeTransport, pod: PodPort, socket: Socket): Promise<void> {
  const { namespace, name, port } = pod;
  const what = `forward port ${port} of pod ${namespace}/${name}`;
  const path = resourcePath({ apiVersion: "v1", resource: "pods", namespace }, name, "portforward");
  const { socket: tunnel, end } = await transport.webSocket(
    { method: "GET", path, query: { ports: port }, what },
    PROTOCOL,
  );
  const opened = new Set<number>();
  let problem = "";
  tunnel.addEventListener("message", ({ data }) => {
    const message = Buffer.from(data as ArrayBuffer);
    const channel = message[0] ?? DATA_CHANNEL;
    // Each channel starts with the port's number, in two bytes.
    const payload = message.subarray(opened.has(channel) ? 1 : 3);
    opened.add(channel);
    if (channel !== DATA_CHANNEL) problem += payload.toString();
    else if (socket.writableLength > MAX_BUFFERED_BYTES) socket.destroy();
    else if (socket.writable) socket.write(payload);
  });
  const closed = new Promise((done) => tunnel.addEventListener("close", done));
  socket.on("data", (chunk: Buffer) => tunnel.send(Buffer.concat([Buffer.of(DATA_CHANNEL), chunk])));
  socket.once("close", end);
  if (socket.destroyed) end();
  await closed;
  socket.end();
  if (problem !== "") throw new KubeError("HAPTIC_E_KUBE_UNREACHABLE", `${what}: ${problem}`);
}
