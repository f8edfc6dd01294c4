# An internal hop sends a request from a backend through a socket to a frontend of the same HAProxy, where a filter can
# work on it (error-hop.yaml, body-hop.yaml). These are the lines that carry the request's variables across.
templateSnippets:
  util-hop:
    template: |
      {%- import "util-hop-filters" for HopFilters -%}
      {%- import "util-client-connections" for ConnectionLimit -%}
      {%- import "util-tracing" for ReportPod -%}
      {%%
        // The variables that backends read. A hop-variables-* snippet prints further names, without "txn.".
        var HopVariables = func() []string {
          more := on_own_lines(render_glob "hop-variables-*")
          return unique(regexp(`\w+`).FindAll("backend_name host scheme hash_key route_id grpc client_sni " + more, -1))
        }

        // The variables that the guards of backends read.
        var GuardedVariables = func() []string {
          return regexp(`\w+`).FindAll(render_glob "hop-variables-*-guards", -1) | reject(name => name == "hash_key")
        }

        // A guard may compare its variable as a number or an address, which HAProxy reads from text but not from bytes.
        var asText = func(name string) string {
          if GuardedVariables() contains name {
            return ",concat()"
          }
          return ""
        }

        // The log format that sends a variable over a hop, and the rule that restores it from a sample.
        var SendVariable = func(name string) string {
          return sprintf("%%[var(txn.%s)%s,base64]", name, asText(name))
        }
        var RestoreVariable = func(name string, sample string) string {
          return sprintf("http-request set-var(txn.%s,ifnotempty) %s,b64dec%s", name, sample, asText(name))
        }

        // The lines of the backend that starts a hop.
        var HopBackendLines = func() string {
          lines := []string{
            "# The route's own backend has the timeouts and retries.",
            "timeout server 24d",
            "timeout tunnel 24d",
            "retries 0",
            "http-reuse never",
            "http-request set-var(txn.client_sni,ifnotset) ssl_fc_sni",
            "# HAProxy removes these values when it receives a request, so only the route can have set them.",
            "http-request del-header x-haptic-connection",
            "acl sets_connection req.fhdr(connection) -i close keep-alive",
            "http-request set-header x-haptic-connection %[req.fhdr(connection)] if sets_connection",
          }
          for name in HopVariables() {
            lines = append(lines, sprintf("http-request set-header x-haptic-%s %s", name, SendVariable(name)))
          }
          return join(lines, "\n    ")
        }

        // The lines of the frontend that ends it.
        var HopFrontendLines = func() string {
          lines := []string{
            sprintf("maxconn %d", ConnectionLimit()),
            // Otherwise a reload would close a connection on which the outer end has just sent a request.
            "option idle-close-on-response",
            "acl sets_connection req.fhdr(x-haptic-connection) -m found",
            "http-request set-header connection %[req.fhdr(x-haptic-connection)] if sets_connection",
            "http-request del-header x-haptic-connection",
            "timeout client 24d",
            ReportPod("x-haptic-pod"),
            HopFilters(),
          }
          for name in HopVariables() {
            restore := RestoreVariable(name, "req.fhdr(x-haptic-" + name + ")")
            lines = append(lines, restore, "http-request del-header x-haptic-" + name)
          }
          // The number arrives as bytes, which read as empty text. HAProxy's errors would then get a page.
          lines = append(lines, "http-request set-var(txn.grpc,ifset) int(1)")
          return join(lines | filter(line => line != ""), "\n    ")
        }
      %%}

  # Separate from util-hop, because users' copies of that snippet lack it.
  util-hop-filters:
    template: |
      {%%
        // The filters that a frontend needs on behalf of routes' backends, which get none at run time.
        var HopFilters = func() string {
          return strip(on_own_lines(render_glob "hop-filters-*"))
        }
      %%}
