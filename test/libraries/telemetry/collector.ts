/** An OTLP/HTTP endpoint that keeps what it receives. */
import { once } from "node:events";
import { createServer } from "node:http";
import { buffer } from "node:stream/consumers";

export async function startCollector(status = 200, reply?: Buffer) {
  const requests = [];
  const server = createServer(async (request, response) => {
    requests.push({ url: request.url, type: request.headers["content-type"], body: await buffer(request) });
    response.writeHead(status, { connection: "close" }).end(reply);
  });
  await once(server.listen(0, "127.0.0.1").unref(), "listening");
  return { endpoint: `http://127.0.0.1:${server.address().port}`, requests };
}
