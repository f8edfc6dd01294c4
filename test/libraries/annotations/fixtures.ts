import { ingress, issue, Libraries, secret } from "../harness/index.ts";

const prefixed = (prefix) => (annotations) =>
  Object.fromEntries(Object.entries(annotations).map(([name, value]) => [`${prefix}/${name}`, String(value)]));

export const native = prefixed("haproxy-haptic.org");
export const nginx = prefixed("nginx.ingress.kubernetes.io");
export const haproxytech = prefixed("haproxy.org");
export const haproxyIngress = prefixed("haproxy-ingress.github.io");

const defaultCertificate = secret("default-certificate", await issue(["default"]));

export const allDialects = (options = {}) =>
  new Libraries({ libraries: ["nginx-ingress", "haproxytech", "haproxy-ingress"], ...options }).put(defaultCertificate);

/** An Ingress that serves all of NAME.test. */
export const site = (name, annotations, backend = "web", spec = {}) =>
  ingress(name, { [`${name}.test/`]: backend }, spec, annotations);

export const withTls = { tls: [{ secretName: "default-certificate" }] };

export function opaque(name, data, namespace = "default") {
  const encoded = Object.entries(data).map(([key, text]) => [key, Buffer.from(text).toString("base64")]);
  return {
    apiVersion: "v1",
    kind: "Secret",
    type: "Opaque",
    metadata: { name, namespace },
    data: Object.fromEntries(encoded),
  };
}

export const configMap = (name, data) => ({
  apiVersion: "v1",
  kind: "ConfigMap",
  metadata: { name, namespace: "default" },
  data,
});

/** Sends a request for `NAME/path` to the host NAME.test. */
export const client =
  (proxy, tls) =>
  (target, options = {}) => {
    const [, name, path] = /^([^/]+)(.*)/.exec(target);
    return proxy.request({ host: `${name}.test`, path: path || "/", tls, ...options });
  };

/** Declares each test once for HTTP and once for HTTPS. */
export const onBothSchemes = (test) => (name, run) => {
  for (const scheme of ["http", "https"]) {
    test(`${name} (${scheme})`, ({ proxy, rendered }) =>
      run(client(proxy, scheme === "https"), { scheme, proxy, rendered }));
  }
};

/** The outcomes of consecutive requests. */
export async function repeat(count, send) {
  const outcomes = [];
  for (let i = 0; i < count; i++) outcomes.push((await send(i)).outcome);
  return outcomes;
}
