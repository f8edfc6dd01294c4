/** Sends a body in each of the ways that HTTP/1.1 and HTTP/2 can frame it. */
import { once } from "node:events";
import { request } from "node:http";
import { connect } from "node:http2";
import { text } from "node:stream/consumers";

export const FRAMINGS = ["HTTP/1.1", "HTTP/1.1 chunked", "HTTP/2", "HTTP/2 without length"];

let sentCount = 0;

function writeInPieces(stream, body) {
  for (let start = 0; start < body.length; start += 3_000) stream.write(body.subarray(start, start + 3_000));
  stream.end();
}

async function overHttp1(proxy, { host, port, method, path, headers }, body) {
  const sent = request({ host: proxy.address, port, method, path, headers: { host, ...headers }, agent: false });
  writeInPieces(sent, body);
  const [response] = await once(sent, "response");
  // HAProxy may close the connection before a rejected body is sent.
  sent.on("error", () => {});
  return { status: response.statusCode, headers: response.headers, answer: await text(response) };
}

async function overHttp2(proxy, { host, port, method, path, headers }, body) {
  const session = connect(`http://${proxy.address}:${port}`).on("error", () => {});
  const head = { ":authority": host, ":method": method, ":path": path, ...headers };
  const stream = session.request(head, { endStream: body.length === 0 }).on("error", () => {});
  if (body.length > 0) writeInPieces(stream, body);
  const [response] = await once(stream, "response");
  const status = response[":status"];
  const answer = status === 200 ? await text(stream) : "";
  session.destroy();
  return { status, headers: response, answer };
}

/** Returns the status, the request that the pod got, and a function that waits for the access log entry. */
export async function sendFramed(proxy, framing, { body = "", ...options }) {
  const bytes = Buffer.from(body);
  const id = `shop-client/${++sentCount}.0`;
  const headers = { "user-agent": id, ...options.headers };
  if (bytes.length > 0 && framing.endsWith("chunked")) headers["transfer-encoding"] = "chunked";
  else if (bytes.length > 0 && !framing.endsWith("without length")) headers["content-length"] = bytes.length;
  const send = framing.startsWith("HTTP/2") ? overHttp2 : overHttp1;
  const defaults = { port: 8080, path: "/", method: bytes.length > 0 ? "POST" : "GET" };
  const { answer, ...response } = await send(proxy, { ...defaults, ...options, headers }, bytes);
  const echo = answer.startsWith('{"service"') ? JSON.parse(answer) : undefined;
  return { ...response, echo, log: async () => JSON.parse(await proxy.logLine(id)) };
}
