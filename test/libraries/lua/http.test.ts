/** Compares the response reader of route-subrequests.lua with Node.js's, which is llhttp. Both read a real socket. */
import { deepStrictEqual } from "node:assert";
import { once } from "node:events";
import { request } from "node:http";
import { createServer } from "node:net";
import { join } from "node:path";
import * as fc from "fast-check";
import * as assert from "uvu/assert";
import { damaged, forAll, readerSuite } from "./harness.ts";

const pairs = (raw) => raw.flatMap((name, i) => (i % 2 === 0 ? [[name.toLowerCase(), raw[i + 1]]] : []));

/** Gives the response, or undefined if it is malformed or incomplete. Bytes after its end do not count. */
function reference(socketPath, method) {
  return new Promise((resolve) => {
    let response;
    let body = "";
    const outgoing = request({ socketPath, method, agent: false }, (incoming) => {
      response = incoming.setEncoding("latin1").on("data", (text) => (body += text));
    });
    outgoing.on("error", () => {}).end();
    outgoing.on("close", () => {
      if (!response?.complete) return resolve(undefined);
      while (response.read() !== null);
      const trailers = Object.fromEntries(pairs(response.rawTrailers));
      resolve({ status: response.statusCode, headers: pairs(response.rawHeaders), body, trailers });
    });
  });
}

const fieldLines = fc
  .array(fc.tuple(fc.stringMatching(/^X-[a-cA-C_]{1,2}$/), fc.stringMatching(/^[\t -~\xa0-\xff]{0,12}$/)), {
    maxLength: 3,
  })
  .map((fields) => fields.map(([name, value]) => `${name}:${value}\r\n`).join(""));
const pieces = fc.array(
  fc
    .tuple(fc.stringMatching(/^[0a\r\n\xff]{1,4}$/), fc.constantFrom(1, 1, 1, 1, 9, 500))
    .map(([text, count]) => text.repeat(count)),
  { maxLength: 3 },
);
const framings = {
  length: (parts) => [`Content-Length: ${parts.join("").length}\r\n`, parts.join("")],
  chunks: (parts, trailers) => [
    "Transfer-Encoding: chunked\r\n",
    `${parts.map((part, i) => `${part.length.toString(16)}${i === 1 ? ";a=b" : ""}\r\n${part}\r\n`).join("")}0\r\n${trailers}\r\n`,
  ],
  close: (parts) => ["", parts.join("")],
};
const responses = fc
  .record({
    interim: fc.constantFrom("", "", "HTTP/1.1 100 Continue\r\n\r\n", "HTTP/1.1 103 Early Hints\r\nLink: </a>\r\n\r\n"),
    status: fc.constantFrom(200, 200, 204, 302, 304, 401, 503),
    frame: fc.constantFrom(...Object.values(framings)),
    headers: fieldLines,
    parts: pieces,
    trailers: fieldLines,
  })
  .map(({ interim, status, frame, headers, parts, trailers }) => {
    const [framing, body] = status === 204 || status === 304 ? ["", ""] : frame(parts, trailers);
    return Buffer.from(`${interim}HTTP/1.1 ${status} Text\r\n${headers}${framing}\r\n${body}`, "latin1");
  });

const CHUNKED = "HTTP/1.1 200 OK\r\ntransfer-encoding: chunked\r\n\r\n";
const MALFORMED = [
  "HTTP/1.1 200 OK\r\nx-us",
  "HTTP/1.1 2000 OK\r\n\r\n",
  "HTTP/1.1 200 OK\r\nno colon\r\n\r\n",
  ...["-1", "0x1", "1.5", "1e0", "a", "9".repeat(20)].map(
    (size) => `HTTP/1.1 200 OK\r\ncontent-length: ${size}\r\n\r\nab`,
  ),
  `${CHUNKED}10000000000000000\r\n\r\n`,
  `${CHUNKED}1\r\n\r\n0\r\n\r\n`,
  `${CHUNKED}1\r\na0\r\n\r\n`,
  `${CHUNKED}1\r\na\r\n0\r\ngrpc-status: 0`,
];

readerSuite("the HTTP reader", (test, version) => {
  // Before 3.4, HAProxy's sockets can hang if the peer closes within a line. The real peer is an HAProxy frontend.
  const canRead = (bytes) => version === "3.4" || bytes.toString("latin1").endsWith("\n");
  let answer;
  const origin = createServer((socket) => socket.on("error", () => {}).once("data", () => socket.end(answer)));
  test.after(() => void origin.close());

  async function readWithBoth({ folder, read }, bytes, method = "GET") {
    const path = join(folder, "origin.sock");
    if (!origin.listening) await once(origin.listen(path), "listening");
    answer = bytes;
    const [result, expected] = await Promise.all([read("http", method), reference(path, method)]);
    return [result && { ...result, headers: Object.values(result.headers).map(Object.values) }, expected];
  }

  test("generated responses have the status, headers, body and trailers that llhttp finds", (context) =>
    forAll(fc.tuple(responses, fc.constantFrom("GET", "GET", "HEAD")), async ([bytes, method]) => {
      const [actual, expected] = await readWithBoth(context, bytes, method);
      assert.ok(expected);
      deepStrictEqual(actual, expected);
    }));

  test("a response that is cut short is complete only if it is for llhttp", (context) =>
    forAll(fc.tuple(responses, fc.noBias(fc.nat())), async ([bytes, length]) => {
      const start = bytes.subarray(0, length % bytes.length);
      // HAProxy's sockets do not tell whether the empty line after the fields had its line feed.
      fc.pre(canRead(start) && !start.toString("latin1").endsWith("\r\n\r"));
      deepStrictEqual(...(await readWithBoth(context, start)));
    }));

  // Parsers may differ in what they tolerate, such as a line that ends without a carriage return.
  test("a damaged response causes no Lua error, and never has another meaning than for llhttp", (context) =>
    forAll(damaged(responses, "\r\n: ;0f-").filter(canRead), async (bytes) => {
      const [actual, expected] = await readWithBoth(context, bytes);
      if (actual && expected) deepStrictEqual(actual, expected);
    }));

  test("a malformed status, header, length or chunk is rejected", async (context) => {
    for (const text of MALFORMED.filter(canRead)) {
      deepStrictEqual([text, ...(await readWithBoth(context, text))], [text, undefined, undefined]);
    }
  });
});
