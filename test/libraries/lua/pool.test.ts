/** The pool of subrequest sockets, against a stand-in for the internal frontend that misbehaves as the real one should not. */
import { once } from "node:events";
import { createServer } from "node:net";
import { join } from "node:path";
import * as assert from "uvu/assert";
import { until } from "../../support/poll.ts";
import { readerSuite } from "./harness.ts";

readerSuite("the socket pool", (test) => {
  /** The socket of each request, in order. */
  const sockets = [];
  const frontend = createServer();
  /** How many more requests reach a worker without their backend. */
  let misses = 0;
  test.after(() => void frontend.close());

  function respond(socket, request: string, pid: number): void {
    const target = request.split(" ")[1];
    const nonce = /^keep-alive: (.*)\r/m.exec(request)?.[1];
    const reply = ({ answer = target, worker = pid, lines = "content-length: 0\r\n" } = {}) =>
      socket.write(`HTTP/1.1 200 OK\r\nx-answer: ${answer}\r\nkeep-alive: ${nonce}${worker}\r\n${lines}\r\n`);
    const isReused = sockets.includes(socket);
    sockets.push(socket);
    if (target === "/other-worker") return void reply({ worker: pid + 1 });
    if (target === "/closing") return void reply({ lines: "content-length: 0\r\nconnection: close\r\n" });
    if (target === "/incomplete") return void reply({ lines: "content-length: 1\r\n" });
    if (target === "/unframed") return void reply({ lines: "" });
    if (target === "/stale" && isReused) return void socket.destroy();
    if (target === "/reloading" && misses-- > 0) {
      return void socket.write(
        `HTTP/1.1 503 No\r\nx-haptic-no-backend: 1\r\nkeep-alive: ${nonce}${pid}\r\ncontent-length: 0\r\n\r\n`,
      );
    }
    if (target === "/tunnel") socket.write("HTTP/1.1 101 Switching Protocols\r\n\r\n");
    reply();
    if (target === "/twice") reply({ answer: "surplus" });
  }

  /** Returns a function that sends a subrequest. The pool then has an idle socket, which is `sockets.at(-1)`. */
  async function warmUp({ folder, pid, read }) {
    if (!frontend.listening) {
      frontend.on("connection", (socket) =>
        socket.on("error", () => {}).on("data", (data) => respond(socket, String(data), pid)),
      );
      await once(frontend.listen(join(folder, "frontend.sock")), "listening");
    }
    const send = (request: string) => read("subrequest", request);
    await until("a socket is reused", async () => (await send("GET /")) && sockets.at(-1) === sockets.at(-2));
    return send;
  }

  for (const target of ["/other-worker", "/closing", "/incomplete", "/unframed"]) {
    test(`the socket of a request for ${target} is closed, and gets no other request`, async (context) => {
      const send = await warmUp(context);
      assert.is(await send(`GET ${target}`), target);
      const socket = sockets.at(-1);
      assert.is(await send("GET /next"), "/next");
      assert.ok(sockets.at(-1) !== socket);
      await until("the socket is closed", () => socket.closed);
    });
  }

  test("a surplus response is not taken for that of the socket's next request", async (context) => {
    const send = await warmUp(context);
    assert.equal([await send("GET /twice"), await send("GET /next")], ["/twice", "/next"]);
  });

  test("what follows a 101 is no response", async (context) => {
    const send = await warmUp(context);
    assert.is(await send("GET /tunnel"), undefined);
  });

  test("a request is repeated on a new socket if a reused one closes", async (context) => {
    const send = await warmUp(context);
    assert.is(await send("GET /stale"), "/stale");
  });

  test("a request is repeated until it reaches the worker that has its backend", async (context) => {
    const send = await warmUp(context);
    for (const method of ["GET", "POST"]) {
      misses = 3;
      assert.is(await send(`${method} /reloading`), "/reloading");
    }
  });

  for (const request of ["POST /", "DELETE /", "GET / \r\nx: y\r\n", "GET / \nx: y\r\n"]) {
    test(`${JSON.stringify(request)} takes a new socket, which is not reused`, async (context) => {
      const send = await warmUp(context);
      await send(request);
      const socket = sockets.at(-1);
      await send("GET /");
      assert.is(sockets.filter((each) => each === socket).length, 1);
    });
  }

  test("idle sockets are closed", async (context) => {
    await warmUp(context);
    await until("all sockets are closed", () => sockets.every((socket) => socket.closed));
  });
});
