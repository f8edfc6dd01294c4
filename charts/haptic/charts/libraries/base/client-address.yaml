# Reads the headers in which proxies report the client. A proxy appends to whatever the client has sent, so entries are
# counted from the right, and every comma separates two. Never use req.hdr for such a header: it does not split after
# a quotation mark, with which a client could hide the entry that the proxy has appended.
templateSnippets:
  util-forwarded-entries:
    template: |
      {%%
        // A proxy with a dual-stack socket may report an IPv4 client in its IPv6-mapped form.
        const ipv4, ipv6, port = `(?:::ffff:)?(\d+\.[\d.]+)`, `([\da-f]*:[\da-f:.]+)`, `(?::\d+)?`
        const bracketed = `\[(?|` + ipv4 + `|` + ipv6 + `)\]`

        // Matches any entry. Group 1 is its address, or empty. Some load balancers append the client's port, as in
        // [2001:db8::7]:4711. route-client-address.lua uses this expression too.
        const AddressInEntry = `(?i)^\s*(?|` + ipv4 + port + `|` + bracketed + port + `|` + ipv6 + `|().*)\s*$`

        // The sample of one entry of a list. Position 1 is the first, and -1 the last. It must be quoted.
        var ForwardedEntry = func(list string, position int) string {
          return sprintf(`%s,field(%d,","),ltrim(" \t"),rtrim(" \t")`, list, position)
        }

        // The same for the text of that entry's address. set-src ignores it if it is invalid.
        var ForwardedAddress = func(list string, position int) string {
          return sprintf(`%s,field(%d,","),regsub("%s",\1)`, list, position, AddressInEntry)
        }
      %%}

  # The client is the last address in X-Forwarded-For that is not a trusted proxy. The search stops at an entry that is
  # no address.
  frontend-client-address:
    template: |
      {% import "util-escape" for Quote %}
      {% import "util-forwarded-entries" for ForwardedAddress, ForwardedEntry %}
      {% import "util-source-acl" for ProxyACL %}
      {% if extraContext.trustedProxies %}
          {% const maxHops = 4 %}
          {% for network in extraContext.trustedProxies %}
          {{ ProxyACL("trusted_source", network) }}
          {% end %}
          acl via_proxy var(txn.proxy_address) -m found
          http-request set-var(txn.proxy_address) src if trusted_source
          {% scheme := ForwardedEntry("req.fhdr(x-forwarded-proto,-1)", -1) %}
          acl valid_proto {{ Quote(scheme + ",lower,set-var(req.haptic_scheme)") }} -m str http https
          http-request set-var(txn.scheme) var(req.haptic_scheme) if via_proxy valid_proto
          # The client's address: while the source is a trusted proxy, take the next entry from the right.
          {# Each proxy may add a header line of its own. #}
          {% lines := seq(maxHops) | map(i => sprintf("%%[req.fhdr(x-forwarded-for,%d)]", i - maxHops)) %}
          http-request set-var-fmt(req.haptic_hops) {{ join(lines, ",") }} if via_proxy
          {% condition := "via_proxy" %}
          {% for hop := 1; hop <= maxHops; hop++ %}
          {% variable := "req.haptic_hop_" + hop %}
          {% address := ForwardedAddress("var(req.haptic_hops)", -hop) + ",set-var(" + variable + ")" %}
          http-request set-src {{ Quote(address) }} if {{ condition }}
          {% condition = "trusted_source { var(" + variable + ") -m ip 0.0.0.0/0 ::/0 }" %}
          {% end %}
      {% end %}

  features-011-check-client-address:
    template: |
      {%%-
        const name = "frontend-client-address"
        isReplaced := extraContext.trustedProxies and replacedSnippets contains name
        if isReplaced and regex_search(render "frontend-client-address", `(?i)\bhdr(_ip)?\(x-forwarded-for`) {
          fail("Your copy of " + name + " lets a client choose its own address. Copy the snippet again, or remove it.")
        }
      -%%}

  global-settings-410-client-address:
    template: |
      {%- import "util-escape" for Quote -%}
      {%- import "util-forwarded-entries" for AddressInEntry -%}
      {%- import "util-lua" for LoadLua -%}
      {{- LoadLua("route-client-address.lua", render "route-client-address.lua", Quote(AddressInEntry)) -}}
