templatingSettings:
  extraContext:
    accessLog:
      # Further fields of the access log: a name and a sample expression, such as tenant: req.hdr(x-tenant).
      fields: {}
    # Response headers that show how a request was routed. They reveal the names of namespaces and Services.
    routingHeaders: {enabled: false}

templateSnippets:
  # A log format cannot read request headers, so each value is kept in a variable.
  frontend-extra-900-log-fields:
    template: |
      {% for name, expression := range extraContext.accessLog.fields %}
          {% if not regex_search(name, `^[a-zA-Z]\w*$`) or not regex_search(tostring(expression), `^[a-z][^\s#]*$`) %}
          {% fail("extraContext.accessLog.fields." + name + ": use a word as the name and one sample expression.") %}
          {% end %}
          http-request set-var(txn.log_{{ name }}) {{ expression }}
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
