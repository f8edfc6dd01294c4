# Optional details about requests: the operator's own fields and the user in the access log, and headers about routing.
templatingSettings:
  extraContext:
    accessLog:
      # Further fields of the access log: a name and a sample expression, such as tenant: req.hdr(x-tenant).
      fields: {}
      # Adds the field user: the name that a password, API key, token or session has proved.
      user: false
    # Response headers that show how a request was routed. They reveal the names of namespaces and Services.
    routingHeaders: {enabled: false}

templateSnippets:
  util-logged-header:
    template: |
      {%%
        // The request header that a sample expression reads, or "".
        var LoggedHeader = func(expression any) string {
          found := regexp(`^(?:req\.)?f?hdr\w*\(["']?([\w.-]+)`).FindSubmatch(tostring(expression))
          if len(found) == 0 {
            return ""
          }
          return toLower(found[1])
        }
      %%}

  # A log format cannot read request headers, so each value is kept in a variable.
  # Only a trusted proxy may supply X-Auth-Request-*.
  # txn.haptic_logged lists FIELD=HEADER for route-identity.lua, which clears the fields that read an identity header.
  frontend-extra-900-log-fields:
    template: |
      {% import "util-logged-header" for LoggedHeader %}
      {% headers := "" %}
      {% for name, expression := range extraContext.accessLog.fields %}
          {% if not regex_search(name, `^[a-zA-Z]\w*$`) or not regex_search(tostring(expression), `^[a-z][^\s#]*$`) %}
          {% fail("extraContext.accessLog.fields." + name + ": use a word as the name and one sample expression.") %}
          {% end %}
          {% header := LoggedHeader(expression) %}
          {% if header != "" %}
          {% headers += name + "=" + header + "/" %}
          {% end %}
          {% if not regex_search(header, `^x.auth.request.`) %}
          http-request set-var(txn.log_{{ name }}) {{ expression }}
          {% else if extraContext.trustedProxies %}
          http-request set-var(txn.log_{{ name }}) {{ expression }} if { var(txn.proxy_address) -m found }
          {% end %}
      {% end %}
      {% if headers != "" %}
          http-request set-var(txn.haptic_logged) str({{ headers }})
      {% end %}
      {% if extraContext.accessLog.user %}
          http-request set-var(txn.haptic_user) str()
      {% end %}

  # After the guards: reads the identity headers that they have set, and the user of a stored verdict.
  frontend-filters-201-log-fields:
    template: |
      {% import "util-logged-header" for LoggedHeader %}
      {% for name, expression := range extraContext.accessLog.fields %}
          {% if LoggedHeader(expression) != "" %}
          http-request set-var(txn.log_{{ name }}) {{ expression }} if { var(txn.haptic_verified_{{ name }}) -m found }
          {% end %}
      {% end %}
      {% if extraContext.accessLog.user %}
          http-request set-var(txn.haptic_user,ifnotempty) var(txn.valid_verdict),field(5,|),b64dec
      {% end %}

  # Lua escapes the name, because HAProxy would escape each byte of UTF-8 as a character.
  log-fields-890-user:
    template: |
      {% if extraContext.accessLog.user and isNil(extraContext.accessLog.fields["user"]) %}
      %(user:raw)[str('\"'),concat(,txn.haptic_user,'\"')]
      {% end %}

  log-fields-900-settings:
    template: |
      {% for name, _ := range extraContext.accessLog.fields %}
      %({{ name }})[var(txn.log_{{ name }})]
      {% end %}

  frontend-filters-950-routing-headers:
    template: |
      {% if extraContext.routingHeaders.enabled %}
          http-after-response set-header X-HAProxy-Backend %[be_name]
          http-after-response set-header X-HAProxy-Host-Match %[var(txn.host_match)]
          {# The rest of the value is the route's policy, which may hold credentials. #}
          http-after-response set-header X-HAProxy-Path-Match %[var(txn.path_match),field(1,:,3)]
          http-after-response set-header X-HAProxy-Path-Match-Qualifier %[var(txn.path_match),field(1,:)]
      {% end %}
