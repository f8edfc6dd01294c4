/** The browser's proxy. It tunnels the sites to the current pod, and nothing else but the provider. */
import { once } from "node:events";
import { createServer } from "node:http";
import { connect } from "node:net";
import { pipeline } from "node:stream";

/** The provider has the public `origin`, and listens on `port` of the loopback address. */
export async function startBalancer(hosts, addresses, { origin, port }) {
  const tunnels = new Set();
  let pod = 0;
  const server = createServer((_, response) => response.writeHead(403).end()).on("connect", ({ url }, client) => {
    const isSite = hosts.some((host) => url === `${host}:443`);
    if (!isSite && new URL(`https://${url}`).origin !== origin) return client.destroy();
    const target = isSite ? connect(8443, addresses[pod]) : connect(port, "127.0.0.1");
    if (isSite) tunnels.add(client);
    client.write("HTTP/1.1 200 OK\r\n\r\n");
    pipeline(client, target, client, () => tunnels.delete(client));
  });
  await once(server.listen(0, "127.0.0.1").unref(), "listening");
  return {
    url: `http://127.0.0.1:${server.address().port}`,
    switchTo(index) {
      pod = index;
      for (const tunnel of tunnels) tunnel.destroy();
    },
  };
}
