/** The bundled annotation settings of 0.5.0, which an annotation of the same name sets without `setting`. Never add one. */
export const IMPLICIT_SETTINGS: ReadonlySet<string> = new Set(
  `
  abort-on-close access-log affinity agent-check-addr agent-check-interval agent-check-port agent-check-send
  allowed-methods allowlist-source-range apex-www-redirect api-key-consumer-header api-key-header api-key-query
  api-key-secret auth-forward-body auth-headers-configmap auth-headers-fail auth-headers-request auth-headers-succeed
  auth-method auth-path-as-sent auth-realm auth-request-redirect auth-secret auth-secret-type auth-signin
  auth-signin-redirect-param auth-snippet auth-tls-cert-header auth-tls-cn-header auth-tls-error-page
  auth-tls-match-cn auth-tls-secret auth-tls-verify-client auth-type auth-url backend-ca-secret backend-ciphers
  backend-ciphersuites backend-connection-header backend-crt-secret backend-protocol backend-sni
  backend-ssl-protocols backend-tls backend-verify backend-verify-host cache-enable cache-exclude-content-types
  cache-exclude-paths cache-key cache-max-object-size cache-negative-ttl cache-revalidate cache-stale-if-error
  cache-stale-while-revalidate cache-strip-set-cookie cache-ttl cache-version canary canary-by-cookie
  canary-by-header canary-by-header-pattern canary-by-header-value canary-sticky canary-weight canary-weight-total
  check compress-algorithm compress-enable compress-types config-backend config-defaults config-frontend
  config-global configuration-snippet consistent-hash-by cors-allow-credentials cors-allow-headers cors-allow-methods
  cors-allow-origin cors-allow-origin-regex cors-enable cors-expose-headers cors-max-age cors-max-duration
  cors-origin-pattern custom-errors default-backend default-backend-redirect default-backend-redirect-code
  denylist-source-range download-bandwidth-limit download-bandwidth-threshold enable-global-auth fixed-response
  fixed-response-body fixed-response-code fixed-response-content-type forwardfor fullconn health-check-addr
  health-check-fall health-check-interval health-check-port health-check-rise health-check-uri host-alias
  host-alias-regex host-defaults hsts hsts-include-subdomains hsts-max-age hsts-preload http-response-400
  http-response-401 http-response-403 http-response-405 http-response-407 http-response-408 http-response-410
  http-response-413 http-response-421 http-response-425 http-response-429 http-response-500 http-response-501
  http-response-502 http-response-503 http-response-504 https-redirect https-redirect-code https-redirect-port
  https-redirect-tls-hosts initial-weight jwt-algorithm jwt-allow-all-tokens jwt-allowed-domains jwt-allowed-emails
  jwt-allowed-groups jwt-audience jwt-claim-values jwt-forward-claims jwt-groups-claim jwt-issuer jwt-jwks-url
  jwt-leeway jwt-list-format jwt-providers jwt-required-claims jwt-required-scopes jwt-secret jwt-token-cookie
  jwt-token-header limit-rate limit-rate-after load-balance max-request-body-size maxconn-server maxqueue-server
  mirror-host mirror-target nginx-compatible oauth oauth-headers oauth-uri-prefix path-rewrite path-type
  permanent-redirect permanent-redirect-code pod-maxconn prefix-rewrite proxy-buffer-size proxy-next-upstream
  proxy-next-upstream-tries proxy-protocol proxy-read-timeout proxy-send-timeout proxy-ssl-name proxy-ssl-secret
  proxy-ssl-server-name proxy-ssl-verify rate-limit-algorithm rate-limit-allowlist rate-limit-burst
  rate-limit-burst-multiplier rate-limit-connections rate-limit-key rate-limit-period rate-limit-requests
  rate-limit-rpm rate-limit-rps rate-limit-size rate-limit-status-code redirect-code redirect-from redirect-from-code
  redirect-host redirect-path redirect-path-prefix redirect-port redirect-query redirect-scheme request-add-header
  request-buffering request-capture request-capture-len request-id request-id-accept-inbound request-id-header
  request-redirect request-remove-header request-set-header require-content-type require-headers
  require-sni-host-match response-add-header response-add-header-on-success response-cookie-domain
  response-cookie-path response-headers-configmap response-location-rewrite-from response-location-rewrite-to
  response-remove-header response-set-header retries retry-methods retry-on rewrite-target root-redirect route-acl
  satisfy server-snippet service-upstream session-cookie-domain session-cookie-dynamic session-cookie-expires
  session-cookie-keywords session-cookie-max-age session-cookie-name session-cookie-path session-cookie-preserve
  session-cookie-samesite session-cookie-secure session-cookie-strategy set-host slow-start src-ip-header ssl-ciphers
  ssl-ciphersuites ssl-passthrough ssl-passthrough-http-port sso-auth sso-auth-allowed-domains
  sso-auth-allowed-emails sso-auth-allowed-groups sso-auth-claim-values standalone-backend tcp-load-balance
  tcp-proxy-protocol tcp-timeout-connect tcp-timeout-tunnel temporary-redirect temporary-redirect-code timeout-check
  timeout-client timeout-connect timeout-http-request timeout-keep-alive timeout-queue timeout-server
  timeout-server-fin timeout-tunnel tls-alpn upload-bandwidth-limit use-regex waf waf-core-rules waf-engine waf-mode
  waf-policy websocket-protocol x-forwarded-prefix
  `.match(/\S+/g),
);
