# ipAllowList, basicAuth, inFlightReq and rateLimit.
templateSnippets:
  # The list's id follows from its name, so an edit of the addresses reruns no route.
  route-data-700-traefik-addresses:
    incremental: {mode: function, group: route-data, effects: [publishValue]}
    template: |
      {%- import "util-address-lists" for AddressList -%}
      {%- shared.Return(AddressList(props.name, toStringSlice(props.networks))) -%}

  # Publishes the users of a Secret of the type kubernetes.io/basic-auth, or with an htpasswd file as its only key.
  route-data-710-traefik-passwords:
    incremental: {mode: function, group: route-data, effects: [publishValue]}
    template: |
      {%- import "util-password-hashes" for ReadHtpasswd -%}
      {%- import "util-read-secret" for ReadSecret -%}
      {%- import "util-readable" for CurrentObject, ReadProblem -%}
      {%- import "util-route-credentials" for PublishPasswords -%}
      {%%-
        key, secret := props.namespace + "/" + props.name, CurrentObject("secrets", props.namespace, props.name)
        data, users, problem := ReadSecret(key), map[string]string{}, ""
        if isNil(secret) {
          problem = ReadProblem("secrets", props.namespace, props.name, "does not exist. Create it")
        } else if secret["type"] == "kubernetes.io/basic-auth" {
          users[data["username"]] = "{PLAIN}" + data["password"]
        } else if len(data) != 1 {
          problem = "must have exactly one key, with an htpasswd file"
        } else {
          for user, hash := range ReadHtpasswd(data[keys(data)[0]]) {
            users[user] = strip(hash)
          }
        }
        list := PublishPasswords("traefik " + key, "", users)
        if list.excess {
          problem = tostring(list.excess)
        } else if problem == "" and not list.usable {
          problem = "has no usable password hash. Use MD5, SHA-1, or bcrypt up to cost 12"
        }
        shared.Return(merge(list, map[string]any{"problem": problem, "unsupported": len(users) - toint(list.usable)}))
      -%%}

  # The part that routes need. It does not change with the users.
  route-data-711-traefik-password-summary:
    incremental: {mode: function}
    template: |
      {%%-
        list := shared.Call("route-data-710-traefik-passwords", props)
        shared.Return(map[string]any{
          "id": list.id, "problem": list.problem, "unsupported": list.unsupported, "needsCrypt": len(list.hashes) > 0,
        })
      -%%}

  util-traefik-access:
    template: |
      {%- import "util-names" for IsCIDR, IsHostname -%}
      {%- import "util-route-access" for AllowStep, AuthorizeStep -%}
      {%- import "util-route-credentials" for BasicAuthStep, CredentialList, RequestUserlist -%}
      {%- import "util-route-filters" for Filter, IsModifiableHeader -%}
      {%- import "util-route-limits" for Limit, LimitStep -%}
      {%- import "util-traefik-middleware" -%}
      {%%
        // In milliseconds. Each window takes an entry of the counter table.
        const shortestWindow, longestWindow = 10.0, 12 * 86400000.0

        // Returns the id of the list, or "".
        var publishAddresses = func(m Middleware, apiVersion string, field string, written any) string {
          networks := toStringSlice(written) | map(each => strip(each))
          for invalid in networks | reject(each => IsCIDR(each)) {
            Invalid(m, field, "has " + toJSON(abbreviate(invalid, 60)) + ". Use IP addresses or CIDRs")
            return ""
          }
          list := map[string]any{"name": join_key(" ", apiVersion, m.namespace, m.name, field), "networks": networks}
          return shared.Call("route-data-700-traefik-addresses", list)
        }

        var ReadAllowList = func(m Middleware, settings any, apiVersion string) {
          list := publishAddresses(m, apiVersion, "sourceRange", settings.sourceRange)
          skipped := publishAddresses(m, apiVersion, "ipStrategy.excludedIPs", settings.ipStrategy.excludedIPs)
          depth, status := max(0, toint(settings.ipStrategy.depth)), toint(settings.rejectStatusCode)
          if status == 0 {
            status = 403
          }
          switch {
          case list == "":
            Invalid(m, "sourceRange", "is required")
          case status < 200 or status > 599:
            Invalid(m, "rejectStatusCode", "must be from 200 to 599")
          case depth > 0 or skipped != "" or status != 403 or extraContext.trustedProxies:
            m.steps = Filter("allow_hop", list, depth, skipped, status)
          default:
            m.steps = AllowStep(list) + AuthorizeStep("all")
          }
        }

        var ReadBasicAuth = func(m Middleware, settings any) {
          if not IsHostname(tostring(settings.secret)) {
            Invalid(m, "secret", "must be the name of a Secret")
          } else if settings.headerField and not IsModifiableHeader(settings.headerField) {
            Unsupported(m, "headerField", "names a header that cannot be changed")
          }
          m.settings = settings
        }

        // Returns the steps for a route of this object, or else a problem. `owner` is the object's OwnerID.
        var BasicAuthSteps = func(m Middleware, object any, owner string, rank string) (string, string) {
          reference := map[string]any{"namespace": m.namespace, "name": tostring(m.settings.secret)}
          users := shared.Call("route-data-711-traefik-password-summary", reference)
          secret := "Secret " + m.namespace + "/" + m.settings.secret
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
          realm := strip(tostring(m.settings.realm))
          if realm == "" {
            realm = "traefik"
          }
          steps := BasicAuthStep(users.id, realm) + AuthorizeStep("all")
          if m.settings.headerField {
            steps += Filter("user_header", m.settings.headerField)
          }
          if m.settings.removeHeader {
            steps += Filter("remove_request_header", "Authorization")
          }
          return steps, ""
        }

        // In milliseconds. A bare number is seconds.
        var readPeriod = func(m Middleware, text string) float64 {
          if text == "" or isdigit(text) {
            text = "0" + text + "s"
          }
          period, err := parseDuration(text)
          if err != nil or period.Seconds() < 0 {
            Invalid(m, "period", "must be a duration, such as 1m")
          } else if period.Seconds() > 0 {
            return period.Seconds() * 1000
          }
          return 1000
        }

        // The variable with the address that a limit's ipStrategy selects.
        var readStrategy = func(m Middleware, strategy any, apiVersion string) string {
          const field = "sourceCriterion.ipStrategy"
          _, isList := fallback(strategy.excludedIPs, []any{}).([]any)
          depth := toJSON(fallback(strategy.depth, 0))
          hasOthers := keys(strategy) | reject(name => name == "depth" or name == "excludedIPs")
          if hasOthers or not isList or not regex_search(depth, `^\d{1,9}$`) {
            Unsupported(m, field, "may have only a number as depth and a list as excludedIPs")
            return ""
          }
          skipped := publishAddresses(m, apiVersion, field + ".excludedIPs", strategy.excludedIPs)
          return "$hop_" + depth + "_" + trimSuffix(skipped, ".")
        }

        // The variable that identifies a client by a sourceCriterion.
        var readSource = func(m Middleware, criterion any, apiVersion string) string {
          client := readStrategy(m, criterion.ipStrategy, apiVersion)
          if header := toLower(tostring(criterion.requestHeaderName)); indexAny(header, "_.") >= 0 {
            Unsupported(m, "sourceCriterion.requestHeaderName", "may have only letters, digits and hyphens")
          } else if header != "" {
            client = "$http_" + replace(header, "-", "_")
          } else if criterion.requestHost {
            client = "$host"
          }
          return client
        }

        var ReadInFlightLimit = func(m Middleware, settings any, apiVersion string) {
          criterion, client := settings.sourceCriterion, "$host"
          // Requests are counted before HAProxy has prepared X-Forwarded-For.
          if criterion.ipStrategy.depth or criterion.ipStrategy.excludedIPs {
            Unsupported(m, "sourceCriterion.ipStrategy", "must be empty. Use requestHeaderName instead")
          }
          if criterion.requestHeaderName or not isNil(criterion.ipStrategy) {
            client = readSource(m, criterion, apiVersion)
          }
          key := m.namespace + "/" + m.name + " $route_id " + client
          m.steps = LimitStep(Limit{Key: key, Requests: toint(settings.amount), Status: 429})
        }

        // The limit is one burst, and its period the time that the token bucket takes to refill.
        var ReadRateLimit = func(m Middleware, settings any, apiVersion string) {
          period, criterion := readPeriod(m, tostring(settings.period)), settings.sourceCriterion
          if toint(settings.average) <= 0 {
            return
          }
          interval := period / tofloat(settings.average)
          requests := max(toint(settings.burst), toint(ceil(shortestWindow / interval)))
          window, client := tofloat(requests) * interval, readSource(m, criterion, apiVersion)
          if requests > max(1, toint(settings.burst)) {
            Unenforced(m, "burst", sprintf("is below the requests of 10 ms. Raise it to %d", requests))
          }
          if not isNil(settings.redis) {
            Unenforced(m, "redis", "cannot be used, so each pod would count alone. Remove it")
          }
          if window > longestWindow {
            Unsupported(m, "period", "is too long. A burst must be refilled within 12 days")
          }
          m.settings = map[string]any{"requests": requests, "window": toint(ceil(window)), "client": client}
        }

        // The counters belong to the route's namespace.
        var RateLimitSteps = func(m Middleware, namespace string) string {
          if isNil(m.settings) {
            return ""
          }
          return LimitStep(Limit{
            Name: m.namespace + "/" + m.name, Namespace: namespace, Key: "$route_id " + m.settings.client,
            Requests: toint(m.settings.requests), Period: toint(m.settings.window), Status: 429,
          })
        }
      %%}
