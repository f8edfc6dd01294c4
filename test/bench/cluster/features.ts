/** What every Ingress asks for: a timeout, CORS and a response header, in each proxy's own terms. */
export const ORIGIN = "https://app.example.com";

/** The response to a request from `ORIGIN` has these headers. */
export const EXPECTED_HEADERS = { "access-control-allow-origin": ORIGIN, "x-frame-options": "DENY" };

export const ingressAnnotations = (release: string) => ({
  "meta.helm.sh/release-name": release,
  "meta.helm.sh/release-namespace": "default",
  "cert-manager.io/cluster-issuer": "letsencrypt",
  "haproxy-haptic.org/timeout-server": "120s",
  "haproxy-haptic.org/cors-enable": "true",
  "haproxy-haptic.org/cors-allow-origin": ORIGIN,
  "haproxy-haptic.org/response-set-header": "X-Frame-Options DENY",
});

export const SERVICE_ANNOTATIONS = { "traefik.ingress.kubernetes.io/service.serverstransport": "slow@file" };

/**
 * All routes share one middleware and one transport, which is the cheapest way for Traefik. Its entry points apply the
 * middleware, because HAPTIC closes an Ingress that names one while its Traefik library is off.
 */
export const TRAEFIK_FEATURES = {
  middlewares: {
    headers: {
      headers: {
        accessControlAllowOriginList: [ORIGIN],
        addVaryHeader: true,
        customResponseHeaders: { "X-Frame-Options": "DENY" },
      },
    },
  },
  // The default transport keeps 200 idle connections.
  serversTransports: { slow: { maxIdleConnsPerHost: 200, forwardingTimeouts: { responseHeaderTimeout: "120s" } } },
};

export const HAPROXY_FEATURES = `timeout server 120s
 http-request set-var(txn.origin) req.fhdr(origin) if { req.fhdr(origin) -m str ${ORIGIN} }
 http-response set-header Access-Control-Allow-Origin %[var(txn.origin)] if { var(txn.origin) -m found }
 http-response add-header Vary Origin
 http-response set-header X-Frame-Options DENY`;

export const NGINX_FEATURES = `proxy_read_timeout 120s;
  set $origin "";
  if ($http_origin = "${ORIGIN}") { set $origin $http_origin; }
  add_header Access-Control-Allow-Origin $origin;
  add_header Vary Origin;
  add_header X-Frame-Options DENY;`;
