/**
 * The configurations of the other proxies. Each does the work of a plain bundled route: it looks the host up, sets the forwarded
 * headers, and writes a JSON log line with as many fields, of which one is a request id where the proxy has one.
 */
export const ALLOWED = ["10.0.0.0/8", "127.0.0.0/8"];

/** Every proxy prefers these, whatever its TLS library's defaults. Debian's NGINX has no ML-KEM. */
export const TLS_GROUPS = "X25519:P-256:P-384";

/** Debian's HAProxy is linked with jemalloc. This makes it use glibc's allocator, as the image's build does. */
export const GLIBC_MALLOC = { LD_PRELOAD: "libc.so.6" };

export const BROWSER_HEADERS = {
  "user-agent": "Mozilla/5.0 (X11; Linux x86_64) AppleWebKit/537.36 (KHTML, like Gecko) Chrome/140.0.0.0 Safari/537.36",
  accept: "text/html,application/xhtml+xml,application/xml;q=0.9,image/avif,image/webp,*/*;q=0.8",
  "accept-encoding": "gzip, deflate, br, zstd",
  "accept-language": "en-US,en;q=0.9",
  "sec-ch-ua": '"Chromium";v="140", "Not=A?Brand";v="24"',
  "sec-ch-ua-mobile": "?0",
  "sec-ch-ua-platform": '"Linux"',
  "sec-fetch-dest": "empty",
  "sec-fetch-mode": "cors",
  "sec-fetch-site": "same-site",
  referer: "https://app.example.com/catalog",
  cookie: "theme=dark; visitor=5f2b8c1e9d7a4b3c",
};

const HAPROXY_FIELDS = `%(time)tr %(client_ip)ci %(method)HM %(host)[var(txn.host)] %(path)HPO %(protocol)HV %(status)ST
  %(bytes)B %(detail)[var(txn.detail)] %(request_id)[var(txn.id)] %(server_ip)si %(server_port)sp
  %(user_agent)[var(txn.agent)] %(frontend)f %(route)[var(txn.route)] %(backend)b %(server)s %(connect_ms)Tc
  %(response_ms)Tr %(total_ms)Ta %(retries)rc %(termination)ts %(reason)[var(txn.reason)]`.split(/\s+/);

const NGINX_FIELDS = `time_iso8601 remote_addr request_method host uri server_protocol status bytes_sent request_length
  request_id upstream_addr server_port http_user_agent server_addr server_name proxy_host remote_port
  upstream_connect_time upstream_header_time request_time connection_requests upstream_status request_completion`.split(
  /\s+/,
);

/** With the user agent, and `level`, `msg` and `time`, which are always written. */
const TRAEFIK_FIELDS =
  `StartUTC ClientHost ClientPort RequestMethod RequestHost RequestPath RequestProtocol DownstreamStatus
  DownstreamContentSize RequestCount ServiceAddr entryPointName RouterName ServiceName OriginStatus OriginDuration Overhead
  Duration RetryAttempts`.split(/\s+/);

export const LOG_FIELDS = HAPROXY_FIELDS.length;

interface Site {
  readonly address: string;
  readonly host: string;
  /** `ADDRESS:PORT`. */
  readonly pod: string;
  /** The path of a PEM file with the certificate and its key. Without one, the proxy has no TLS port. */
  readonly certificate?: string;
  /** Further lines for the location. */
  readonly features?: string;
}

/** The hand-written HAProxy configurations by name. `equal` adds the documented behavior of a plain bundled route. */
export const BASELINES = {
  haproxy: { before: "http-request set-var(txn.id) uuid", after: "", backend: "" },
  equal: {
    before: String.raw`stick-table type integer size 100k store gpc0
 http-request del-header '^((x[-_])?ssl[-_]client|x_forwarded|x-forwarded_|x_real[-_]ip|x-real_ip)' -m reg if { req.hdr_names -m reg _ ssl }
 http-request del-header Forwarded
 http-request deny deny_status 400 if { req.fhdr(host) -m reg '^[^:]*:\d*\D' } || { path_reg '[^!-$&-:<-~]|/[./]|\.\.' }
 http-request set-var(txn.id) "uuid,regsub('-(....)-(....)-(....)-','\\1\\2\\3')"
 http-request set-var(txn.id,ifnotempty) req.fhdr(x-request-id),bytes(0,128)`,
    after: `http-response set-header Server haproxy unless { res.fhdr(server) -m found }
 http-response track-sc0 var(txn.route),crc32
 http-response sc-inc-gpc0(0) if { status lt 500 }`,
    backend: `retry-on conn-failure empty-response
 http-request disable-l7-retry unless { method GET HEAD OPTIONS }`,
  },
};
export type Baseline = keyof typeof BASELINES;

/** `map` is the path of a file that maps `HOST/` to a backend. Without a crt-list, the proxy has no TLS port. */
export const haproxyFrontend = (
  baseline: Baseline,
  address: string,
  map: string,
  crtList?: string,
): string => `frontend http
 bind "${address}:8080"
 ${crtList ? `bind "${address}:8443" ssl crt-list ${crtList} curves ${TLS_GROUPS}` : ""}
 log stdout len 65535 format raw local0 info
 log-format "%{+json}o ${HAPROXY_FIELDS.join(" ")}"
 ${BASELINES[baseline].before}
 http-request set-var(txn.agent) req.fhdr(user-agent)
 http-request set-var(txn.host) req.fhdr(host),host_only
 http-request set-var(txn.route) var(txn.host),concat(/),map_beg(${map})
 http-request set-header X-Forwarded-For %[src]
 http-request set-header X-Forwarded-Proto %[ssl_fc,iif(https,http)]
 http-request set-header X-Forwarded-Host %[req.fhdr(host)]
 http-request set-header X-Forwarded-Port %[ssl_fc,iif(443,80)]
 http-request set-header X-Real-IP %[src]
 ${BASELINES[baseline].after}
 use_backend %[var(txn.route)]
`;

export const haproxyBackend = (baseline: Baseline, name: string, pod: string, features = ""): string => `backend ${name}
 http-reuse safe
 ${BASELINES[baseline].backend}
 ${features}
 server one ${pod}
`;

export const nginxConfig = (
  { address, host, pod, certificate, features = "" }: Site,
  workers: number | "auto",
): string => `daemon off;
worker_processes ${workers}; pid nginx.pid; events { worker_connections 4096; }
http {
  ${["client_body", "proxy", "fastcgi", "uwsgi", "scgi"].map((kind) => `${kind}_temp_path nginx-temp;`).join(" ")}
  keepalive_requests 1000000;
  log_format json escape=json '{${NGINX_FIELDS.map((field) => `"${field}":"$${field}"`).join(",")}}';
  access_log /dev/stdout json;
  upstream app { server ${pod}; keepalive 64; keepalive_requests 1000000; }
  server {
    listen ${address}:8080;
    listen ${address}:8443 ssl http2;
    ssl_certificate ${certificate};
    ssl_certificate_key ${certificate};
    ssl_protocols TLSv1.2 TLSv1.3;
    ssl_ecdh_curve ${TLS_GROUPS};
    server_name ${host};
    location / {
      ${features}
      proxy_pass http://app;
      proxy_http_version 1.1;
      proxy_set_header Connection "";
      proxy_set_header Host $host;
      proxy_set_header X-Forwarded-For $remote_addr;
      proxy_set_header X-Forwarded-Proto $scheme;
      proxy_set_header X-Forwarded-Host $host;
      proxy_set_header X-Forwarded-Port $server_port;
      proxy_set_header X-Real-IP $remote_addr;
    }
  }
}`;

/** Traefik sets the forwarded headers by default. */
export const traefikFlags = (address: string): string[] => [
  "--global.checkNewVersion=false",
  "--global.sendAnonymousUsage=false",
  "--providers.providersThrottleDuration=0",
  `--entryPoints.web.address=${address}:8080`,
  `--entryPoints.websecure.address=${address}:8443`,
  "--entryPoints.websecure.http.tls",
  "--accessLog.format=json",
  "--accessLog.fields.defaultMode=drop",
  ...TRAEFIK_FIELDS.map((field) => `--accessLog.fields.names.${field}=keep`),
  "--accessLog.fields.headers.names.User-Agent=keep",
];

export const TRAEFIK_TLS_OPTIONS = { default: { curvePreferences: ["X25519", "CurveP256", "CurveP384"] } };
