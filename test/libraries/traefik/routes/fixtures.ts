/** Pods and short forms for the tests of Traefik's routes. In a rule, single quotes stand for backticks. */
import { ingress, startBackend, workload } from "../../harness/index.ts";
import { ingressRoute, rule, traefikAnnotations, traefikObject } from "../objects.ts";

export const startPods = async (...ids) =>
  (await Promise.all(ids.map((id) => startBackend(id)))).flatMap((pod) => workload(pod));

export const when = (match, ...rest) => rule(match.replaceAll("'", "`"), ...rest);

/** An IngressRoute that serves all of NAME.test. */
export const site = (id, backends = "web", spec = {}, annotations) =>
  ingressRoute(id, [when(`Host('${id.split("/").at(-1)}.test')`, backends)], spec, annotations);

/** An Ingress of the class traefik. */
export const traefikIngress = (id, routes, annotations = {}, spec = {}) =>
  ingress(id, routes, { ingressClassName: "traefik", ...spec }, traefikAnnotations(annotations));

/** Makes HAPTIC serve that class. */
export const asTraefik = { ingressController: "traefik.io/ingress-controller" };

export const outcome = (response) => response.outcome;

/** The Events of `Kind namespace/name`, as one text. */
export const eventsOf = ({ events }, object) => events.filter((event) => event.includes(` ${object}: `)).join("\n");

/** An IngressRouteTCP with one rule. */
export const streamRoute = (id, route, tls) =>
  traefikObject("IngressRouteTCP", id, { entryPoints: ["websecure"], routes: [{ ...route, kind: undefined }], tls });
