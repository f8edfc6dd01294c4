/**
 * Hand-written proxies that do the work of a bundled route: a host lookup, five forwarded headers and a JSON log line. The guarded
 * host adds an allow list and a response header. With TLS, they have the first route's certificate. Like the pod's HAProxy, they use all CPUs.
 */
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { findNginx, provideNginx } from "../../parts/nginx.ts";
import { guardRules, handWrittenHaproxy } from "../hand-written.ts";
import { addressOf, certificateFor, PORTS } from "./objects.ts";
import { folder, start, startStaticHaproxy } from "./processes.ts";

const ENDPOINT = `${addressOf(0)}:${PORTS.backend}`;
const BACKEND = `backend app\n http-reuse safe\n server one ${ENDPOINT}`;

function save(name: string, text: string): string {
  writeFileSync(join(folder, name), text);
  return join(folder, name);
}

/** No routing, headers or log. */
export function startMinimalHaproxy() {
  const [name, address] = ["minimal", "10.123.2.1"];
  const process = startStaticHaproxy(
    name,
    `frontend http\n bind ${address}:${PORTS.http}\n default_backend app\n${BACKEND}`,
  );
  return { name, address, process };
}

function saveCertificate(): string {
  const { certificate, key } = certificateFor(0);
  return save("site.pem", `${certificate}${key}`);
}

/** Requires an RS256 token that has not expired, with the issuer and audience. */
function tokenRules({ host, publicKey, issuer, audience }): string {
  const claim = (name, type = "") => `var(txn.token),jwt_payload_query('$.${name}'${type})`;
  const checks = [
    `var(txn.token),jwt_header_query('$.alg') -m str RS256`,
    `var(txn.token),jwt_verify(RS256,"${save("token.pem", publicKey)}") -m int 1`,
    `${claim("iss")} -m str ${issuer}`,
    `${claim("aud")} -m str ${audience}`,
    `${claim("exp", ",'int'")},sub(txn.now) -m int gt 0`,
  ];
  return [
    `acl needs_token var(txn.host) -m str ${host}`,
    "http-request set-var(txn.token) http_auth_bearer if needs_token",
    "http-request set-var(txn.now) date if needs_token",
    `http-request deny deny_status 401 unless !needs_token || ${checks.map((check) => `{ ${check} }`).join(" ")}`,
  ].join("\n ");
}

/** With `token`, the guarded host needs a JWT instead, and the proxy also listens for TLS. */
export function startEquivalentHaproxy(plain: string, guarded: string, token?) {
  const [name, address] = ["hand-written", "10.123.2.2"];
  const sections = handWrittenHaproxy({
    binds: [`${address}:${PORTS.http}`, ...(token ? [`${address}:${PORTS.https} ssl crt ${saveCertificate()}`] : [])],
    map: save("routes.map", `${plain}/ app\n${guarded}/ app\n`),
    guards: token ? tokenRules({ ...token, host: guarded }) : guardRules(guarded),
    endpoint: ENDPOINT,
  });
  return { name, address, process: startStaticHaproxy(name, sections) };
}

/** Undefined if NGINX is unavailable. It serves only the plain route. */
export async function startNginx(plain: string) {
  await provideNginx(console.error);
  const nginx = findNginx();
  if (!nginx) return undefined;
  const [name, address] = ["nginx", "10.123.2.3"];
  const fields = `time_iso8601 remote_addr request_method host uri server_protocol status bytes_sent upstream_addr
    upstream_connect_time upstream_header_time request_time`.split(/\s+/);
  const config = `daemon off; worker_processes auto; pid nginx.pid; events { worker_connections 4096; }
http {
  ${["client_body", "proxy", "fastcgi", "uwsgi", "scgi"].map((kind) => `${kind}_temp_path nginx-temp;`).join(" ")}
  keepalive_requests 1000000;
  log_format json escape=json '{${fields.map((field) => `"${field}":"$${field}"`).join(",")}}';
  access_log /dev/stdout json;
  upstream app { server ${ENDPOINT}; keepalive 64; keepalive_requests 1000000; }
  server {
    listen ${address}:${PORTS.http};
    listen ${address}:${PORTS.https} ssl http2;
    ssl_certificate ${saveCertificate()};
    ssl_certificate_key ${saveCertificate()};
    ssl_protocols TLSv1.2 TLSv1.3;
    server_name ${plain};
    location / {
      proxy_pass http://app;
      proxy_http_version 1.1;
      proxy_set_header Connection "";
      proxy_set_header Host $host;
      proxy_set_header X-Forwarded-For $remote_addr;
      proxy_set_header X-Forwarded-Proto $scheme;
      proxy_set_header X-Forwarded-Host $host;
      proxy_set_header X-Forwarded-Port 80;
      proxy_set_header X-Real-IP $remote_addr;
    }
  }
}`;
  const command = [nginx.program, "-p", folder, "-e", "stderr", "-c", save("nginx.conf", config)];
  return { name, address, process: start(name, command, { isProxy: true }) };
}
