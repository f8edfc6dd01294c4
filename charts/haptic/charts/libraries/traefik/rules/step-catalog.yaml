# The conditions of Traefik's rules. lua/traefik-match.lua has their handlers.
templatingSettings:
  extraContext:
    routeSteps:
      if_priority:
        doc: Orders the rules of a namespace
        fields: "value:int match path"
        public: match path
        condition: true
      if_port: {doc: Matches the ports of entry points, fields: value, public: value, condition: true}
      if_host: {doc: Matches the host with a regular expression, fields: pattern, public: pattern, condition: true}
      if_listed_host:
        doc: Matches the hosts of an object that fails closed
        fields: "prefix may_be_reserved:bool"
        public: prefix
        condition: true
      if_other_path: {doc: Matches the path once more, fields: pattern, public: pattern, condition: true}
      if_client: {doc: Matches the connection's address, fields: value, public: value, condition: true}
      if_any_header:
        doc: Matches one of the values of a header
        fields: "name value is_pattern:bool"
        public: name
        condition: true
      if_any_query:
        doc: Matches one of the values of a query parameter
        fields: "name value is_pattern:bool"
        public: name
        condition: true
      if_not: {doc: Matches if another condition does not, fields: name inner, public: name, condition: true}
