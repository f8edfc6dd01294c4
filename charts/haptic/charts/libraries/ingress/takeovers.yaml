# Tells the webhook which requests each Ingress serves, so that it can find a change that takes requests from another
# namespace. base/route/claims.yaml has the cells that it compares.
templateSnippets:
  # Claims the requests that a route matches.
  # Inherits: published
  ingress-announce-100-claims:
    template: |
      {%- import "util-expressions" for LiteralStart -%}
      {%- import "util-publish-claim" for PublishClaim -%}
      {%- import "util-route-claim" for RequestClaim -%}
      {%- import "util-route-records" for RouteView -%}
      {%%-
        path, rank, route, view := published.Path, published.Rank, published.Route, published.View
        if route.HostPattern or view.isOutranked {
          return
        }
        claim := RequestClaim{host: route.Host, path: path, precedence: rank, passesThrough: view.passthrough}
        claim.isClosed = route.Closed
        switch route.Match {
        case "exact":
          claim.exactPath = path
        case "regex":
          claim.conditions, claim.path = route.Path, LiteralStart(route.Path)
        case "default":
          claim.yields, claim.precedence = true, "~" + rank
        }
        if view.conditions {
          claim.conditions += view.conditions
        }
        steps := route.Steps
        if view.headerSteps {
          steps = replace(steps, view.headerSteps, "")
        }
        PublishClaim(published.Ingress, claim, steps, route.Flags, claim.precedence)
      -%%}

  # Fills in `obstacle` if TLS passthrough sends the claim's connections to another namespace, or if another namespace
  # turns the claim's own passthrough off.
  # Inherits: claim, obstacle
  claim-obstacle-500-passthrough:
    template: |
      {%- import "util-claim-losses" for Obstacle -%}
      {%- import "util-host-tls" for TLSChoice -%}
      {%- import "util-host-tls-cells" for SelectHostTLS -%}
      {%- import "util-route-claim" for ClaimKey, RequestClaim -%}
      {%%-
        oldest, found := shared.Select("routes", "host-passthrough", claim.host)
        if not found or claim.server {
          return
        }
        owner := SelectHostTLS(claim.host).passthrough
        rival, cause := tostring(owner.namespace), "Another namespace's passthrough takes the TLS connections"
        if not owner and claim.passesThrough {
          // The rival has an older passthrough that is closed, or else the route for /.
          rival, cause = tostring(oldest.namespace), "Another namespace's Ingress turns off passthrough"
          if oldest.source == "annotation" and rival == claim.namespace {
            root, _ := shared.Select("routes", "request-claims", ClaimKey(RequestClaim{host: claim.host, path: "/"}))
            rival = tostring(root.namespace)
          }
        }
        if obstacle.isHidden or rival == "" or rival == claim.namespace {
          return
        }
        obstacle.isTLSOnly, obstacle.by, obstacle.event = true, rival, cause

        // The owner of the passthrough gets an Event too.
        hasConsent := claim.consents contains "*" or claim.consents contains owner.namespace
        if owner and not claim.yields and not hasConsent {
          object := map[string]any{
            "apiVersion": dig_string(owner, "networking.k8s.io/v1", "apiVersion"),
            "kind": dig_string(owner, "Ingress", "kind"),
            "metadata": map[string]any{"namespace": owner.namespace, "name": owner.name, "uid": owner.uid},
          }
          const format = "Passthrough takes all TLS connections for %q, also those for another namespace's paths."
          recordEvent(object, "PassthroughConflict", sprintf(format, claim.host) + " Use a host of its own.")
        }
      -%%}
