/** Node's HTTP parser rejects methods that it does not know, such as LIST, although most servers accept them. */
import type { Server } from "node:http";
import { Duplex, PassThrough } from "node:stream";
import { METHODS } from "./node-http.ts";

const METHOD = /^[-!#$%&'*+.^`|~\w]+(?= \S)/;
/** The second is for methods that the parser knows only from RTSP, such as SETUP. */
const METHOD_ERRORS = new Set(["HPE_INVALID_METHOD", "HPE_INVALID_CONSTANT"]);

interface ParseError extends Error {
  readonly code?: string;
  readonly rawPacket?: Buffer;
}

/** Has the server parse such a request again as a POST, and restores the method before its listeners run. */
export function acceptAnyMethod(server: Server): void {
  const methods = new WeakMap<Duplex, string>();
  server.on("clientError", ({ code = "", rawPacket = Buffer.alloc(0) }: ParseError, socket: Duplex) => {
    const method = METHOD.exec(rawPacket.toString("latin1"))?.[0];
    if (!METHOD_ERRORS.has(code) || method === undefined || METHODS.includes(method)) {
      // This listener replaces Node's own responses.
      const status = code === "HPE_HEADER_OVERFLOW" ? "431 Request Header Fields Too Large" : "400 Bad Request";
      if (socket.writable) socket.write(`HTTP/1.1 ${status}\r\nConnection: close\r\n\r\n`);
      socket.destroy();
      return;
    }
    const input = new PassThrough();
    input.write(Buffer.concat([Buffer.from("POST"), rawPacket.subarray(method.length)]));
    // The parser that has failed must see no more of the connection.
    socket.removeAllListeners("data").removeAllListeners("end").pipe(input);
    const connection = Duplex.from({ readable: input, writable: socket });
    methods.set(connection, method);
    server.emit("connection", connection);
  });
  server.prependListener("request", (request, response) => {
    const method = methods.get(request.socket);
    if (method === undefined) return;
    request.method = method;
    response.setHeader("connection", "close");
  });
}
