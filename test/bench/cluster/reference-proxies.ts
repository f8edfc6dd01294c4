/**
 * Hand-written proxies that do the work of a bundled route: a host lookup, five forwarded headers and a JSON log line. The guarded
 * host adds an allow list and a response header. Like the pod's HAProxy, they use all CPUs.
 */
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { findNginx, provideNginx } from "../../parts/nginx.ts";
import { addressOf, PORTS } from "./objects.ts";
import { folder, start, startStaticHaproxy } from "./processes.ts";

export const ALLOWED = ["10.0.0.0/8", "127.0.0.0/8"];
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

export function startEquivalentHaproxy(plain: string, guarded: string) {
  const [name, address] = ["hand-written", "10.123.2.2"];
  const logFormat = [
    "%{+json}o %(time)tr %(client_ip)ci %(method)HM %(host)[var(txn.host)] %(path)HPO %(protocol)HV %(status)ST",
    "%(bytes)B %(frontend)f %(route)[var(txn.route)] %(backend)b %(server)s %(connect_ms)Tc %(response_ms)Tr",
    "%(total_ms)Ta %(retries)rc %(termination)ts",
  ];
  const sections = `frontend http
 bind ${address}:${PORTS.http}
 log stdout len 65535 format raw local0 info
 log-format "${logFormat.join(" ")}"
 http-request set-var(txn.host) req.fhdr(host),host_only
 http-request set-var(txn.route) base,map_beg(${save("routes.map", `${plain}/ app\n${guarded}/ app\n`)})
 acl guarded var(txn.host) -m str ${guarded}
 http-request deny if guarded !{ src ${ALLOWED.join(" ")} }
 http-response set-header X-Frame-Options DENY if guarded
 http-request set-header X-Forwarded-For %[src]
 http-request set-header X-Forwarded-Proto http
 http-request set-header X-Forwarded-Host %[req.fhdr(host)]
 http-request set-header X-Forwarded-Port 80
 http-request set-header X-Real-IP %[src]
 use_backend %[var(txn.route)]
${BACKEND}`;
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
  const config = `daemon off; worker_processes auto; pid nginx.pid; events {}
http {
  ${["client_body", "proxy", "fastcgi", "uwsgi", "scgi"].map((kind) => `${kind}_temp_path nginx-temp;`).join(" ")}
  keepalive_requests 1000000;
  log_format json escape=json '{${fields.map((field) => `"${field}":"$${field}"`).join(",")}}';
  access_log /dev/stdout json;
  upstream app { server ${ENDPOINT}; keepalive 64; keepalive_requests 1000000; }
  server {
    listen ${address}:${PORTS.http};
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
