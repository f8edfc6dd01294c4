# Translates the old controller's ConfigMap. The snippets see the variables of controller.yaml. The inner ones also see
# `data`, and report through `set` and `lose`, which mark a key as handled.
templateSnippets:
  migration-step-100-configmap:
    template: |
      {%- import "util-old-controller" for ConfigMapNamed, Context, Nginx -%}
      {%%-
        configMap := ConfigMapNamed(flags["configmap"])
        data, handled := map[string]string{}, map[string]bool{}
        // The ConfigMap of each key.
        origins := map[string]any{}
        read := func(object any) {
          for key, value := range to_str_map(object.data) {
            if strip(value) != "" {
              data[key], origins[key] = strip(value), object
            }
          }
        }
        read(configMap)
        // `settings` has values by their path in extraContext.
        set := func(key string, settings map[string]any, note string, security bool) {
          sets := map[string]any{}
          for path, value := range settings {
            sets[Context + path] = value
          }
          if url := tostring(settings["routeDefaults.auth-url"]); regex_search(url, `^https://[-\w]+\.`) {
            note = strip(note + " HAPTIC verifies the certificate of this URL, unless it names a Service. " +
              "Add a private CA to extraContext.annotations.urlHosts.")
          }
          handled[key] = true
          translated("ConfigMap", origins[key], key, sets, note, security)
        }
        lose := func(key string, message string, security bool) {
          handled[key] = true
          skipped("ConfigMap", origins[key], key, "lost", message, security)
        }
        list := func(text string) []string {
          return split(text, ",") | map(item => strip(item)) | filter(item => item != "")
        }
        if dialect != Nginx {
          _ = render_glob "migration-haproxy-configmap-*" inherit_context
        }
        _ = render_glob "migration-configmap-*" inherit_context
        if dialect == Nginx {
          _ = render_glob "migration-nginx-configmap-*" inherit_context
        }

        for key in keys(data) | reject(each => handled[each]) {
          for pattern, note := range profile.harmlessKeys {
            if regex_search(key, pattern) {
              set(key, nil, note, false)
            }
          }
          if not handled[key] {
            leaveUnread("ConfigMap", origins[key], key)
          }
        }
      -%%}

  migration-configmap-100-keys:
    template: |
      {%- import "util-annotation-entries" for DefaultEntry -%}
      {%- import "util-annotation-values" for ParseValue -%}
      {%%-
        for key, rule := range profile.keys {
          text, note, security := data[key], dig_string(rule, "", "note"), rule.security == true
          if text == "" {
            text = dig_string(rule, "", "default")
          }
          if text == "" {
            continue
          }
          if toStringSlice(rule.accepts) contains text {
            set(key, nil, "", false)
            continue
          }
          if not rule.route and not rule.context {
            lose(key, note, security)
            continue
          }
          text = dig_string(rule, text, "values", text)
          entry := map[string]any{"type": rule["type"]}
          if rule.route {
            entry = DefaultEntry(rule.route)
          }
          value, expected := ParseValue(entry, text)
          if regex_search(text, `^[^/]*//[^/]*@`) {
            expected = "a URL without credentials"
          }
          if expected != "" {
            lose(key, "The value is not translated. Use " + expected + ".", security)
          } else if rule.route {
            set(key, map[string]any{"routeDefaults." + rule.route: text}, note, security)
          } else {
            switch tostring(rule["as"]) {
            case "number":
              value = toint(value)
            case "seconds":
              value = sprintf("%ds", max(1, toint(value) / 1000))
            case "duration":
              value = regexp(`000ms$`).ReplaceAll(sprintf("%dms", toint(value)), "s")
            case "list":
              value = list(text)
            }
            set(key, map[string]any{tostring(rule.context): value}, note, security)
          }
        }
      -%%}
