/** Generates valid and invalid changes to a cluster that runs the bundled libraries. */
import { execFileSync } from "node:child_process";
import { createAuthority } from "../../../src/adapters/pki/authority.ts";
import { whole } from "../../support/random.ts";
import { writeScript } from "../../support/scripts.ts";
import { certificates, gateway, listener, route, rule } from "../gateway/objects.ts";
import { endpointSlice, ingress, secret, service } from "../harness/index.ts";

const authority = await createAuthority("test-ca", new Date());
const identities = await Promise.all(["a", "b", "c"].map((name) => authority.issue([`${name}.test`], "server")));
const notACertificate = `-----BEGIN CERTIFICATE-----\n${btoa("not a certificate")}\n-----END CERTIFICATE-----\n`;

const openssl = (command: string) => execFileSync("openssl", command.split(" "), { encoding: "utf8", stdio: "pipe" });

/** Templates accept a chain with this CA, and HAProxy does not. */
export const weakAuthority = openssl("req -x509 -nodes -newkey rsa:1024 -subj /CN=weak -keyout /dev/null");

/** Each name is shared by an Ingress, its Service and its Secret. */
export const NAMES = Array.from({ length: 48 }, (_, index) => `app${index}`);

const annotate = (settings) =>
  Object.fromEntries(Object.entries(settings).map(([key, value]) => [`haproxy-haptic.org/${key}`, value]));

export const app = (name: string, settings = {}, secretName?: string, host = `${name}.test`) =>
  ingress(name, { [`${host}/`]: name }, secretName && { tls: [{ hosts: [host], secretName }] }, annotate(settings));

export const tlsSecret = (name: string, index = 0, chain = "") => {
  const { certificate, key } = identities[index % identities.length];
  return secret(name, { certificate: `${certificate}\n${chain}`, key });
};

let rsaAuthority: string | undefined;

/** A new RSA pair for `NAME.test`. All come from one CA. */
export function rsaSecret(name: string, digest = "sha256") {
  rsaAuthority ??= writeScript("ca.pem", openssl("req -x509 -nodes -newkey rsa:2048 -subj /CN=rsa-ca -keyout -"));
  const subject = `-subj /CN=${name}.test -addext subjectAltName=DNS:${name}.test`;
  const pair = openssl(`req -nodes -newkey rsa:2048 -${digest} -CA ${rsaAuthority} ${subject} -keyout -`);
  const [key, certificate] = pair.split(/(?=-----BEGIN CERTIFICATE)/);
  return secret(name, { certificate, key });
}

export const opaqueSecret = (name, data) => ({
  ...tlsSecret(name),
  type: "Opaque",
  data: Object.fromEntries(Object.entries(data).map(([key, value]) => [key, btoa(value)])),
});

/** An htpasswd file whose users differ in their salt. */
export const passwords = (name: string, users: number, cost = "04") =>
  opaqueSecret(name, {
    auth: Array.from(
      { length: users },
      (_, i) => `user${i}:$2y$${cost}$${String(i).padStart(21, "a")}u${"q".repeat(31)}`,
    ).join("\n"),
  });

export const endpoints = (name: string, count = 1) =>
  endpointSlice(name, { endpoints: Array.from({ length: count }, (_, i) => ({ addresses: [`10.0.0.${i + 1}`] })) });

export const initialObjects = (names = NAMES) => [
  opaqueSecret("ca", { "ca.crt": authority.certificate }),
  ...names.flatMap((name, index) => [
    service(name),
    endpoints(name),
    tlsSecret(name, index),
    app(name, {}, index % 2 === 0 ? name : undefined),
  ]),
];

export type Change = { readonly put: object } | { readonly remove: object };

/** `backends` lists the names in the current plan, for changes that refer to another object's output. */
export function randomChange(random: () => number, backends: readonly string[]): Change {
  const pick = (choices) => choices[whole(random, choices.length)];
  // Prefer a few names, so that changes often touch the same objects and depend on one another.
  const name = pick(random() < 0.6 ? NAMES.filter((_, index) => index % 7 === 0) : NAMES);
  const other = pick(NAMES.filter((_, index) => index % 7 === 0));
  const backend = pick(backends.filter((each) => new RegExp(`${other}(?!\\d)`).test(each))) ?? "missing";
  const few = pick(["one", "two"]);
  const settings = () =>
    pick([
      {},
      { "timeout-server": pick(["5s", "7s"]) },
      { "load-balance": pick(["leastconn", "source"]), retries: pick(["1", "2"]) },
      { affinity: "cookie", "health-check-uri": "/healthz" },
      { "allowlist-source-range": "10.0.0.0/8", "rate-limit-rps": "10" },
      { "ssl-passthrough": "true" },
      { "ssl-ciphers": pick(["ECDHE-ECDSA-AES128-GCM-SHA256", "NOSUCH"]) },
      { "backend-protocol": "https", "backend-ciphers": pick(["ECDHE-ECDSA-AES128-GCM-SHA256", "NOSUCH"]) },
      { "backend-ca-secret": "ca" },
      { "backend-crt-secret": other },
      { "auth-tls-secret": "ca" },
      { "auth-secret": "users" },
      { "auth-url": "http://auth.test/" },
      { "config-backend": pick(backendLines) },
      { "config-backend": pick(backendLines) },
      { "config-backend": pick(backendLines) },
      { "config-frontend": pick(frontendLines) },
      {
        "config-global": pick([
          "ssl-default-server-ciphers NOSUCH",
          "ssl-security-level 4",
          "nonsense",
          `set-var proc.${few} int(1)`,
        ]),
      },
      { "config-defaults": pick(["option forwardfor", "timeout nonsense 1s", "default-server track missing/server"]) },
    ]);
  const backendLines = [
    "option forwardfor",
    "retrys 3",
    'http-request set-header X-Open "quote',
    `id ${pick([9001, 9002])}`,
    `server extra 10.1.0.1:80 guid ${few}`,
    "server extra 10.1.0.1:80 check",
    `server follower 10.1.0.2:80 track ${backend}/extra`,
    "stick-table type ip size 1k store http_req_rate(10s)",
    `http-request track-sc2 src table ${backend}`,
    `http-request deny if { nbsrv(${backend}) lt 1 }`,
    `http-request deny unless { http_auth(${few}) }`,
    `userlist ${few}\nuser admin password ${pick(["abcdefghijklm", "'$9$unknown'"])}\nbackend spare-${few} from haptic-base`,
    `backend ${backend}`,
    `http-request set-var(txn.x) src,${pick(["map_ip", "map_str", "map_reg"])}(maps/typed.map)`,
    ".if 0",
    "mode tcp",
  ];
  const frontendLines = [
    "http-request set-header X-Test 1",
    "http-request nonsense",
    `use_backend ${backend} if { path /static }`,
    `http-request track-sc2 src table ${backend}`,
  ];
  const tls = { tls: certificates(other) };
  return pick([
    () => ({ put: app(name, settings(), pick([undefined, name, other])) }),
    () => ({ put: app(name, settings(), pick([undefined, name, other])) }),
    () => ({ put: app(name, settings(), name, pick([`${other}.test`, `*.${name}.test`])) }),
    () => ({ put: app(name, { "config-backend": pick(backendLines) }) }),
    () => ({ put: app(name, { "config-backend": pick(backendLines) }) }),
    () => ({ put: { ...app(name), spec: { ...app(name).spec, ingressClassName: "other" } } }),
    () => ({ put: typed(name, pick(["10.0.0.0/8", "192.0.2.1", "not-an-address", "unclosed("])) }),
    () => ({ put: app(name, {}, undefined, `${few}.${other}.test`) }),
    () => ({ put: app(name, {}, undefined, `${few}.${name}.test`) }),
    () => ({ put: handWritten(name, pick([...VALID_SERVERS, ...INVALID_SERVERS, `guid be:${backend}`])) }),
    () => ({ remove: pick([app(name), app(name), service(name), tlsSecret(name)]) }),
    () => ({ put: passwords("users", whole(random, 4)) }),
    () => ({ put: pick([service(name), endpoints(name, whole(random, 4))]) }),
    () => ({ put: tlsSecret(name, whole(random, 3), pick(["", authority.certificate, weakAuthority])) }),
    () =>
      pick([
        { put: tlsSecret("default-certificate", whole(random, 3), pick(["", "", weakAuthority])) },
        { remove: tlsSecret("default-certificate") },
      ]),
    () => ({
      put: opaqueSecret("ca", {
        "ca.crt": pick([authority.certificate, identities[0].certificate]),
        ...(random() < 0.4 && { "ca.crl": notACertificate.replaceAll("CERTIFICATE", "X509 CRL") }),
      }),
    }),
    () => ({
      put: pick([
        gateway("edge", [listener("http", "HTTP", 80), ...pick([[], [listener("https", "HTTPS", 443, tls)]])]),
        route(name, [rule(pick(["/", { path: { type: "RegularExpression", value: "/a.*" } }]), other)]),
      ]),
    }),
  ])();
}

/** Adds an entry to `typed.map`, which `SNIPPETS` renders and a raw snippet can read as addresses or as expressions. */
export function typed(name: string, key: string) {
  const object = app(name);
  return { ...object, metadata: { ...object.metadata, labels: { key } } };
}

export const VALID_SERVERS = [
  "server a 10.0.0.1:80",
  "server b 10.0.0.2:65535 weight 256",
  "server a [2001:db8::1]:80",
  "guid one\nserver a 10.0.0.1:80\nserver b 10.0.0.1:80 guid two",
];
export const INVALID_SERVERS = [
  "server a 10.0.0.1:65536",
  "server a 10.0.0.1:80 weight 257",
  "server a 10.0.0.1:80 nonsense",
  "server a 10.0.0.1:80\nserver a 10.0.0.2:80",
  "server a/b 10.0.0.1:80",
  "guid one\nserver a 10.0.0.1:80 guid one",
  "guid be:default_app0_80\nserver a 10.0.0.1:80",
  `guid ${"g".repeat(128)}\nserver a 10.0.0.1:80`,
];

/** Makes `SNIPPETS` declare a backend with these lines, as a template author might. */
export function handWritten(name: string, lines: string) {
  const object = app(name);
  return { ...object, metadata: { ...object.metadata, annotations: { lines } } };
}

export const SNIPPETS = {
  "backends-900-hand-written": `{%%
    for _, each := range resources.ingresses.List() {
      if lines := each | dig_string("", "metadata", "annotations", "lines"); lines != "" {
        name := "own-" + tostring(each.metadata.name)
        profile, _ := planRegistry.Profile(map[string]any{"mode": "http"})
        text := "backend " + name + " from " + profile + "\\n" + lines + "\\n"
        token, _ := planRegistry.Backend(map[string]any{"name": name, "profile": profile}, text)
        show token + "\\n"
      }
    }
  %%}`,
  "features-900-typed-map": `{%%
    lines := "# typed\\n"
    for _, each := range resources.ingresses.List() {
      if key := each | dig_string("", "metadata", "labels", "key"); key != "" {
        lines += key + " " + tostring(each.metadata.name) + "\\n"
      }
    }
    _ = fileRegistry.Register("map", "typed.map", lines)
  %%}`,
};
