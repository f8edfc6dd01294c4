templateSnippets:
  # Each annotation-backend-* snippet reads the settings `s` and changes the backend options `serverOpts`, directly or
  # with add(OPTION, LINE).
  annotation-backend-100-timeouts:
    template: |
      {%%-
        names := []string{"connect", "server", "server-fin", "queue", "tunnel", "check", "http-request", "keep-alive"}
        for name in names {
          if time := s["timeout-" + name]; time {
            serverOpts.settings["timeout " + replace(name, "keep", "http-keep")] = tostring(time) + "ms"
          }
        }
        if serverOpts.settings or s["standalone-backend"] {
          serverOpts["owner"] = ingress.metadata.name
        }
      -%%}

  annotation-backend-200-retries:
    template: |
      {%%-
        retry, conditions := merge(map[string]any{}, serverOpts.retry), toStringSlice(s["retry-on"])
        if not isNil(s.retries) {
          retry["attempts"] = toint(s.retries)
        }
        if conditions contains "none" or conditions and serverOpts.mode != "tcp" {
          retry["conditions"] = conditions
        }
        if retry {
          serverOpts["retry"] = retry
        }
        if s["abort-on-close"] {
          add("profile", "option abortonclose")
        } else if not isNil(s["abort-on-close"]) {
          add("profile", "no option abortonclose")
        }
      -%%}

  annotation-backend-300-balancing:
    template: |
      {%%-
        balance := tostring(s["load-balance"])
        if s["consistent-hash-by"] {
          balance = "hash var(txn.hash_key)"
        }
        if regex_search(balance, `^(hash|source|ur|hdr)`) {
          serverOpts["hashType"] = "consistent"
          if serverOpts.mode == "tcp" {
            balance = "source"
          }
        }
        if balance != "" {
          serverOpts["balance"] = balance
        }
        if s["maxconn-server"] {
          serverOpts["maxconn"] = s["maxconn-server"]
        } else if s["pod-maxconn"] {
          serverOpts["maxconn"] = max(1, toint(s["pod-maxconn"]) / max(1, len(controller.haproxy_pods.List())))
        }
        if s["maxqueue-server"] {
          add("flags", "maxqueue " + s["maxqueue-server"])
        }
        if not isNil(s["initial-weight"]) {
          add("flags", "weight " + s["initial-weight"])
        }
        if s["service-upstream"] {
          serverOpts["clusterIP"] = true
        }
        if s.fullconn {
          add("profile", "fullconn " + s.fullconn)
        }
        if s["proxy-protocol"] {
          add("flags", s["proxy-protocol"])
        }
      -%%}

  annotation-backend-400-health-checks:
    template: |
      {%- import "util-escape" for Quote -%}
      {%%-
        enable := func(keyword string, prefix string, keywords map[string]string) {
          add("flags", keyword)
          for name, word := range keywords {
            if s[prefix + name] {
              add("flags", word + " " + s[prefix + name])
            }
          }
        }
        if s.check {
          enable("check", "health-check-", map[string]string{
            "addr": "addr", "port": "port", "interval": "inter", "rise": "rise", "fall": "fall",
          })
          if request := tostring(s["health-check-uri"]); request != "" {
            words := split(regexp(`^/`).ReplaceAll(request, "GET /"), " ")
            add("body", "option httpchk")
            if s["backend-verify"] and serverOpts.mode != "tcp" {
              // Without this rule, HAProxy 3.3 and newer send the check's Host as the SNI name and verify against it.
              add("body", "http-check connect default")
            }
            const send = "http-check send meth %s uri %s ver HTTP/1.1 hdr Host %s"
            add("body", sprintf(send, words[0], Quote(words[1]), Quote(svcName)))
            if serverOpts.mode == "tcp" {
              add("flags", "check-ssl verify none")
            }
          }
        }
        if s["agent-check-port"] {
          enable("agent-check", "agent-check-", map[string]string{
            "addr": "agent-addr", "port": "agent-port", "interval": "agent-inter",
          })
          if text := s["agent-check-send"]; text {
            add("flags", "agent-send " + regexp(`..`).ReplaceAll(hex(replace(text, `\n`, "\n")), `\x$0`))
          }
        }
      -%%}
