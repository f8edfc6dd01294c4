/** The HAProxy configuration that a person would write for a plain and a guarded route of the benchmarks. */
const ALLOWED = ["10.0.0.0/8", "127.0.0.0/8"];

/** The annotations that do what `guardRules` does. */
export const GUARDS = {
  "haproxy-haptic.org/allowlist-source-range": ALLOWED.join(","),
  "haproxy-haptic.org/response-set-header": "X-Frame-Options DENY",
};

export const guardRules = (host: string): string => `acl guarded var(txn.host) -m str ${host}
 http-request deny if guarded !{ src ${ALLOWED.join(" ")} }
 http-response set-header X-Frame-Options DENY if guarded`;

const LOG_FORMAT = [
  "%{+json}o %(time)tr %(client_ip)ci %(method)HM %(host)[var(txn.host)] %(path)HPO %(protocol)HV %(status)ST",
  "%(bytes)B %(frontend)f %(route)[var(txn.route)] %(backend)b %(server)s %(connect_ms)Tc %(response_ms)Tr",
  "%(total_ms)Ta %(retries)rc %(termination)ts",
].join(" ");

/** `map` is the path of a file that maps `HOST/` to the backend `app`. */
export const handWrittenHaproxy = ({ binds, map, guards, endpoint }): string => `frontend http
${binds.map((bind) => ` bind ${bind}`).join("\n")}
 log stdout len 65535 format raw local0 info
 log-format "${LOG_FORMAT}"
 http-request set-var(txn.host) req.fhdr(host),host_only
 http-request set-var(txn.route) base,map_beg(${map})
 ${guards}
 http-request set-header X-Forwarded-For %[src]
 http-request set-header X-Forwarded-Proto http
 http-request set-header X-Forwarded-Host %[req.fhdr(host)]
 http-request set-header X-Forwarded-Port 80
 http-request set-header X-Real-IP %[src]
 use_backend %[var(txn.route)]
backend app
 http-reuse safe
 server one ${endpoint}
`;
