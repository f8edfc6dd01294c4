# Translates the Middlewares that admit or reject a client: ipAllowList, basicAuth, inFlightReq and rateLimit.
templateSnippets:
  # The list's id follows from its name, so an edit of the addresses reruns no route.
  route-data-700-traefik-addresses:
    incremental: {mode: function, group: route-data, effects: [publishValue]}
    template: |
      {%- import "util-address-lists" for AddressList -%}
      {%- shared.Return(AddressList(props.name, toStringSlice(props.networks))) -%}

  util-traefik-access:
    template: |
      {%- import "util-names" for IsCIDR, IsHostname -%}
      {%- import "util-object-records" -%}
      {%- import "util-route-access" for AllowStep, AuthorizeStep -%}
      {%- import "util-route-credentials" for BasicAuthStep, CredentialList, RequestUserlist -%}
      {%- import "util-route-filters" for Filter, IsModifiableHeader -%}
      {%- import "util-route-limits" for Limit, LimitStep -%}
      {%- import "util-traefik-middleware" for Invalid, Middleware, Unenforced, Unsupported -%}
      {%%
        type ipStrategy record { depth, excludedIPs any }
        type allowListSpec record { sourceRange []any; ipStrategy ipStrategy; rejectStatusCode int }
        type basicAuthSpec record { secret, realm string; headerField any; removeHeader bool }
        type sourceCriterion record { requestHeaderName any; requestHost bool; ipStrategy ipStrategy }
        type limitSpec record { amount, average, burst int; period string; redis any; sourceCriterion sourceCriterion }

        // In milliseconds. Each window takes an entry of the counter table.
        const shortestWindow, longestWindow = 10.0, 12 * 86400000.0

        // Publishes an address list. Returns its id, or "" if it is empty or invalid.
        var publishAddresses = func(middleware Middleware, apiVersion string, field string, written any) string {
          networks := toStringSlice(written) | map(each => strip(each))
          for invalid in networks | reject(each => IsCIDR(each)) {
            Invalid(middleware, field, "has " + toJSON(abbreviate(invalid, 60)) + ". Use IP addresses or CIDRs")
            return ""
          }
          name := join_key(" ", apiVersion, middleware.namespace, middleware.name, field)
          return shared.Call("route-data-700-traefik-addresses", map[string]any{"name": name, "networks": networks})
        }

        var ReadAllowList = func(middleware Middleware, settings allowListSpec, apiVersion string) {
          list := publishAddresses(middleware, apiVersion, "sourceRange", settings.sourceRange)
          skipped := publishAddresses(middleware, apiVersion, "ipStrategy.excludedIPs", settings.ipStrategy.excludedIPs)
          depth, status := max(0, toint(settings.ipStrategy.depth)), settings.rejectStatusCode
          if status == 0 {
            status = 403
          }
          switch {
          case list == "":
            Invalid(middleware, "sourceRange", "is required")
          case status < 200 or status > 599:
            Invalid(middleware, "rejectStatusCode", "must be from 200 to 599")
          case depth > 0 or skipped != "" or status != 403 or extraContext.trustedProxies:
            middleware.steps = Filter("allow_hop", list, depth, skipped, status)
          default:
            middleware.steps = AllowStep(list) + AuthorizeStep("all")
          }
        }

        // The steps depend on the Secret, so BasicAuthSteps builds them for each route.
        var ReadBasicAuth = func(middleware Middleware, settings basicAuthSpec) {
          if not IsHostname(settings.secret) {
            Invalid(middleware, "secret", "must be the name of a Secret")
          } else if settings.headerField and not IsModifiableHeader(settings.headerField) {
            Unsupported(middleware, "headerField", "names a header that cannot be changed")
          }
          middleware.settings = settings
        }

        // Returns the steps for a route of this object, or else a problem. `owner` is the object's OwnerID.
        var BasicAuthSteps = func(
          middleware Middleware, object KubeObject, owner string, rank string,
        ) (string, string) {
          var settings basicAuthSpec = middleware.settings
          reference := map[string]any{"namespace": middleware.namespace, "name": tostring(settings.secret)}
          users := shared.Call("route-data-711-traefik-password-summary", reference)
          secret := "Secret " + middleware.namespace + "/" + settings.secret
          if users.problem {
            return "", "spec.basicAuth.secret: " + secret + " " + users.problem
          }
          if users.unsupported {
            problem := sprintf("%d of the users in %s cannot log in.", toint(users.unsupported), secret)
            recordEvent(object, "UnsupportedPasswordHash", problem + " Use MD5, SHA-1, or bcrypt up to cost 12.")
          }
          if users.needsCrypt {
            origin := map[string]any{"function": "route-data-710-traefik-passwords", "props": reference}
            RequestUserlist(users.id, CredentialList{secret, owner, rank}, origin)
          }
          realm := strip(settings.realm)
          if realm == "" {
            realm = "traefik"
          }
          steps := BasicAuthStep(users.id, realm) + AuthorizeStep("all")
          if settings.headerField {
            steps += Filter("user_header", settings.headerField)
          }
          if settings.removeHeader {
            steps += Filter("remove_request_header", "Authorization")
          }
          return steps, ""
        }

        // In milliseconds. A bare number is seconds.
        var readPeriod = func(middleware Middleware, text string) float64 {
          if text == "" or isdigit(text) {
            text = "0" + text + "s"
          }
          period, err := parseDuration(text)
          if err != nil or period.Seconds() < 0 {
            Invalid(middleware, "period", "must be a duration, such as 1m")
          } else if period.Seconds() > 0 {
            return period.Seconds() * 1000
          }
          return 1000
        }

        // The variable with the address that a limit's ipStrategy selects.
        var readStrategy = func(middleware Middleware, strategy ipStrategy, apiVersion string) string {
          const field = "sourceCriterion.ipStrategy"
          _, isList := fallback(strategy.excludedIPs, []any{}).([]any)
          depth := toJSON(fallback(strategy.depth, 0))
          hasOthers := keys(strategy) | reject(name => name == "depth" or name == "excludedIPs")
          if hasOthers or not isList or not regex_search(depth, `^\d{1,9}$`) {
            Unsupported(middleware, field, "may have only a number as depth and a list as excludedIPs")
            return ""
          }
          skipped := publishAddresses(middleware, apiVersion, field + ".excludedIPs", strategy.excludedIPs)
          return "$hop_" + depth + "_" + trimSuffix(skipped, ".")
        }

        // The variable that identifies a client by a sourceCriterion.
        var readSource = func(middleware Middleware, criterion sourceCriterion, apiVersion string) string {
          client := readStrategy(middleware, criterion.ipStrategy, apiVersion)
          if header := toLower(criterion.requestHeaderName); indexAny(header, "_.") >= 0 {
            Unsupported(middleware, "sourceCriterion.requestHeaderName", "may have only letters, digits and hyphens")
          } else if header != "" {
            client = "$http_" + replace(header, "-", "_")
          } else if criterion.requestHost {
            client = "$host"
          }
          return client
        }

        var ReadInFlightLimit = func(middleware Middleware, settings limitSpec, apiVersion string) {
          criterion, client := settings.sourceCriterion, "$host"
          // Requests are counted before HAProxy has prepared X-Forwarded-For.
          if criterion.ipStrategy.depth or criterion.ipStrategy.excludedIPs {
            Unsupported(middleware, "sourceCriterion.ipStrategy", "must be empty. Use requestHeaderName instead")
          }
          if criterion.requestHeaderName or not isNil(criterion.ipStrategy) {
            client = readSource(middleware, criterion, apiVersion)
          }
          key := middleware.namespace + "/" + middleware.name + " $route_id " + client
          middleware.steps = LimitStep(Limit{Key: key, Requests: settings.amount, Status: 429})
        }

        // The limit is one burst, and its period the time that the token bucket takes to refill.
        var ReadRateLimit = func(middleware Middleware, settings limitSpec, apiVersion string) {
          period, criterion := readPeriod(middleware, settings.period), settings.sourceCriterion
          if settings.average <= 0 {
            return
          }
          interval := period / tofloat(settings.average)
          requests := max(toint(settings.burst), toint(ceil(shortestWindow / interval)))
          window, client := tofloat(requests) * interval, readSource(middleware, criterion, apiVersion)
          if requests > max(1, toint(settings.burst)) {
            Unenforced(middleware, "burst", sprintf("is below the requests of 10 ms. Raise it to %d", requests))
          }
          if not isNil(settings.redis) {
            Unenforced(middleware, "redis", "cannot be used, so each pod would count alone. Remove it")
          }
          if window > longestWindow {
            Unsupported(middleware, "period", "is too long. A burst must be refilled within 12 days")
          }
          middleware.settings = map[string]any{"requests": requests, "window": toint(ceil(window)), "client": client}
        }

        // The counters belong to the route's namespace.
        var RateLimitSteps = func(middleware Middleware, namespace string) string {
          if isNil(middleware.settings) {
            return ""
          }
          return LimitStep(Limit{
            Name: middleware.namespace + "/" + middleware.name, Namespace: namespace,
            Key: "$route_id " + middleware.settings.client,
            Requests: toint(middleware.settings.requests), Period: toint(middleware.settings.window), Status: 429,
          })
        }
      %%}
