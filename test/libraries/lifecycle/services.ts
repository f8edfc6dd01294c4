/** Services whose pods share a port on different loopback addresses, and can be made to fail. */
import { once } from "node:events";
import { createServer, type ServerResponse } from "node:http";
import type { AddressInfo } from "node:net";
import { endpointSlice, service } from "../harness/index.ts";

/** A pod responds with its name. It echoes the body of /stream, and /status/N has that status. */
async function startApp(name: string, address: string, port: number) {
  const held: ServerResponse[] = [];
  const server = createServer((request, response) => {
    app.requests.push(`${request.method} ${request.url}`);
    if (request.url === "/stream") return void request.pipe(response);
    if (app.isHanging || request.url === "/hang") return void held.push(response);
    response.statusCode = Number(/^\/status\/(\d+)/.exec(request.url!)?.[1] ?? 200);
    setTimeout(() => response.end(JSON.stringify({ service: name })), app.delayMs);
  });
  const listen = (at: number) => once(server.listen(at, address).unref(), "listening");
  await listen(port);
  const app = {
    name,
    address,
    port: (server.address() as AddressInfo).port,
    requests: [] as string[],
    isHanging: false,
    delayMs: 0,
    refuse() {
      server.close();
      server.closeAllConnections();
    },
    async recover() {
      app.isHanging = false;
      for (const response of held.splice(0)) response.end(JSON.stringify({ service: name }));
      if (!server.listening) await listen(app.port);
    },
  };
  return app;
}

export type App = Awaited<ReturnType<typeof startApp>>;

/** The pods are named NAME-1, NAME-2 and so on. */
export async function startApps(name: string, count: number): Promise<App[]> {
  const apps: App[] = [];
  for (let index = 1; index <= count; index++)
    apps.push(await startApp(`${name}-${index}`, `127.0.77.${index}`, apps[0]?.port ?? 0));
  return apps;
}

/** A Service with these pods as its endpoints. */
export const serving = (name: string, apps: readonly Pick<App, "name" | "address" | "port">[], port: object = {}) => [
  service(name, { ports: [{ name: "http", port: 80, ...port }] }),
  endpointSlice(name, {
    ports: [{ name: "http", port: apps[0]?.port ?? 80 }],
    endpoints: apps.map((app) => ({ addresses: [app.address], targetRef: { kind: "Pod", name: app.name } })),
  }),
];
