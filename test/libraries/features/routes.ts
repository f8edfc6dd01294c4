/** Serves many combinations of features from one HAProxy, each on a host of its own, and checks their behavior. */
import { native } from "../annotations/fixtures.ts";
import { certificates, filter, gateway, listener, podPort, route, rule, withGatewayClass } from "../gateway/objects.ts";
import { ingress, issue, reasons, secret, trafficSuite } from "../harness/index.ts";
import { KIND, policy, target, withKeySet } from "../policies/fixtures.ts";
import { sessionCookie, signInContext } from "../routes/sessions.ts";
import { annotated } from "../routes/site.ts";
import { customResource } from "./custom-resource.ts";
import { isOnGateway, isReported } from "./features.ts";
import { arrivals, copies, dependencies } from "./pods.ts";

const defaultCertificate = secret("default-certificate", await issue(["default"]));

const isMap = (value) => value?.constructor === Object;
function merge(...objects) {
  const merged = {};
  for (const [key, value] of objects.flatMap((object) => Object.entries(object ?? {}))) {
    merged[key] = isMap(value) ? merge(merged[key], value) : value;
  }
  return merged;
}

/** The options of `Libraries` that the features need. */
export const featureOptions = merge(withKeySet, { extraContext: signInContext });

export const titleOf = ({ kind, placed }) =>
  `${kind} with ${placed.map(({ name, form }) => `${name} (${form})`).join(" and ")}`;

export function gatewayName({ placed }) {
  const row = placed.find(isOnGateway);
  return row ? `${row.form} ${row.name}`.toLowerCase().replaceAll(/\W+/g, "-") : "edge";
}

function gatewayObjects(name, row) {
  const tls = certificates("default-certificate");
  const object = gateway(name, [listener("http", "HTTP", 80), listener("https", "HTTPS", 443, { tls })]);
  if (row?.form === "Gateway policy") return [object, policy(name, { ...target(name), ...row.policy })];
  return [annotated(object, native(row?.annotations ?? {}))];
}

function routeObjects(site) {
  const { kind, placed, name, host } = site;
  const inForm = (form, field) => placed.filter((row) => row.form === form).map((row) => row[field]);
  const annotations = native(merge(...inForm("annotation", "annotations")));
  for (const key of Object.keys(annotations)) annotations[key] = annotations[key].replace("{host}", host);
  Object.assign(annotations, ...inForm("annotation", "otherAnnotations"));
  const service = placed.find((row) => row.service)?.service ?? "web";
  const objects = placed.flatMap((row) => row.objects?.(host) ?? []);
  if (kind === "Site") {
    const settings = Object.fromEntries(Object.entries(annotations).map(([key, text]) => [key.split("/")[1], text]));
    return [customResource(name, { host, service, settings }), ...objects];
  }
  if (kind === "Ingress") {
    const tls = [{ hosts: [host, `alias.${host}`], secretName: "default-certificate" }];
    return [ingress(name, { [`${host}/`]: service }, { tls }, annotations), ...objects];
  }
  const filters = inForm("filter", "filter");
  const specs = inForm("policy", "policy");
  if (specs.length > 0) {
    objects.push(policy(name, merge(...specs)));
    filters.push(filter("ExtensionRef", { group: "haproxy-haptic.org", kind: KIND, name }));
  }
  const spec = { hostnames: [host], parentRefs: [{ name: gatewayName(site) }] };
  return [
    annotated(route(name, [rule("/", service, merge({ filters }, ...inForm("rule", "rule")))], spec), annotations),
    ...objects,
  ];
}

let clients = 0;
let probes = 0;

/** Clients are in 127.0.0.0/10. `isDenied` sets the next bit, and `isOutside` the one above. */
function addressOf(client, { isDenied, isOutside, isElsewhere }) {
  const network = (isElsewhere ? 32 : 16) + (client >> 16) + (isDenied ? 64 : 0) + (isOutside ? 128 : 0);
  return `127.${network}.${(client >> 8) & 255}.${client & 255}`;
}

/** The name of the site's OpenID Connect client, which depends on the form of its row. */
function signInClient(site) {
  const { form } = site.placed.find(({ annotations }) => annotations["sso-auth"]);
  if (!form.endsWith("policy")) return "Secret default/client";
  return `HAProxyRoutePolicy default/${form === "policy" ? site.name : gatewayName(site)}`;
}

/**
 * Returns `send` for a new client, whose requests pass all guards of the site unless the changes say otherwise.
 * Besides those of the harness, a request has the fields of `addressOf`, `addressHeader`, `identity`, `hasBody`,
 * `isChunked`, `hostPrefix` and `session`.
 */
function newClient({ proxy, rendered }, site) {
  const client = ++clients;
  const needs = site.placed.map(({ request }) => (typeof request === "function" ? request(client) : request));
  return async (...changes) => {
    const own = { headers: { "x-probe": `probe-${++probes}`, "x-client": client } };
    const request = merge(own, ...needs, ...changes);
    const { tls, identity, addressHeader, hasBody, hostPrefix = "", body = hasBody && "{}" } = request;
    const address = addressOf(client, request);
    const headers = { ...request.headers, ...(addressHeader && { [addressHeader]: address }) };
    if (request.session) {
      const session = { ...request.session, tls: Boolean(tls) };
      const cookie = sessionCookie(signInClient(site), session.host ?? hostPrefix + site.host, session);
      headers.cookie = [headers.cookie, cookie].filter(Boolean).join("; ");
    }
    if (request.isChunked && !request.http2) headers["transfer-encoding"] = "chunked";
    if (body && !request.isChunked) headers["content-length"] = body.length;
    const response = await proxy.request({
      host: hostPrefix + site.host,
      path: request.path ?? "/page",
      method: request.method ?? (body ? "POST" : "GET"),
      headers: Object.fromEntries(Object.entries(headers).filter(([, value]) => value !== undefined)),
      body,
      http2: request.http2,
      pace: request.pace,
      tls: tls && (identity ?? true),
      from: addressHeader ? undefined : address,
      port: site.kind === "HTTPRoute" ? podPort(rendered, tls ? 443 : 80, gatewayName(site)) : undefined,
    });
    return { ...response, id: headers["x-probe"] };
  };
}

/** Sends one request as a new client, so that no limit is reached. */
export const sendTo = (context, site, ...changes) => newClient(context, site)(...changes);

/** Sends a request that all the given entries of `rejects` describe. */
export async function violate(context, site, ...rejections) {
  const send = newClient(context, site);
  const changes = rejections.map(({ request }) => request);
  // The earlier requests must pass, but count for the same address.
  const { isDenied, isOutside } = merge(...changes);
  const cleanups = [];
  for (const { prepare } of rejections.toReversed()) {
    cleanups.push(await prepare?.((change) => send({ isDenied, isOutside }, change), `held-${++probes}`));
  }
  try {
    return await send(...changes);
  } finally {
    for (const cleanup of cleanups) await cleanup?.();
  }
}

export const isRejection = ({ status, headers }, expected) =>
  status === expected.status && (expected.challenge?.test(headers["www-authenticate"]) ?? true);

/** The ways in which a site differs from what the table says about its features. */
export async function faultsOf(context, site) {
  const { kind, name, host, placed } = site;
  // All sites share one certificate, which names none of them.
  const events = reasons(context.rendered, `${kind} default/${name}`).filter(
    (reason) => reason !== "CertificateHostMismatch",
  );
  const { status } = await sendTo(context, site);
  if (isReported(placed)) {
    return [401, 503].includes(status) && events.length > 0 ? [] : [`is not closed and reported: ${status}`];
  }

  const answer = placed.find((row) => row.answers)?.answers;
  if (status !== (answer ?? 200) || events.length > 0) {
    return [`answers ${status}, with the Events [${events.join(", ")}]`];
  }
  const faults = [];
  for (const row of placed) {
    for (const rejection of (row.rejects ?? []).filter(({ needsPod }) => !(needsPod && answer))) {
      const response = await violate(context, site, rejection);
      if (!isRejection(response, rejection)) {
        faults.push(`${row.name} gives ${response.status}, not ${rejection.status}`);
      }
      if (arrivals.has(response.id) || copies.has(response.id)) faults.push(`${row.name} lets the request through`);
    }
    for (const [observe, expected] of [...(row.replyEffects ?? []), ...((!answer && row.effects) || [])]) {
      const send = (change) => sendTo(context, site, change);
      const actual = await observe({ send, host, proxy: context.proxy }).catch((error) => error.message);
      if (expected instanceof RegExp ? !expected.test(actual) : actual !== expected) {
        faults.push(`${row.name} shows ${actual}, not ${expected}`);
      }
    }
  }
  return faults;
}

/** Runs `find` for each site, a few at a time, and returns one line for each fault. */
export async function collectFaults(sites, find, concurrency = 4) {
  const pending = sites.values();
  const faults = [];
  const work = async () => {
    for (const site of pending) {
      for (const fault of await find(site).catch((error) => [error.message])) faults.push(`${titleOf(site)}: ${fault}`);
    }
  };
  await Promise.all(Array.from({ length: concurrency }, work));
  return faults.sort().join("\n");
}

/** Gives each placement a name and a host. */
export const sitesOf = (placements) =>
  placements.map((placement, index) => ({ ...placement, name: `site-${index}`, host: `site-${index}.test` }));

/** All the objects that serve the sites. */
export function objectsOf(sites) {
  const gateways = new Map(sites.map((site) => [gatewayName(site), site.placed.find(isOnGateway)]));
  const objects = [...[...gateways].map((entry) => gatewayObjects(...entry)), ...sites.map(routeObjects)];
  return [defaultCertificate, ...dependencies, objects];
}

export function featureSuite(name, sites, define, options = {}) {
  const objects = objectsOf(sites);
  trafficSuite(
    name,
    (version) => withGatewayClass({ version, ...merge(featureOptions, options) }).put(...objects),
    define,
  );
}
