# The names that users can rely on. `npm run generate interface` lists them in the reference.
_public:
  exports:
    util-ingress-class: {IsOurs: Whether this release serves the Ingress. `resources.ingresses` holds every class}
    util-ingress-helpers: {HostMatchCondition: An ACL condition for a list of hosts}
