# Builds the steps that send a client to another URL or connection. traffic.yaml has the simpler redirects.
templateSnippets:
  util-route-redirects:
    template: |
      {%- import "util-route-filters" for Filter -%}
      {%%
        // Redirects to the request's URL with some parts replaced. A request that already has that URL passes.
        type URLRedirect struct {
          Status int
          // Empty fields keep the request's value.
          Scheme, Host, Port, Path string
          // Normalized. Path then replaces only the longest of them that the request's path starts with.
          Prefixes []string
          DropsQuery, OnlyPlainHTTP bool
        }

        var URLRedirectStep = func(to URLRedirect) string {
          prefixes := join(to.Prefixes | map(prefix => trimSuffix(prefix, "/") + "/"), " ")
          return Filter(
            "redirect_parts", to.Status, to.Scheme, to.Host, to.Port, to.Path, prefixes,
            to.DropsQuery, to.OnlyPlainHTTP,
          )
        }

        // Answers 421 on a TLS connection whose SNI name is not the request's host.
        var RequireSNIStep = func() string {
          return Filter("require_sni")
        }
      %%}
