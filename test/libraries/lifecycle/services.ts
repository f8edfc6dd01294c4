/** Services whose pods share a port on different loopback addresses, and can be made to fail. */
import { spawn } from "node:child_process";
import { once } from "node:events";
import { createServer, type ServerResponse } from "node:http";
import { type AddressInfo, connect } from "node:net";
import { endpointSlice, service } from "../harness/index.ts";

/**
 * A pod responds with its name, and with X-Read only after the whole body. It echoes the body of /stream, and never
 * responds to /hang or to X-Hang.
 */
export async function startApp(name: string, address: string, port: number) {
  const held: ServerResponse[] = [];
  const server = createServer((request, response) => {
    if (request.method === "OPTIONS" && app.answersProbes) return void response.end();
    if (request.method === "OPTIONS" && app.ignoresProbes) return;
    if (request.url === "/stream") return void request.pipe(response);
    if (app.isHanging || request.url === "/hang" || request.headers["x-hang"]) return void held.push(response);
    response.statusCode = app.status;
    const respond = () => setTimeout(() => response.end(JSON.stringify({ service: name })), app.delayMs);
    if (request.headers["x-read"]) request.resume().once("end", respond);
    else respond();
  });
  const listen = (at: number) => once(server.listen(at, address).unref(), "listening");
  await listen(port);
  const app = {
    name,
    address,
    port: (server.address() as AddressInfo).port,
    status: 200,
    answersProbes: false,
    ignoresProbes: false,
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

/** Makes a pod drop SYNs until it recovers: its port belongs to a stopped process whose accept queue is full. */
export async function startBlackHole(app: App): Promise<void> {
  app.refuse();
  const options = JSON.stringify({ host: app.address, port: app.port, backlog: 1 });
  const child = spawn(process.execPath, [
    "-e",
    `require("net").createServer().listen(${options}, () => console.log())`,
  ]);
  const kill = () => child.kill("SIGKILL");
  process.once("exit", kill);
  await once(child.stdout, "data");
  child.kill("SIGSTOP");
  const fillers = Array.from({ length: 4 }, () =>
    connect(app.port, app.address)
      .on("error", () => {})
      .unref(),
  );
  const recover = app.recover.bind(app);
  app.recover = async () => {
    app.recover = recover;
    for (const socket of fillers) socket.destroy();
    kill();
    await once(child, "close");
    await recover();
  };
}

/** The pods are named NAME-1, NAME-2 and so on. */
export async function startApps(name: string, count: number): Promise<App[]> {
  const apps: App[] = [];
  for (let index = 1; index <= count; index++) {
    apps.push(await startApp(`${name}-${index}`, `127.0.77.${index}`, apps[0]?.port ?? 0));
  }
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
