# A route's behavior is a chain of steps: "name,field,field!name,field!" with percent-encoded fields. A chain is a map
# value, so it changes without a reload and HAProxy never parses the text in it. route-codec.lua decodes it.
templateSnippets:
  util-route-filters:
    template: |
      {%%
        // Each line has a step's name, its traits and its fields. The traits are g for a guard, which runs with access
        // control; p for a step that also runs in the prepare phase; c for a condition of a candidate; - for none.
        // A field is NAME for any text, NAME:rest for all further values, or NAME:TYPE with a type of fieldError.
        const StepTable = `
      backend                -  name
      split                  -  total:int choices:rest
      split_backends         -  total:int choices:rest
      session                p  key name is_header:bool timeout:int path is_permanent:bool total:int choices:rest
      canary                 -  backend header value pattern cookie weight:int total:int sticky_cookie
      fallback               -  backend
      require_endpoints      -
      hash_key               -  key
      mirror                 -  backend numerator:int denominator:int
      cache                  -  ttl:int negative:int grace:int error:int keep:int size:int strip:bool key paths types
      respond                g  status:int body content_type
      document               -  path body content_type
      error_pages            -  backend statuses service
      set_request_header     -  name:token value
      add_request_header     -  name:token value
      remove_request_header  -  name:token
      set_response_header    -  name:token value:line
      add_response_header    -  name:token value:line
      remove_response_header -  name:token
      header                 -  operation name value
      request_id             -  name keep_inbound:bool
      forwarded_for          p  mode
      capture                p  length:int samples
      cookie_domain          -  from to
      cookie_path            -  from to
      location               -  from to
      cors                   -  origins methods headers exposed credentials:bool max_age pattern
      static_cors            -  origins methods headers exposed credentials:bool max_age
      set_path               -  path
      replace_prefix         -  matched replacement
      rewrite                -  pattern target keep_rest:bool
      redirect               -  status:int scheme host port
      redirect_url           -  status:int location
      redirect_parts         -  status:int scheme host port path prefixes drop_query:bool only_plain_http:bool
      root_redirect          -  location
      https_redirect         g  status:int port
      service                -  name port
      groups                 -  pattern
      client_header          p  name
      deny                   g  list:addresses
      body_size              g  limit:int
      count_body             g  limit:int
      allowed_methods        g  methods
      require_headers        g  names
      require_content_type   g  types
      client_certificate     g  ca mode subject error_page forward:bool
      passthrough            g
      require_sni            g
      connection_limit       pg key exempt limit:int status:int scope
      rate_limit             g  name table period:int key exempt limit:int status:int scope
      shared_rate_limit      g  name table period:int key exempt limit:int status:int method burst:int strict:bool scope
      allow                  g  list:addresses
      basic_auth             g  list:credentials realm
      api_key                g  list:credentials header parameter identity
      jwt                    g  algorithm keys issuer audience required forwarded identity metadata claim groups:rest
      external_auth          g  backend method authority path signin forwarded identity relayed headers:rest
      strict_auth            g  backend method authority path signin forwarded identity relayed headers:rest
      authorize              g  satisfy
      nginx_server           g  program:rest
      nginx_location         g  match path pattern access rewrite target program:rest
      nginx_access           g  defers:bool
      nginx_allow            g
      nginx_proxy            -
      if_method              c  value
      if_path                c  pattern start length:int
      if_header              c  name value is_pattern:bool
      if_query               c  name value is_pattern:bool
      if_unclaimed_host      c  pattern
      `

        // HAProxy's runtime API takes map entries below 12 KiB. The rest is left for the key.
        const MaxChainLength = 10000

        // A step's line in the table. An unknown step fails the render.
        var definitionOf = func(name string) string {
          start := index(StepTable, "\n" + name + " ")
          if start < 0 or name contains " " {
            fail("The route step " + toJSON(abbreviate(name, 60)) + " does not exist. See base/route/steps.yaml.")
          }
          line := StepTable[start + len(name) + 1:]
          return strip(line[:index(line, "\n")])
        }

        var StepTraits = func(name string) string {
          return splitN(definitionOf(name), " ", 2)[0]
        }

        // For join_tokens, around the output of snippets that print steps.
        const StepsPattern = `^[-\w.,%!]+!$`
        const StepsAdvice = "this snippet may print only route steps and white space; see docs/reference/route-steps.md"

        const headerName = "^[-!#$%&'*+.^`|~\\w]+$"

        // Changing the headers that frame a message would allow request smuggling.
        var IsModifiableHeader = func(name string) bool {
          return regex_search(name, headerName) and not regex_search(name, `^(?i)(content-length|transfer-encoding)$`)
        }

        // Every field of a step must pass this check.
        var IsHeaderValue = func(value string) bool {
          return not regex_search(value, `[\x00-\x08\x0a-\x1f\x7f]`)
        }

        // Returns what the type expects, or "" if the text is valid.
        var fieldError = func(kind string, text string) string {
          switch {
          case kind == "int" and not regex_search(text, `^-?\d+(\.\d+e\+\d+|e\+\d+)?$`):
            return "a whole number"
          case kind == "bool" and text != "true" and text != "false" and text != "":
            return "true or false"
          case kind == "token" and not regex_search(text, headerName):
            return "a header name"
          case kind == "line" and not IsHeaderValue(text):
            return "one line without control characters"
          case kind == "addresses" and not regex_search(text, `^([\da-f]{20}\.)?$`):
            return "an id from AddressList of util-address-lists"
          case kind == "credentials" and not regex_search(text, `^((users|keys)-[\da-f]{24})?$`):
            return "an id from PasswordList or APIKeyList of util-route-credentials"
          }
          return ""
        }

        // Encodes one step from its fields in the table's order. A chain is the concatenation of its steps.
        // The libraries use the typed constructors of the neighboring files instead.
        var Filter = func(name string, fields ...any) string {
          if name == "filter" {
            // Snippets may still wrap a step this way.
            name, fields = tostring(fields[0]), fields[1:]
          }
          definition := definitionOf(name)
          declared := regexp(` +`).Split(definition, -1)[1:]
          if len(fields) > len(declared) and not hasSuffix(definition, ":rest") {
            fail(sprintf("The route step %s got %d fields. It has: %s.", name, len(fields), join(declared, " ")))
          }
          for i, field := range declared {
            parts, text := split(field + ":", ":"), ""
            if i < len(fields) {
              text = tostring(fields[i])
            }
            // The value may be a credential, so the message leaves it out.
            if expected := fieldError(parts[1], text); expected != "" {
              fail(sprintf("Field %d of the route step %s, %s, must be %s.", i + 1, name, parts[0], expected))
            }
          }
          for _, field := range fields {
            name += "," + queryEscape(tostring(field))
          }
          // Not ";": the runtime API could change such a value only by replacing the whole map.
          return name + "!"
        }
      %%}
