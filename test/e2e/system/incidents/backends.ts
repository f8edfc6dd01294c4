/** Incidents between HAProxy and the pods. */
import { setTimeout as sleep } from "node:timers/promises";
import { issue, refusingBackend, startBackend } from "../../../libraries/harness/index.ts";
import { backends, endpoints, service } from "../objects.ts";
import { type Incident, site, withSpec } from "./incident.ts";

const closed = refusingBackend("closed");
const { certificate: cert, key } = await issue(["pod.test"]);
const secure = await startBackend("secure", { tls: { cert, key } });
const slow = await startBackend("slow", { handle: () => sleep(1000) });

/** The blue pod listens on 127.0.0.1 only. */
const podsAt = (namespace: string, ...addresses: string[]) => ({
  ...endpoints(namespace, "blue"),
  endpoints: addresses.map((address, index) => ({
    addresses: [address],
    targetRef: { kind: "Pod", namespace, name: `web-${index}` },
  })),
});
const podsOn = (namespace: string, { port }) => ({ ...endpoints(namespace, "blue"), ports: [{ name: "http", port }] });
const withPort = (namespace: string, fields: object) =>
  withSpec(service(namespace), { ports: [{ name: "http", port: 80, ...fields }] });

function siteOnPort(namespace: string, number: number) {
  const object = site(namespace);
  object.spec.rules[0].http.paths[0].backend.service.port = { number };
  return object;
}

/** The embedded API has no EndpointSlice controller, so each Service comes with the slice that Kubernetes would write. */
export const BACKEND_INCIDENTS: Incident[] = [
  {
    title: "no pod listens on the Service's targetPort",
    namespace: "port",
    before: [site("port")],
    broken: [withPort("port", { targetPort: closed.port }), podsOn("port", closed)],
    client: 503,
    cause: new RegExp(`^Service port/web: The only ready pod refuses connections \\(port ${closed.port}\\)`),
    fix: /listen on the Service's targetPort/,
    apply: [withPort("port", { targetPort: backends.blue.port }), endpoints("port", "blue")],
  },
  {
    title: "the selector no longer matches the pods' labels",
    namespace: "selector",
    before: [site("selector")],
    broken: [withSpec(service("selector"), { selector: { app: "old" } }), endpoints("selector", undefined)],
    client: 503,
    cause: /^Service selector\/web .*its selector app=old matches no running pod/,
    fix: /kubectl -n selector get pods --show-labels.*correct spec.selector/,
    apply: [withSpec(service("selector"), { selector: { app: "new" } }), endpoints("selector", "blue")],
  },
  {
    title: "the pods no longer declare the named targetPort",
    namespace: "named",
    before: [site("named")],
    broken: [withPort("named", { targetPort: "old" }), { ...endpoints("named", "blue"), ports: [] }],
    client: 503,
    cause: /^Service named\/web .*none declares a container port named "old"/,
    fix: /Set the Service's targetPort/,
    apply: [withPort("named", { targetPort: "new" }), endpoints("named", "blue")],
  },
  {
    title: "the pod expects TLS",
    namespace: "secure",
    before: [site("secure")],
    broken: [podsOn("secure", secure)],
    client: 502,
    cause: /^Service secure\/web: .*does not speak HTTP\/1.1 without TLS/,
    fix: /appProtocol.*https/,
    apply: [withPort("secure", { appProtocol: "https" })],
    pod: "secure",
  },
  {
    title: "a response takes longer than the route's timeout",
    namespace: "slow",
    before: [podsOn("slow", slow)],
    broken: [site("slow", { "timeout-server": "200ms" })],
    client: 504,
    cause: /^Ingress slow\/site: .*server timeout of 200ms/,
    fix: /Raise haproxy-haptic.org\/timeout-server/,
    apply: [site("slow", { "timeout-server": "30s" })],
    pod: "slow",
  },
  {
    title: "all ready pods refuse connections",
    namespace: "refusing",
    before: [site("refusing")],
    broken: [podsAt("refusing", "127.0.0.2", "127.0.0.3")],
    client: 503,
    cause: /^Service refusing\/web: All 2 ready pods refuse connections/,
    fix: /Check that the pods listen/,
    apply: [endpoints("refusing", "blue")],
  },
  {
    title: "HAProxy marks one of two pods down after connection errors",
    namespace: "half",
    before: [site("half")],
    broken: [podsAt("half", "127.0.0.1", "127.0.0.2")],
    client: "blue",
    cause: /^Service half\/web: HAProxy cannot use \S+ \(ejected\)/,
    fix: /delete them/,
    apply: [endpoints("half", "blue")],
  },
  {
    title: "one of two pods fails its health check",
    namespace: "checked",
    before: [site("checked", { check: "true" })],
    broken: [podsAt("checked", "127.0.0.1", "127.0.0.2")],
    client: "blue",
    cause: /^Service checked\/web: HAProxy cannot use \S+ \(down\)/,
    fix: /delete them/,
    apply: [endpoints("checked", "blue")],
  },
  {
    title: "no pod passes its readiness probe",
    namespace: "unready",
    before: [site("unready")],
    broken: [{ ...podsAt("unready"), endpoints: [{ addresses: ["127.0.0.1"], conditions: { ready: false } }] }],
    client: 503,
    cause: /^Service unready\/web .*none is ready/,
    fix: /readiness probe/,
    apply: [endpoints("unready", "blue")],
  },
  {
    title: "the Service's name is misspelled",
    namespace: "absent",
    broken: [site("absent", {}, { service: "wbe" })],
    client: 503,
    cause: /^Ingress absent\/site: Service "wbe" does not exist/,
    fix: /correct the backend's name/,
    apply: [site("absent")],
  },
  {
    title: "the Ingress names a port that the Service lacks",
    namespace: "renumbered",
    before: [site("renumbered")],
    broken: [withPort("renumbered", { port: 81 })],
    client: 503,
    cause: /^Ingress renumbered\/site: Service "web" has no TCP port "80"/,
    fix: /Use a TCP port of the Service/,
    apply: [siteOnPort("renumbered", 81)],
  },
];
