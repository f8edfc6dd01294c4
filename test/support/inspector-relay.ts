/** The relay of `@statelyai/inspect` on a free port, with that package's receiver in place of a browser. */
import { once } from "node:events";
import { createServer } from "node:net";
import { createWebSocketReceiver } from "@statelyai/inspect";
import { createInspectorServer } from "@statelyai/inspect/server";

export async function reserveRelay() {
  const probe = createServer().listen(0);
  await once(probe, "listening");
  const { port } = probe.address();
  await once(probe.close(), "close");
  const url = `ws://127.0.0.1:${port}`;
  const start = () => {
    const server = createInspectorServer({ port, autoOpen: false });
    const messages = [];
    createWebSocketReceiver({ server: url }).subscribe((message) => void messages.push(message));
    return { messages, stop: () => server.stop() };
  };
  return { url, start };
}
