import { once } from "node:events";
import { createServer } from "node:http";

/** A loopback server. `routes` maps a path to a body or a handler; other paths return 503. */
export async function startSource(routes = {}) {
  const requests = [];
  const server = createServer((request, response) => {
    requests.push(request);
    const route = routes[request.url.split("?")[0]];
    if (typeof route === "function") route(response, request);
    else response.writeHead(route === undefined ? 503 : 200).end(route);
  });
  await once(server.listen(0, "127.0.0.1"), "listening");
  return {
    routes,
    requests,
    url: `http://127.0.0.1:${server.address().port}`,
    close: () => server.close().closeAllConnections(),
  };
}
