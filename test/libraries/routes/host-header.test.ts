// runner: tier ci
/** Rules read only the first Host header. A pod must not get another host, whose guards the request has not passed. */
import { connect } from "node:net";
import * as assert from "uvu/assert";
import { podPort } from "../gateway/objects.ts";
import { startBackend, trafficSuite, workload } from "../harness/index.ts";
import { APIS, site, withEdge } from "./site.ts";

const web = await startBackend("web");
const received: string[] = [];
// The parsed headers would hide a second Host.
web.server.on("request", ({ headersDistinct }) =>
  received.push(...headersDistinct.host, ...headersDistinct["x-forwarded-host"]),
);

const sites = [site("open"), site("wild", {}, "*.wild.test/"), site("shut", { "allowlist-source-range": "192.0.2.1" })];

function http1(hosts: string[], target = "/", version = "1.1"): Buffer {
  const lines = [`GET ${target} HTTP/${version}`, ...hosts.map((host) => `Host: ${host}`), "Connection: close"];
  return Buffer.from(`${lines.join("\r\n")}\r\n\r\n`);
}

const FRAME = { headers: 1, reset: 3, settings: 4 };

/** Node's client refuses to repeat Host. */
function http2(hosts: string[], authority?: string): Buffer {
  const frame = (type, flags, stream, payload) => [0, 0, payload.length, type, flags, 0, 0, 0, stream, ...payload];
  const field = (name, value) => [0, name.length, ...Buffer.from(name), value.length, ...Buffer.from(value)];
  const fields = [field(":method", "GET"), field(":scheme", "http"), field(":path", "/")];
  if (authority !== undefined) fields.push(field(":authority", authority));
  fields.push(...hosts.map((host) => field("host", host)));
  const endsHeadersAndStream = 5;
  return Buffer.from([
    ...Buffer.from("PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n"),
    ...frame(FRAME.settings, 0, 0, []),
    ...frame(FRAME.headers, endsHeadersAndStream, 1, fields.flat()),
  ]);
}

function hasHttp2Answer(data: Buffer): boolean {
  for (let at = 0; at + 9 <= data.length; at += 9 + data.readUIntBE(at, 3)) {
    if ([FRAME.headers, FRAME.reset].includes(data[at + 3])) return true;
  }
  return false;
}

/** The Host and X-Forwarded-Host headers that reach the pod. */
async function hostsAtPod({ proxy, rendered }, api: string, request: Buffer): Promise<string[]> {
  const socket = connect(api === "Ingress" ? 8080 : podPort(rendered), proxy.address);
  socket.write(request);
  const chunks: Buffer[] = [];
  for await (const chunk of socket) {
    chunks.push(chunk);
    if (hasHttp2Answer(Buffer.concat(chunks))) break;
  }
  return received.splice(0);
}

const OPEN = "open.test";
const SHUT = "shut.test";
const inEachForm = (host: string) => [http1([host]), http2([host]), http2([], host)];

trafficSuite(
  "the Host header",
  (version) => withEdge({ version }).put(workload(web), sites),
  (test) => {
    const check = (title: string, requests: Buffer[], host?: string) => {
      for (const api of APIS) {
        test(`${title} (${api})`, async (context) => {
          const wrong = [];
          for (const request of requests) {
            const hosts = await hostsAtPod(context, api, request);
            if (hosts.join() !== (host ? `${host},${host}` : "")) wrong.push(JSON.stringify([String(request), hosts]));
          }
          assert.equal(wrong, []);
        });
      }
    };

    for (const host of [OPEN, "OPEN.test.:8080", "a_b.wild.test:8080"]) {
      check(`a pod gets ${host} as it was sent`, inEachForm(host), host);
    }
    test("an IPv6 address is a valid Host, and the access log explains an invalid one", async ({ proxy }) => {
      const expected = { "[::1]": 404, "[::1]:8080": 404, "none.test:": 404, "[::1]:x": 400, "odd.test:x": 400 };
      for (const [host, status] of Object.entries(expected)) {
        assert.equal([host, (await proxy.request({ host })).status], [host, status]);
      }
      assert.is(JSON.parse(await proxy.logLine("odd.test")).reason, "invalid_host");
    });
    check("a pod gets a repeated Host once", [http1([OPEN, OPEN]), http2([OPEN, OPEN]), http2([OPEN], OPEN)], OPEN);
    check(
      "over HTTP/2, a pod gets only the authority, or else the first Host",
      [http2([SHUT], OPEN), http2([OPEN, SHUT], OPEN), http2([OPEN, SHUT])],
      OPEN,
    );
    check("a further Host does not get a request past a guard", [
      http1([OPEN, SHUT]),
      http1([SHUT, OPEN]),
      http1(["", SHUT]),
      http1([OPEN, SHUT], "/", "1.0"),
      http1([OPEN], `http://${SHUT}/`),
      http1([SHUT], `http://${OPEN}/`),
      http2([OPEN], SHUT),
      http2([SHUT, OPEN]),
    ]);
    check(
      "a Host that can be read as another host reaches no pod",
      [
        ...[":", ":80,", ":80@", ":80 "].map((separator) => OPEN + separator + SHUT),
        ...[":", ":80:", ",", "/", " ", "#"].map((separator) => `${SHUT}${separator}a.wild.test:80`),
      ].flatMap(inEachForm),
    );
  },
);
