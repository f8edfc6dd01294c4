# A backend's rules run at the inner end of a hop, which has neither the client's connection nor the request's
# variables. So the hop of body-hop.yaml carries the variables that these rules read. A fetch of the client's connection
# cannot be carried, so the rules read a variable in its place, which is set from the fetch unless the hop has set it:
#   before   http-request deny unless { ssl_c_used }
#   after    http-request set-var(txn.haptic_fact_ssl_c_used,ifnotset) ssl_c_used
#            http-request deny unless { var(txn.haptic_fact_ssl_c_used),bool }
#
# A stick counter changes while rules run, so its fetch stays, and a second line of the same ACL reads the hop's value.
# A backend's first rule with a new variable or fetch changes the hop, and so needs a reload.
#
# Rejected alternatives:
# - A filter in the client frontends would run Lua for every request.
# - A filter in the route's backend would do so for that backend, which HAProxy could then not add at run time.
# - Skip the hop for a backend with such rules. One rule in `backend-profile-*` would end the counting on all routes.
templateSnippets:
  util-connection-facts:
    template: |
      {%%
        // Name is a variable. If it is a "fact", which stands in for a fetch, Source is the sample that sets it.
        type HopValue struct { Name, Source string }

        const ruleStart = `^\s*(acl|redirect|use-server|tcp-request|http-(request|response|after-response))\s`
        // A fetch follows "{ ", "%[", the name of an ACL, "set-var(…) " or "track-scN ".
        const beforeFetch = `(\{\s+|(?:^|[^%])%(?:\{[^}]*\})?\[|^\s*acl\s+\S+\s+|set-var\([^)]*\)\s+|track-sc\d+\s+)`
        const fetchNames = `(ssl_fc|ssl_(?:fc|c|f)_\w+|fc_http_major|fe_name|req\.ver|unique-id)`
        const fetchArguments = `(\([-\w,."']*\))?([\s,\]]|$)`
        const factPrefix = "txn.haptic_fact_"

        // This runs for each backend, where a regular expression would take much of the object's work budget.
        var containsAny = func(text string, parts ...string) bool {
          for part in parts {
            if text contains part {
              return true
            }
          }
          return false
        }

        // A hop carries text. Returns the converters that store a fetch's value, and those that restore its type.
        var convertersOf = func(fetch string) (string, string) {
          switch {
          case regex_search(fetch, `^ssl_fc$|_used$|_has_|_is_`):
            return "", ",bool"
          case regex_search(fetch, `_(err|depth|verify|version|keysize|hello_id|xxh|major)$`):
            return "", ",add(0)"
          case regex_search(fetch, `_(der|serial|sha1|bin|id|random|key)$`):
            return ",base64", ",b64dec"
          }
          return "", ",concat()"
        }

        // Returns the rule with variables in place of its fetches of the connection, and those variables.
        var replaceFetches = func(line string) (string, []HopValue) {
          facts := []HopValue{}
          pattern := regexp(beforeFetch + fetchNames + fetchArguments)
          for found := pattern.FindSubmatch(line); found; found = pattern.FindSubmatch(line) {
            whole, before, fetch, arguments, after := found[0], found[1], found[2], found[3], found[4]
            method := ""
            // ACLs have short forms for two match methods.
            if fetch == "ssl_fc_sni_end" or fetch == "ssl_fc_sni_reg" {
              fetch, method = "ssl_fc_sni", " -m " + trimPrefix(fetch, "ssl_fc_sni_")
            }
            store, restore := convertersOf(fetch)
            name := factPrefix + regexp(`\W`).ReplaceAll(fetch + arguments, "_")
            facts = append(facts, HopValue{name, fetch + arguments + store})
            start := index(line, whole)
            line = line[:start] + before + "var(" + name + ")" + restore + method + after + line[start + len(whole):]
          }
          return line, facts
        }

        // Returns a backend's lines with variables in place of the client's connection, and those variables.
        var withFetchesReplaced = func(text string) (string, []HopValue) {
          if not containsAny(text, "ssl", "fc_http_major", "fe_name", "req.ver", "unique-id") {
            return text, nil
          }
          lines, facts, stage := []string{}, []HopValue{}, "http-request"
          for line in split(text, "\n") {
            // Every hop carries txn.client_sni.
            if not regex_search(line, ruleStart) or line contains "set-var(txn.client_sni,ifnotset)" {
              lines = append(lines, line)
              continue
            }
            withoutAliases := replace(replace(line, "%sslv", "%[ssl_fc_protocol]"), "%sslc", "%[ssl_fc_cipher]")
            replaced, found := replaceFetches(withoutAliases)
            if not found {
              lines = append(lines, line)
              continue
            }
            original := strip(line)
            lines = append(lines, "# " + original, replaced)
            facts = append(facts, found...)
            // tcp-request rules run first, so the variables must be set by then.
            mayServeTCPRule := hasPrefix(original, "acl") and text contains "tcp-request"
            if hasPrefix(original, "tcp-request") or mayServeTCPRule {
              stage = "tcp-request content"
            }
          }
          setters := unique(facts | map(fact => sprintf("%s set-var(%s,ifnotset) %s", stage, fact.Name, fact.Source)))
          return join(append(setters, lines...), "\n"), facts
        }

        // Stick counters 0 to 2 are the operator's.
        const counterFetch = `(sc[0-2]_\w+(?:\([^)]*\))?|sc_\w+\((?:\d+,)?[0-2](?:,[^)]*)?\))`

        // The hop evaluates the source for every upload, so it must not change the counter.
        var counterFact = func(fetch string) HopValue {
          source := regexp(`_(inc|clr)_`).ReplaceAll(fetch, "_get_")
          if fetch contains "_inc_" {
            source += ",add(1)"
          }
          return HopValue{factPrefix + regexp(`\W`).ReplaceAll(fetch, "_"), source}
        }

        // A counter changes while rules run, so no variable can replace it. Instead, each ACL and assignment gets a
        // second line, which reads the hop's value. An anonymous ACL, such as { sc0_conn_cur gt 5 }, first gets a name.
        var withCountersCarried = func(text string) (string, []HopValue) {
          if not containsAny(text, "sc_", "sc0_", "sc1_", "sc2_") {
            return text, nil
          }
          withNamedACLs := []string{}
          for line in split(text, "\n") {
            if regex_search(line, ruleStart) {
              for found in regexp(`\{\s+(` + counterFetch + `[^{}]*?)\s+\}`).FindAllSubmatch(line, -1) {
                name := "haptic_counter_" + sha256(found[1])[:8]
                withNamedACLs = append(withNamedACLs, "acl " + name + " " + found[1])
                line = replace(line, found[0], name)
              }
            }
            withNamedACLs = append(withNamedACLs, line)
          }
          lines, facts := []string{}, []HopValue{}
          for line in withNamedACLs {
            found := regexp(`^(\s*(?:acl\s+\S+|http-request\s+set-var\([^)]*\))\s+)` + counterFetch).FindSubmatch(line)
            if found and found[2] not contains "_key" {
              before, fetch, after := found[1], found[2], line[len(found[0]):]
              fact, restore := counterFact(fetch), ",add(0)"
              if fetch contains "_tracked" {
                restore = ",bool"
              }
              lines = append(lines, before + "var(" + fact.Name + ")" + restore + after)
              facts = append(facts, fact)
            }
            lines = append(lines, line)
          }
          return join(lines, "\n"), facts
        }

        // Returns a backend's lines in the form that works behind the hop, and the values that the hop must carry.
        var WithConnectionFacts = func(text string) (string, []HopValue) {
          counting, counters := withCountersCarried(text)
          replaced, facts := withFetchesReplaced(counting)
          return replaced, append(facts, counters...)
        }

        // The variables that the text reads. The libraries' own are left out, so that using a feature changes no hop.
        var VariablesRead = func(text string) []HopValue {
          if not containsAny(text, "txn.", "sess.", "(req.", ",req.") {
            return nil
          }
          const bundled = `^txn\.(haptic_\w+|client_sni|hash_key|host|no_sni|reason|sample|scheme|unused)$`
          withoutWritesAndComments := regexp(`(?m)set-var(-fmt)?\([^)]*\)|^\s*#.*`).ReplaceAll(text, "")
          names := regexp(`[(,](txn|sess|req)\.[\w.]+`).FindAll(withoutWritesAndComments, -1) | map(name => name[1:])
          return unique(names) | reject(name => regex_search(name, bundled)) | map(name => HopValue{name, ""})
        }
      %%}

  util-publish-hop-values:
    template: |
      {%- import "util-connection-facts" for VariablesRead, WithConnectionFacts -%}
      {%- import "util-route-records" for BackendSpec -%}
      {%%
        // Changes the options of an HTTP backend, and publishes the values that its rules need.
        var PublishHopValues = func(options BackendSpec) {
          if options.mode == "tcp" {
            return
          }
          for list in []string{"profile", "body"} {
            text := join(toStringSlice(options[list]), "\n")
            replaced, facts := WithConnectionFacts(text)
            if facts {
              options[list] = split(replaced, "\n")
            }
            for value in append(VariablesRead(text), facts...) {
              shared.Publish("hop-values", value.Name, value.Name + " " + value.Source)
            }
          }
        }
      %%}

  # Each hop-values-* snippet prints "NAME SOURCE" for each value that PublishHopValues has published in its group.
  util-hop-values:
    template: |
      {%- import "util-connection-facts" for HopValue, VariablesRead, WithConnectionFacts -%}
      {%- import "util-hop" for GuardedVariables, HopVariables -%}
      {%%
        // The values that the rules of all backends read, apart from those that every hop carries.
        var HopValues = func() []HopValue {
          common := render_glob "backend-profile-*"
          _, facts := WithConnectionFacts(common)
          lines := append(VariablesRead(common), facts...) | map(value => value.Name + " " + value.Source)
          lines = append(lines, split(on_own_lines(render_glob "hop-values-*"), "\n")...)
          // Every hop carries these as bytes. It carries those of guards too, but not while they are empty.
          guarded := GuardedVariables()
          sentAnyway := HopVariables() | reject(name => guarded contains name) | map(name => "txn." + name)
          values := []HopValue{}
          for line in sort_strings(unique(lines | map(line => strip(line)))) {
            if words := split(line + " ", " "); line != "" and sentAnyway not contains words[0] {
              values = append(values, HopValue{words[0], words[1]})
            }
          }
          return values
        }

        // It depends only on the variable, because the hop may end in the worker of another configuration.
        var headerOf = func(value HopValue) string {
          return "x-haptic-value-" + sha256(value.Name)[:12]
        }

        const removeHeaders = "http-request del-header x-haptic-value- -m beg"

        // The rules that put the values into headers. A final dot tells an empty value from a missing one.
        var SendValues = func(values []HopValue) string {
          lines := []string{removeHeaders}
          for value in values {
            if value.Source != "" {
              lines = append(lines, sprintf("http-request set-var(%s) %s", value.Name, value.Source))
            }
            const send = "http-request add-header %s %%[var(%s),concat(.),base64] if { var(%s) -m found }"
            lines = append(lines, sprintf(send, headerOf(value), value.Name, value.Name))
          }
          return join(lines, "\n    ")
        }

        // The rules that set the variables from those headers.
        var RestoreValues = func(values []HopValue) string {
          const restore = "http-request set-var(%s) req.fhdr(%s),b64dec,regsub(.$,)"
          lines := values | map(value => sprintf(restore, value.Name, headerOf(value)))
          return join(append(lines, removeHeaders), "\n    ")
        }
      %%}

  hop-values-100-routes:
    template: '{{ join(toStringSlice(incremental_values("routes", "hop-values")), "\n") }}'
