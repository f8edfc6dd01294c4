/** Incidents that only real responses reveal: the configuration is valid, and the pod accepts connections. */
import { once } from "node:events";
import { type AddressInfo, connect, createServer } from "node:net";
import { setTimeout as sleep } from "node:timers/promises";
import { issue, startBackend } from "../../../libraries/harness/index.ts";
import { backends, endpoints, service } from "../objects.ts";
import { type Incident, site, withSpec } from "./incident.ts";

/** It is in the requests and in the pods' responses. */
export const SECRET = "planted-5ecret-value";

const { certificate: cert, key } = await issue(["pod.test"]);
const secure = await startBackend("secure", { tls: { cert, key } });
const slow = await startBackend("slow", { handle: () => sleep(1000) });
const wordy = await startBackend("wordy", {
  handle: (_, response) => void response.setHeader("set-cookie", `id=${SECRET.repeat(3_500)}`),
});
const crashing = await startBackend("crashing", { handle: (_, response) => void response.writeHead(500, SECRET) });
export const picky = await startBackend("picky", {
  handle: ({ url }, response) => void (response.statusCode = Number(/^\/(\d+)/.exec(url)?.[1] ?? 200)),
});

/** Passes a connection on to the blue pod if it begins with a PROXY header, and closes it otherwise. */
const proxied = createServer((socket) => {
  socket.on("error", () => {});
  socket.once("data", (data) => {
    if (!data.toString().startsWith("PROXY ")) return void socket.destroy();
    const pod = connect(backends.blue.port, "127.0.0.1").on("error", () => socket.destroy());
    pod.write(data.subarray(data.indexOf("\n") + 1));
    socket.pipe(pod).pipe(socket);
  });
});
await once(proxied.listen(0, "127.0.0.1").unref(), "listening");

export const podsOn = (namespace: string, { port }) => ({
  ...endpoints(namespace, "blue"),
  ports: [{ name: "http", port }],
});

export const RESPONSE_INCIDENTS: (Incident & { readonly code: string; readonly health?: string })[] = [
  {
    title: "the pod speaks TLS",
    namespace: "secure",
    broken: [site("secure"), podsOn("secure", secure)],
    client: 502,
    code: "ConnectionClosed",
    cause: /got 502 from HAProxy: the pod closed the connection.*expects TLS/,
    fix: /appProtocol.*https/,
    apply: [withSpec(service("secure"), { ports: [{ name: "http", port: 80, appProtocol: "https" }] })],
    pod: "secure",
  },
  {
    title: "the response headers are too large",
    namespace: "wordy",
    broken: [site("wordy"), podsOn("wordy", wordy)],
    client: 502,
    code: "InvalidResponse",
    cause: /got 502 from HAProxy: the response headers exceed buffers\.size/,
    fix: /smaller or fewer response headers/,
    apply: [endpoints("wordy", "blue")],
  },
  {
    title: "the pod is slower than the timeout",
    namespace: "slow",
    broken: [site("slow", { "timeout-server": "200ms" }), podsOn("slow", slow)],
    client: 504,
    code: "ResponseTimeout",
    cause: /got 504 from HAProxy: the pod took longer than the server timeout\.$/,
    fix: /server timeout/,
    apply: [site("slow", { "timeout-server": "30s" })],
    pod: "slow",
  },
  {
    title: "the pod answers 500",
    namespace: "crashing",
    broken: [site("crashing"), podsOn("crashing", crashing)],
    client: 500,
    code: "PodErrors",
    cause: /got 500 from the pods\.$/,
    fix: /pods' logs/,
    apply: [endpoints("crashing", "blue")],
  },
  {
    title: "the pod expects the PROXY protocol",
    namespace: "proxied",
    broken: [site("proxied"), podsOn("proxied", proxied.address() as AddressInfo)],
    client: 502,
    code: "ConnectionClosed",
    cause: /got 502 from HAProxy: the pod closed the connection.*PROXY protocol/,
    fix: /send the PROXY protocol/,
    apply: [site("proxied", { "proxy-protocol": "v1" })],
  },
  {
    title: "the pod does not expect the PROXY protocol",
    namespace: "plain",
    broken: [site("plain", { "proxy-protocol": "v1" })],
    client: 400,
    code: "PodRejectsRequests",
    // One client's invalid requests look the same.
    health: "warning",
    cause: /got 400 from the pods: .*do not expect the PROXY protocol/,
    fix: /PROXY protocol only if/,
    apply: [site("plain")],
  },
];
