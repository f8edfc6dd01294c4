# Finds the keys of a route's JWT check in a Secret or at a URL. jwt-providers.yaml finds those of named providers.
templateSnippets:
  # Returns the keys for `props.algorithm` in the Secret `props.secret`. It runs once for all routes that share them.
  route-data-300-jwt-keys:
    incremental: {mode: function}
    template: |
      {%- import "util-read-secret" for ReadSecret -%}
      {%%-
        data, algorithm := ReadSecret(props.secret), tostring(props.algorithm)
        shared.Return(append(jwt_keys(data["pubkey.pem"], algorithm), jwt_keys(data["jwks.json"], algorithm)...))
      -%%}

  util-jwt-keys:
    template: |
      {%- import "util-annotation-records" for Annotations, Origin -%}
      {%- import "util-annotation-references" for SecretData -%}
      {%%
        const URLNotAllowed = "the URL is not one of extraContext.jwt.allowedJWKSURLs. Ask the operator to add it"

        // A route's step has room for 32 keys, and route-tokens.lua tries at most 8 for a token without a key ID.
        const maxKeys, maxUnnamedKeys = 32, 8

        var IsAllowedURL = func(url any) bool {
          return toStringSlice(extraContext.jwt.allowedJWKSURLs) contains tostring(url)
        }

        // The keys in jwt-secret, as the function jwt_keys returns them.
        var SecretKeys = func(annotations Annotations) []map[string]string {
          s := annotations.settings
          reference := map[string]any{"secret": s["jwt-secret"], "algorithm": s["jwt-algorithm"]}
          return toSlice(shared.Call("route-data-300-jwt-keys", reference)) | map(key => to_str_map(key))
        }

        // Returns the keys that fit, and warns of the others. `source` says where they were found.
        var LimitKeys = func(annotations Annotations, source string, found []map[string]string) []map[string]string {
          kept, unnamedCount := []map[string]string{}, 0
          for key in found {
            hasID := key["id"] != ""
            if not hasID {
              unnamedCount++
            }
            if len(kept) < maxKeys and (hasID or unnamedCount <= maxUnnamedKeys) {
              kept = append(kept, key)
            }
          }
          if surplus := len(found) - len(kept); surplus > 0 {
            problem := sprintf("%d of the keys of %s are ignored, so their tokens get 401.", surplus, source)
            recordEvent(annotations.object, "TooManyJWTKeys", problem + " Keep at most 32, and 8 without a kid.")
          }
          return kept
        }

        // The options of http.KeySet. A URL has one download, so a provider's way to reach it also serves a route that
        // names the URL itself.
        var downloadOptions = func(url string, isAPIServer bool) map[string]any {
          jwt := extraContext.jwt
          options := map[string]any{
            "interval": jwt.refreshInterval, "timeout": "10s", "redirects": jwt.allowedJWKSURLs,
            "apiServer": isAPIServer,
          }
          for _, provider := range extraContext.identityProviders {
            if provider.jwksURL != url {
              continue
            }
            options["ca"], options["proxy"] = tostring(provider.ca), tostring(provider.proxy)
            if provider.tokenSecret {
              options["token"] = SecretData(Annotations{settings: provider}, "tokenSecret")["token"]
              // The token is meant for this URL alone.
              delete(options, "redirects")
            }
          }
          return options
        }

        // The keys that the controller has downloaded from the URL. Without keys, only this check fails: the object is
        // valid, and `satisfy: any` may offer another way in.
        var FetchedKeys = func(
          annotations Annotations, url string, algorithm string, isAPIServer bool,
        ) []map[string]string {
          document := http.KeySet(url, downloadOptions(url, isAPIServer))
          found := jwt_keys(document, algorithm)
          if found or renderMode == "admission" {
            return found
          }
          problem := " has no usable key for " + algorithm + ". Check the algorithm."
          if document == "" {
            problem = " has not sent its keys yet. If this lasts, see the Events of the HAProxyTemplateConfig."
          }
          // The query could hold a credential.
          message := split(url, "?")[0] + problem + " Requests that need a token get 503."
          recordEvent(annotations.object, "JWTKeysUnavailable", message)
          return found
        }

        // 0 for the route's own setting, 1 for one of its host, Gateway or policy, and 2 for a cluster default.
        var distanceOf = func(origin Origin) int {
          if not origin.layer {
            return 0
          } else if origin.layer == "extraContext.routeDefaults" {
            return 2
          }
          return 1
        }

        // The nearest settings that supply keys. More than one contradict each other.
        var KeySettings = func(annotations Annotations) []string {
          given := []string{"jwt-secret", "jwt-jwks-url", "jwt-providers"} | filter(name => annotations.settings[name])
          for distance in seq(3) {
            if nearest := given | filter(name => distanceOf(annotations.sources[name]) == distance); nearest {
              return nearest
            }
          }
          return nil
        }
      %%}
