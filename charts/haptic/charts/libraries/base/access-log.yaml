templateSnippets:
  access-log-target:
    template: |
      {# The length fits the longest request, so that no JSON object is cut off. #}
          log stdout len 65535 format raw local0 info
          option dontlognull

  access-log-http:
    template: |
      {% if extraContext.accessLog.enabled %}
      {% fields := on_own_lines(render_glob "log-fields-*") %}
      {{ render "access-log-target" }}
          log-format "%{+json}o {{ fields | strip() | replace("\n", " ") }}"
      {% end %}

  access-log-tcp:
    template: |
      {% if extraContext.accessLog.enabled %}
      {{ render "access-log-target" }}
          {% connection := "%(time)t %(client_ip)ci %(frontend)f %(backend)b %(server)s" %}
          log-format "%{+json}o {{ connection }} %(bytes)B %(total_ms)Tt %(termination)ts"
      {% end %}

  # The query string is left out: it often carries credentials.
  log-fields-100-request:
    template: |
      %(time)tr %(client_ip)ci %(method)HM %(host)[var(txn.host)] %(path)HPO %(protocol)HV %(status)ST %(bytes)B

  log-fields-200-routing:
    template: |
      %(frontend)f %(route)[var(txn.route_id)] %(backend)b %(server)s

  log-fields-300-timing:
    template: |
      %(connect_ms)Tc %(response_ms)Tr %(total_ms)Ta %(retries)rc %(termination)ts %(reason)[var(txn.reason)]
