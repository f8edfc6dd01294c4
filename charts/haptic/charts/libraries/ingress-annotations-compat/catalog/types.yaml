# The types of annotation values. A value must match the whole `pattern`; with a `separator`, each item must.
# `expected` completes the error "Use …". In an HAProxyRoutePolicy, a type with `members` is an object.
# ../values.yaml has the further checks and the conversions.
templatingSettings:
  extraContext:
    annotationTypes:
      bool: {pattern: "(?i)true|false|on|off|1|0", expected: true or false}
      number: {pattern: '0|[1-9]\d{0,8}', expected: a whole number}
      positive: {pattern: '[1-9]\d{0,5}', expected: a number from 1 to 999999}
      port: {pattern: '[1-9]\d{0,4}', max: 65535, expected: a port number}
      weight: {pattern: '\d{1,3}', max: 256, expected: a number from 0 to 256}
      duration: {pattern: '\d{1,10}(ms|s|m|h|d)?', expected: a duration such as 30s}
      seconds: {pattern: '\d{1,10}(ms|s|m|h|d)?', expected: a number of seconds}
      timestamp:
        pattern: '\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d(\.\d{1,9})?(Z|[+-]([01]\d|2[0-3]):[0-5]\d)'
        expected: "a time with its zone, such as 2030-01-31T22:00:00Z or 2030-01-31T23:00:00+01:00"
      size: {pattern: '(?i)\d{1,13}|\d{1,8}[kmg]|unlimited', expected: a size such as 10m}
      status: {pattern: '20[0-24]|30[12378]|40\d|41[0358]|42[1-9]|451|50[0-4]', expected: a common HTTP status code}
      redirect: {pattern: "30[12378]", expected: "301, 302, 303, 307 or 308"}
      errors: {pattern: '[45]\d\d', separator: '[,\s]+', expected: a list of status codes from 400 to 599}
      text: {pattern: ".+", expected: one line of text}
      lines: {pattern: "(?s).+", expected: text}
      snippet: {pattern: "(?s).+", expected: HAProxy directives}
      token: {pattern: '\w[-.\w]*', expected: "a name of letters, digits, dots, dashes and underscores"}
      tokens: {pattern: '[-.\w*]+', separator: '[,\s]+', expected: a list of names}
      methods: {pattern: '[A-Z][-A-Z]*', separator: '[,\s]+', expected: a list of HTTP methods in upper case}
      header: &header {pattern: '\w[-.\w]*', expected: a header name}
      headers: {pattern: '\w[-.\w]*(:\s*|\s+).+', separator: '\n', expected: a header name and value on each line}
      piped-headers:
        pattern: '\w[-.\w]*(:\s*|\s+).+'
        separator: '[\n|]'
        expected: "Name: value pairs, separated by line breaks or vertical bars"
      claim: &claim {pattern: '.+', expected: the name of a claim}
      claim-names: {pattern: '\S+', separator: '[,\s]+', expected: a list of claim names}
      claims:
        pattern: '\S+:\w[-.\w]*'
        separator: '[,\s]+'
        expected: "a list of claim:Header pairs"
        members: {claim: *claim, header: *header}
      groups: {pattern: ".+", separator: '\n', expected: a group name on each line}
      media-types: {pattern: '[-.+\w]+/[-.+\w]+', separator: '[,\s]+', expected: a list of media types}
      host: {pattern: '[-.\w]+', expected: a DNS name}
      hosts: {pattern: '[-.\w*]+', separator: '[,\s]+', expected: a list of DNS names}
      address: {pattern: '[\d.]+', expected: an IPv4 address that is not loopback or link-local}
      networks: {pattern: '!?[\da-fA-F.:/]+', separator: '[,\s]+', expected: a list of IP addresses or CIDRs}
      origins:
        pattern: '\*|null|[a-z][-+.a-z\d]*://((\*\.)?[-.\w]+|\[[\da-fA-F]*:[\da-fA-F:]+\])(:\d+)?/?'
        separator: '[,\s]+'
        expected: "a list of origins such as https://*.example.com"
      path: {pattern: '/[-.~\w/%@:+=]*', expected: a path}
      target: {pattern: '/([-.~\w/%@:+=]|\\\d)*', expected: a path}
      pair:
        pattern: '[^\s;~$][^\s$]*[ ]+[^$\n]+|off'
        expected: "the old and the new text, separated by a space"
        members:
          from: {pattern: '[^\s;~$][^\s$]*', expected: "literal text without spaces, variables or a leading ~"}
          to: {pattern: '[^$\n]+', expected: one line of text without variables}
      regex: {pattern: ".+", expected: a regular expression}
      rewrites:
        pattern: '\S+( +\S+)?'
        separator: '\n'
        expected: "a path, or a regular expression and its replacement, on each line"
        members:
          pattern: {pattern: '\S+', expected: a regular expression}
          replacement: {pattern: '\S+', expected: a path with supported variables}
      template: {pattern: ".+", expected: text with supported variables}
      location: {pattern: '(/|(https?|\$scheme)://)[!-~]*', expected: a URL or path with supported variables}
      url: {pattern: '(https?|svc|service|\$scheme)://[!-~]+', expected: an http or https URL with supported variables}
      auth-url:
        pattern: '(https?|svc|service|\$scheme)://[!-~]+|grpcs?://[-.\w]+(:[-\w]+)?/?'
        expected: an http or https URL with supported variables, or a grpc or grpcs URL without a path
      reference: {pattern: '(secret://)?([a-z\d][-a-z\d]*/)?[a-z\d][-a-z\d.]*', expected: a name or namespace/name}
      service:
        pattern: '[a-z\d][-a-z\d]*(:[-a-z\d]+)?'
        expected: "a Service name, optionally with :port"
        members:
          name: {pattern: '[a-z\d][-a-z\d]*', expected: the name of a Service}
          port: {pattern: '\d*', expected: a port number}
      ciphers: {pattern: '(?:[-\w:+!@=.]|, *)+', expected: an OpenSSL cipher list}
      tls-versions: {pattern: 'TLSv1(\.[123])?', separator: '[,\s]+', expected: a list of versions such as TLSv1.2}
      alpn: {pattern: 'h2|http/1\.[01]', separator: '[,\s]+', expected: a list of h2 and http/1.1}
      health-check:
        pattern: '([A-Z]+ )?/[!-~]*( HTTP/1\.[01])?'
        expected: "a path, optionally with a method and HTTP version"
      samples:
        pattern: '(req\.)?(f?hdr|cook(ie)?|url_?p(aram)?)\([-\w]+\)|src|path|method'
        separator: '\n'
        expected: "hdr(NAME), cookie(NAME), url_param(NAME), src, path or method on each line"
      cookie-keywords:
        pattern: indirect|nocache|postonly|preserve|httponly|secure
        separator: '\s+'
        expected: "a list of indirect, nocache, postonly, preserve, httponly and secure"
      balance:
        pattern: "roundrobin|static-rr|leastconn|first|source|random(\\([1-9]\\))?|\
          uri( (whole|path-only|(len|depth) [1-9]\\d?))*|url_param [-\\w]+|hdr\\([-\\w]+\\)( use_domain_only)?"
        expected: an algorithm such as roundrobin, leastconn, source or hdr(NAME)
      retry-conditions:
        pattern: "none|conn-failure|empty-response|junk-response|response-timeout|all-retryable-errors|\
          40[1348]|425|50[0-4]"
        separator: '[,\s]+'
        expected: a list of HAProxy retry-on conditions

# The schema of a policy field, by the type of its setting. Other types are strings, or lists of strings.
_typeSchemas:
  bool: {type: boolean}
  number: {type: integer, minimum: 1, maximum: 999999999}
  positive: {type: integer, minimum: 1, maximum: 999999}
  port: {type: integer, minimum: 1, maximum: 65535}
  weight: {type: integer, minimum: 0, maximum: 256}
  status: {type: integer, minimum: 200, maximum: 599}
  duration: {type: string, pattern: "^[1-9][0-9]{0,8}(ms|s|m|h|d)$"}
  size: {type: string, pattern: "^[1-9][0-9]{0,7}[kmg]?$"}
  reference: {type: string, minLength: 1, maxLength: 253}
