/** Turns Ingresses into the `server` and `location` blocks that ingress-nginx would use, with their snippets unchanged. */

const PREFIX = "nginx.ingress.kubernetes.io/";
const quote = (text) => `"${text.replaceAll(/["\\]/g, "\\$&")}"`;
const list = (text = "") => text.split(/\s*,\s*/).filter(Boolean);

const annotationsOf = ({ metadata }) =>
  Object.fromEntries(
    Object.entries(metadata.annotations ?? {}).map(([key, value]) => [key.replace(PREFIX, ""), value]),
  );

class Cluster {
  constructor(objects, save, defaultBackend) {
    Object.assign(this, { objects, save, defaultBackend });
  }

  find(kind, namespace, reference) {
    const [name, space = namespace] = reference.split("/").reverse();
    return this.objects.find((o) => o.kind === kind && o.metadata.name === name && o.metadata.namespace === space);
  }

  /** The address of a Service's first endpoint. */
  endpoint(namespace, name) {
    const slice = this.find("EndpointSlice", namespace, `${name}-1`);
    return slice && `${slice.endpoints[0].addresses[0]}:${slice.ports[0].port}`;
  }

  /** Stands in for cluster DNS. */
  resolve(text) {
    const names = /(?<=\/\/)([\w-]+)\.([\w-]+)\.svc(?:\.cluster\.local)?(?::\d+)?/g;
    return text.replaceAll(names, (all, name, namespace) => this.endpoint(namespace, name) ?? all);
  }

  entries(namespace, configMap) {
    return configMap ? Object.entries(this.find("ConfigMap", namespace, configMap).data) : [];
  }

  secretFile(namespace, name, key) {
    const data = this.find("Secret", namespace, name)?.data[key];
    return data && this.save(Buffer.from(data, "base64"));
  }
}

function externalAuth(cluster, { ingress, a }, id) {
  if (!a["auth-url"]) return { inside: [], beside: [] };
  const parameter = a["auth-signin-redirect-param"] ?? "rd";
  let signin = a["auth-signin"];
  if (signin && !new RegExp(`[?&]${parameter}=`).test(signin)) {
    signin += `${signin.includes("?") ? "&" : "?"}${parameter}=$pass_access_scheme://$http_host$request_uri`;
  }
  return {
    inside: [
      `auth_request /_external-auth-${id};`,
      "auth_request_set $auth_cookie $upstream_http_set_cookie;",
      `add_header Set-Cookie $auth_cookie${a["auth-always-set-cookie"] === "true" ? " always" : ""};`,
      ...list(a["auth-response-headers"]).flatMap((name, i) => [
        `auth_request_set $authHeader${i} $upstream_http_${name.toLowerCase().replaceAll("-", "_")};`,
        `proxy_set_header ${name} $authHeader${i};`,
      ]),
      signin && `error_page 401 = @signin-${id};`,
    ],
    beside: [
      `location = /_external-auth-${id} { internal; proxy_pass_request_body off; proxy_http_version 1.1;`,
      'proxy_set_header Content-Length ""; proxy_set_header X-Forwarded-Proto "";',
      `proxy_method ${a["auth-method"] ?? "GET"}; proxy_set_header Host ${a["auth-url"].split("/")[2].split(":")[0]};`,
      "proxy_set_header X-Original-URL $scheme://$http_host$request_uri;",
      "proxy_set_header X-Original-Method $request_method;",
      "proxy_set_header X-Real-IP $remote_addr; proxy_set_header X-Forwarded-For $remote_addr;",
      `proxy_set_header X-Auth-Request-Redirect ${a["auth-request-redirect"] ?? "$request_uri"};`,
      ...cluster
        .entries(ingress.metadata.namespace, a["auth-proxy-set-headers"])
        .map(([name, value]) => `proxy_set_header ${name} ${quote(value)};`),
      a["auth-snippet"],
      `set $target ${cluster.resolve(a["auth-url"])}; proxy_pass $target; }`,
      signin && `location @signin-${id} { add_header Set-Cookie $auth_cookie; return 302 ${quote(signin)}; }`,
    ],
  };
}

function cors(a) {
  if (a["enable-cors"] !== "true") return [];
  const written = list(a["cors-allow-origin"] ?? "*");
  const origins = written.every((origin) => /^[-.*:/a-z\d]+$/i.test(origin)) ? written : ["*"];
  const pattern = origins.map((origin) => RegExp.escape(origin).replace("\\*", "[A-Za-z0-9-]+")).join("|");
  const allowed = "DNT,Keep-Alive,User-Agent,X-Requested-With,If-Modified-Since,Cache-Control,Content-Type,Range";
  const headers = Object.entries({
    "Allow-Origin": "$http_origin",
    "Allow-Credentials": a["cors-allow-credentials"] === "false" ? "" : "true",
    "Allow-Methods": a["cors-allow-methods"] ?? "GET, PUT, POST, DELETE, PATCH, OPTIONS",
    "Allow-Headers": a["cors-allow-headers"] ?? `${allowed},Authorization`,
    "Expose-Headers": a["cors-expose-headers"],
    "Max-Age": a["cors-max-age"] ?? "1728000",
  }).map(([name, value]) => (value ? `more_set_headers "Access-Control-${name}: ${value}";` : ""));
  return [
    origins.includes("*")
      ? "set $http_origin *; set $cors true;"
      : `if ($http_origin ~* ${quote(`^(${pattern})$`)}) { set $cors true; }`,
    "if ($request_method = OPTIONS) { set $cors ${cors}options; }",
    `if ($cors = true) { ${headers.join(" ")} }`,
    `if ($cors = trueoptions) { ${headers.join(" ")} return 204; }`,
  ];
}

const pair = (directive, value) => value && `${directive} ${value};`;

function backendTls(cluster, namespace, a) {
  const file = (key) => a["proxy-ssl-secret"] && cluster.secretFile(namespace, a["proxy-ssl-secret"], key);
  return [
    pair("proxy_ssl_trusted_certificate", file("ca.crt")),
    pair("proxy_ssl_certificate", file("tls.crt")),
    pair("proxy_ssl_certificate_key", file("tls.key")),
    pair("proxy_ssl_ciphers", a["proxy-ssl-ciphers"]),
    pair("proxy_ssl_verify", a["proxy-ssl-verify"]),
    pair("proxy_ssl_name", a["proxy-ssl-name"]),
    pair("proxy_ssl_server_name", a["proxy-ssl-server-name"]),
  ];
}

const zoneOf = ({ metadata }) => `${metadata.namespace}_${metadata.name}`.replaceAll("-", "_");

/** The rate limits, each with the unit of its rate. */
const ratesOf = (a) => Object.entries({ s: a["limit-rps"], m: a["limit-rpm"] }).filter(([, rate]) => rate);

/** An exempt client has an empty key, which NGINX does not count. */
function limitZone(ingress) {
  const a = annotationsOf(ingress);
  const zone = zoneOf(ingress);
  const exempt = list(a["limit-allowlist"] ?? a["limit-whitelist"]).map((network) => `${network} 1;`);
  const rates = ratesOf(a).map(
    ([unit, rate]) => `limit_req_zone $key_${zone} zone=${zone}_${unit}:64k rate=${rate}r/${unit};`,
  );
  return (
    (a["limit-connections"] || rates.length > 0) &&
    `geo $exempt_${zone} { default 0; ${exempt.join(" ")} }
     map $exempt_${zone} $key_${zone} { 0 $binary_remote_addr; 1 ""; }
     limit_conn_zone $key_${zone} zone=${zone}:64k; ${rates.join(" ")}`
  );
}

/** The locations that `mirror` and `error_page` lead to. */
function internalLocations(cluster, { ingress, a }, id) {
  const pages = cluster.endpoint(ingress.metadata.namespace, a["default-backend"]);
  const codes = list(a["custom-http-errors"]);
  return {
    inside: [
      a["mirror-target"] && `mirror /_mirror-${id};`,
      codes.length > 0 && "proxy_intercept_errors on;",
      ...codes.map((code) => `error_page ${code} = @error-${id}-${code};`),
    ],
    beside: [
      a["mirror-target"] &&
        `location = /_mirror-${id} { internal; proxy_set_header Host ${a["mirror-host"]};
         proxy_pass ${cluster.resolve(a["mirror-target"])}; }`,
      ...codes.map(
        (code) => `location @error-${id}-${code} { proxy_set_header X-Code ${code}; proxy_set_header Host $http_host;
          proxy_set_header X-Original-URI $request_uri; rewrite (.*) / break; proxy_pass http://${pages}; }`,
      ),
    ],
  };
}

function serverTls(cluster, namespace, first) {
  const ca = first("auth-tls-secret");
  const mode = ["off", "optional", "optional_no_ca"].find((each) => each === first("auth-tls-verify-client"));
  return [
    pair("ssl_ciphers", first("ssl-ciphers")),
    ca && `ssl_client_certificate ${cluster.secretFile(namespace, ca, "ca.crt")};`,
    ca && `ssl_verify_client ${mode ?? "on"};`,
    pair("error_page 495 496 =", first("auth-tls-error-page")),
    first("auth-tls-match-cn") && `if ($ssl_client_s_dn !~ ${quote(first("auth-tls-match-cn"))}) { return 403; }`,
  ];
}

function locationBody(cluster, { ingress, a, path }, hasTls) {
  const { namespace, name } = ingress.metadata;
  const { service } = path.backend;
  const allowed = list(a["allowlist-source-range"] ?? a["whitelist-source-range"]);
  const endpoint =
    a["service-upstream"] === "true" && !path.isImplicit
      ? `${cluster.find("Service", namespace, service.name).spec.clusterIP}:${service.port.number}`
      : (cluster.endpoint(namespace, service.name) ?? cluster.endpoint(namespace, a["default-backend"]));
  const isFallback = !path.isImplicit && a["default-backend"] && !cluster.endpoint(namespace, service.name);
  const redirectsToTls = a["force-ssl-redirect"] === "true" || (hasTls && a["ssl-redirect"] !== "false");
  const headers = {
    Host: a["upstream-vhost"] ?? "$best_http_host",
    "X-Request-ID": "$req_id",
    "X-Real-IP": "$remote_addr",
    "X-Forwarded-For": "$remote_addr",
    "X-Forwarded-Host": "$best_http_host",
    "X-Forwarded-Port": "$pass_port",
    "X-Forwarded-Proto": "$pass_access_scheme",
    "X-Forwarded-Scheme": "$pass_access_scheme",
    "X-Scheme": "$pass_access_scheme",
    "X-Original-Forwarded-For": "$http_x_forwarded_for",
    Proxy: "",
    ...(a["x-forwarded-prefix"] && { "X-Forwarded-Prefix": a["x-forwarded-prefix"] }),
    ...(a["auth-tls-secret"] && {
      "ssl-client-verify": "$ssl_client_verify",
      "ssl-client-subject-dn": "$ssl_client_s_dn",
      "ssl-client-issuer-dn": "$ssl_client_i_dn",
      "ssl-client-cert": a["auth-tls-pass-certificate-to-upstream"] === "true" ? "$ssl_client_escaped_cert" : "",
    }),
    ...(a["auth-type"] && { Authorization: "" }),
    ...(isFallback && {
      "X-Code": "503",
      "X-Format": "$http_accept",
      "X-Original-URI": "$request_uri",
      "X-Namespace": "$namespace",
      "X-Ingress-Name": "$ingress_name",
      "X-Service-Name": "$service_name",
    }),
  };
  const scheme = a["backend-protocol"] === "HTTPS" ? "https" : "http";
  const pass = endpoint ? `proxy_pass ${scheme}://${endpoint};` : "return 503;";
  const rewrites = a["rewrite-target"] && a["rewrite-target"] !== path.path;
  return [
    `set $namespace ${namespace}; set $ingress_name ${name}; set $service_name ${service.name};`,
    `set $service_port ${service.port.number ?? service.port.name};`,
    `set $location_path ${quote((path.path ?? "/").replaceAll("$", "${literal_dollar}"))};`,
    `set $proxy_upstream_name ${namespace}-${service.name}-$service_port; set $proxy_host $proxy_upstream_name;`,
    'set $proxy_alternative_upstream_name "";',
    "set $pass_access_scheme $scheme; set $pass_port $server_port; set $best_http_host $http_host;",
    ...list(a["denylist-source-range"]).map((network) => `deny ${network};`),
    ...allowed.map((network) => `allow ${network};`),
    allowed.length > 0 && "deny all;",
    a["auth-type"] && `auth_basic ${quote(a["auth-realm"] ?? "")};`,
    a["auth-type"] && `auth_basic_user_file ${cluster.secretFile(namespace, a["auth-secret"], "auth")};`,
    ...cors(a),
    ...cluster.entries(namespace, a["custom-headers"]).map((header) => `more_set_headers ${quote(header.join(": "))};`),
    ...backendTls(cluster, namespace, a),
    pair(`limit_conn ${zoneOf(ingress)}`, a["limit-connections"]),
    ...ratesOf(a).map(
      ([unit, rate]) =>
        `limit_req zone=${zoneOf(ingress)}_${unit} burst=${rate * (a["limit-burst-multiplier"] ?? 5)} nodelay;`,
    ),
    a["limit-rate"] && `limit_rate ${a["limit-rate"]}k;`,
    pair("proxy_connect_timeout", a["proxy-connect-timeout"]),
    pair("proxy_read_timeout", a["proxy-read-timeout"]),
    pair("client_max_body_size", a["proxy-body-size"]),
    ...Object.entries(headers).map(([header, value]) => `proxy_set_header ${header} ${quote(value)};`),
    pair("proxy_cookie_domain", a["proxy-cookie-domain"]),
    pair("proxy_cookie_path", a["proxy-cookie-path"]),
    a["proxy-redirect-to"] && a["proxy-redirect-to"] !== "off"
      ? `proxy_redirect ${a["proxy-redirect-from"]} ${a["proxy-redirect-to"]};`
      : "proxy_redirect off;",
    cluster.resolve(a["configuration-snippet"] ?? ""),
    a["temporal-redirect"] && `return ${a["temporal-redirect-code"] ?? 302} ${a["temporal-redirect"]};`,
    a["permanent-redirect"] && `return ${a["permanent-redirect-code"] ?? 301} ${a["permanent-redirect"]};`,
    // ingress-nginx does this in Lua, after the rewrite directives.
    redirectsToTls && "if ($scheme = http) { return 308 https://$host$request_uri; }",
    pair("satisfy", a["satisfy"]),
    rewrites && `rewrite ${quote(`(?i)${path.path}`)} ${a["rewrite-target"]} break;`,
    path.isImplicit ? `proxy_pass http://${cluster.defaultBackend};` : pass,
  ];
}

/** The location modifiers and paths for one Ingress path. */
function matchesOf({ path = "/", pathType }, usesRegex) {
  if (pathType === "Exact") return [`= ${quote(path)}`];
  if (usesRegex) return [`~* ${quote(`^${path}`)}`];
  if (pathType !== "Prefix" || path === "/") return [quote(path)];
  const bare = path.replace(/\/$/, "");
  return [quote(`${bare}/`), `= ${quote(path)}`];
}

function server(cluster, host, ingresses, address) {
  const routes = ingresses
    .flatMap((ingress) =>
      ingress.spec.rules
        .filter((rule) => (rule.host ?? "_") === host)
        .flatMap((rule) => rule.http?.paths ?? [])
        .map((path) => ({ ingress, a: annotationsOf(ingress), path })),
    )
    .sort((x, y) => (y.path.path ?? "").length - (x.path.path ?? "").length);
  // The paths that no rule has get the annotations of the host's first Ingress.
  const root = { path: "/", isImplicit: true, backend: { service: { name: "none", port: { number: 80 } } } };
  routes.push({ ingress: ingresses[0], a: host === "_" ? {} : annotationsOf(ingresses[0]), path: root });
  const first = (name) => ingresses.map((ingress) => annotationsOf(ingress)[name]).find(Boolean);
  const usesRegex = routes.some(({ a }) => a["use-regex"] === "true" || a["rewrite-target"]);
  const secured = ingresses.find(({ spec }) => spec.tls);
  const pem = (key) => cluster.secretFile(secured.metadata.namespace, secured.spec.tls[0].secretName, key);
  const taken = new Set();
  const locations = routes.flatMap((route, id) => {
    const auth = externalAuth(cluster, route, id);
    const matches = matchesOf(route.path, usesRegex).filter((match) => !taken.has(match) && taken.add(match));
    const internal = internalLocations(cluster, route, id);
    const body = [...auth.inside, ...internal.inside, ...locationBody(cluster, route, secured !== undefined)];
    return [...auth.beside, ...internal.beside, ...matches.flatMap((match) => [`location ${match} {`, ...body, "}"])];
  });
  return [
    `server { listen ${address}:8080; server_name ${host} ${list(first("server-alias")).join(" ")};`,
    secured && `listen ${address}:8443 ssl; ssl_certificate ${pem("tls.crt")}; ssl_certificate_key ${pem("tls.key")};`,
    ...serverTls(cluster, ingresses[0].metadata.namespace, first),
    cluster.resolve(first("server-snippet") ?? ""),
    first("app-root") && `if ($uri = /) { return 302 $scheme://$http_host${first("app-root")}; }`,
    ...locations,
    "}",
    first("from-to-www-redirect") === "true" &&
      `server { listen ${address}:8080; server_name ${host.startsWith("www.") ? host.slice(4) : `www.${host}`};
       return 308 $scheme://${host}$request_uri; }`,
  ];
}

/** The content of the `http` block. `save` stores a file and returns its path. */
export function nginxServers(objects, address, save) {
  const cluster = new Cluster(objects, save, `${address}:8181`);
  const hosts = new Map();
  for (const ingress of objects.filter(({ kind }) => kind === "Ingress")) {
    for (const host of new Set(ingress.spec.rules.map((rule) => rule.host ?? "_"))) {
      hosts.set(host, [...(hosts.get(host) ?? []), ingress]);
    }
  }
  return [
    "port_in_redirect off; proxy_http_version 1.1; server_names_hash_max_size 65536; variables_hash_max_size 4096;",
    'map $http_upgrade $connection_upgrade { default upgrade; "" ""; } geo $literal_dollar { default "$"; }',
    'map $http_x_request_id $req_id { default $http_x_request_id; "" $request_id; }',
    ...objects.filter(({ kind }) => kind === "Ingress").map((ingress) => limitZone(ingress)),
    `server { listen ${cluster.defaultBackend}; return 404; }`,
    !hosts.has("_") && `server { listen ${address}:8080 default_server; return 404; }`,
    ...[...hosts].flatMap(([host, ingresses]) => server(cluster, host, ingresses, address)),
  ]
    .filter(Boolean)
    .join("\n");
}
