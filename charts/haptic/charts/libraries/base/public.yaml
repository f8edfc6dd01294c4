# The names that users can rely on. `npm run generate interface` lists them in the reference.
_public:
  snippets:
    access-log-target: The `log` lines of the access log
    backend-profile-100-retries: Which failures and methods are retried
    frontend-reserved-headers: Removes the headers that only the proxy may set
    frontend-routing: Looks up the route of a request
    hop-defaults: The defaults for a request's second pass. Render it in a `haproxyConfig` of your own
  exports:
    util-address-lists: {AddressList: Returns the list's id. Lists with one name must have the same networks}
    util-backend:
      Backend: Declares a backend from a name, servers and [options](libraries.md#backend-options), or from
        [Go HAPTIC's record](../guides/migrate-from-go-haptic.md#snippets). Returns its section
    util-backend-servers-helpers:
      BuildServerOptions: The server keywords in the backend options
      ServerName: The name of a pod's server
    util-bind: {Bind: Prints a `bind` line for the pod's address}
    util-escape:
      MapValue: Escapes a map value that is read with `url_dec(1)`
      Quote: Escapes a configuration word
      QuoteFormat: Escapes a log-format argument
    util-expressions: {ToPCRE: Converts an expression from RE2 syntax}
    util-lua: {LoadLua: Registers a script and returns the global lines that load it}
    util-names:
      AgeRank: A text that sorts older objects first
      BoundedName: Shortens a name and keeps it unique
      IsCIDR: An address with an optional prefix length
      IsDuration: A positive duration with a unit
      IsHeaderName: A valid name of an HTTP header
      IsHostname: A lower-case DNS name, optionally with a wildcard
      IsIP: An IPv4 or IPv6 address
      IsPath: A path that a route can match
      NormalizePath: The form in which requests' paths are looked up
    util-publish: {MapEntry: Publishes an entry of a map. The smallest rank wins a key}
    util-readable:
      CurrentObject: Reads credentials. Nil if the latest version cannot be read
      LastKnownObject: Reads content whose earlier version does no harm
    util-refuse: {Refuse: Prints the rules that deny matching requests}
    util-register-map: {RegisterMap: Registers a map and returns its path}
    util-route:
      EncodeRoute: The map value of a route
      EncodeSharedRoute: The same for incremental snippets, with less of the object's work budget
      Route: A backend with its [steps](route-steps.md)
    util-route-access:
      AllowStep: 403 for clients outside an address list
      AuthorizeStep: Runs the allow lists and authentications since the previous such step. `all` or `any` must pass
      ClientHeaderStep: Takes the client's address from a header
      DenyStep: 403 for clients inside an address list
      RequestShape: The limits of `RequestShapeSteps`
      RequestShapeSteps: 413, 405, 400 or 415 for a request of another size or shape
    util-route-backends:
      FallbackStep: Serves requests while the route's backend has no endpoint
      Mirror: The target and share of `MirrorStep`
      MirrorStep: Copies a share of the requests
      RespondStep: Answers without a pod
      Response: The answer of `RespondStep`
    util-route-credentials:
      APIKeyList: Publishes consumers by key, and returns the list's id
      CredentialList: The source of credentials, and the object that uses them
      PasswordList: Publishes password hashes by user. Returns the list's id and the number of usable hashes
    util-route-filters:
      Filter: Builds [any step by name](route-steps.md#steps-by-name)
      IsHeaderValue: Whether the text can be the value of a header
      IsModifiableHeader: Whether a step may change this header
    util-route-headers:
      CORS: The rules of `CORSStep`
      CORSStep: Answers preflights and adds CORS headers
      Header: The operation `set`, `add` or `remove`, on the side `request` or `response`
      HeaderStep: Changes a header
      RequestIDStep: Sends a random ID to pods
    util-route-paths:
      Redirect: The target of `RedirectStep`
      RedirectStep: Redirects to `Location`, a template, or else to the request's URL with the other parts
      ReplacePrefixStep: Replaces the prefix that the route matched
      Rewrite: The pattern and template of `RewriteStep`
      RewriteStep: Replaces a path that matches with a template
      SetPathStep: Replaces the path
