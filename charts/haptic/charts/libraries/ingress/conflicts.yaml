# Records an Event on an Ingress whose path or certificate has lost to another object's.
templatingSettings:
  extraContext:
    # Deny an Ingress at admission if an older one has the same host and path.
    denyDuplicateIngresses: false

templateSnippets:
  util-entry-claim:
    template: |
      {%%
        // An Ingress has published `line` under `key`, in a cell that becomes a map or the crt-list.
        // With `settings`, other lines are no conflict as long as they have these crt-list options.
        type EntryClaim record { cell, key, line string; settings []string }
      %%}

  ingress-conflicts:
    template: |
      {%- import "util-entry-claim" for EntryClaim -%}
      {%- import "util-host-tls" for HostTLS, SettingsIn -%}
      {%- import "util-host-tls-cells" for SelectHostTLS -%}
      {%- import "util-ingress-certificate-cell" for CertificateCell -%}
      {%- import "util-route" for HidesUnguarded, ReadRoute -%}
      {%%
        // Makes crt-list lines comparable, whatever their order and their negative filters.
        var normalize = func(lines string) string {
          return regexp(`!\S+ `).ReplaceAll(lines, "") | split("\n") | sort_strings() | join("")
        }

        // What the winning lines lack of the claim, as a format for the host name, or "".
        var describeTLSConflict = func(ingress resources.ingresses.T, claim EntryClaim, winner string) string {
          provider := SelectHostTLS(claim.key).certificates
          kept := SettingsIn(winner)
          switch {
          case claim.settings | reject(option => kept contains option):
            return "Another Ingress replaces the client CA, ciphers or protocols of %q. " +
              "List this exact host in spec.tls, where the oldest Ingress wins."
          case claim.settings or normalize(winner) == normalize(claim.line):
            return ""
          case provider.namespace == ingress.metadata.namespace and provider.name == ingress.metadata.name:
            return "%q gets this certificate, but the client CA, ciphers and protocols of another Ingress."
          case SettingsIn(claim.line) | reject(option => kept contains option):
            return "An older TLS entry provides the certificate for %q, without your client CA, ciphers or " +
              "protocols. Remove one of the two."
          case hasPrefix(claim.key, "*") and provider.namespace != ingress.metadata.namespace:
            return "An older TLS entry already provides the certificate for %q. " +
              "Your hosts get this one if that one has expired or does not cover them."
          }
          return "An older TLS entry already provides the certificate for %q. Remove one of the two."
        }

        var reportRouteConflict = func(ingress resources.ingresses.T, claim EntryClaim, winner string) {
          rival := ReadRoute(winner)
          isDefaultBackend := ReadRoute(claim.line).Suffix == "default"
          // A default backend is expected to yield to a rule.
          if isDefaultBackend and rival.Kind != "" and rival.Suffix != "default" {
            return
          }
          owner := "Another route"
          // A dry run must not reveal the objects of other namespaces.
          if rival.Kind != "" and (renderMode != "admission" or rival.Namespace == ingress.metadata.namespace) {
            owner = "The " + rival.Kind + " " + rival.Namespace + "/" + rival.Name
          }
          const format = "%s already serves %s, and the oldest rule wins. Remove one of the two."
          message := sprintf(format, owner, toJSON(claim.key))
          isDuplicate := rival.Kind == "ingress" and not isDefaultBackend
          if isDuplicate and extraContext.denyDuplicateIngresses and renderSubject.mode == "admission" {
            fail(message)
          }
          recordEvent(ingress, "RouteConflict", message)
          if renderMode != "admission" and HidesUnguarded(winner, claim.line) {
            const format = "%s has no access check here, unlike in the older route. " +
              "A restore can reverse their order. Remove one."
            recordEvent(ingress, "UnguardedRouteHidden", sprintf(format, toJSON(claim.key)))
          }
        }

        // `winner` is the text that has won the claim's key instead.
        var ReportConflict = func(ingress resources.ingresses.T, claim EntryClaim, winner string) {
          if claim.cell != CertificateCell() {
            reportRouteConflict(ingress, claim, winner)
          } else if format := describeTLSConflict(ingress, claim, winner); format != "" {
            recordEvent(ingress, "CertificateConflict", sprintf(format, claim.key))
          }
        }
      %%}
