# The names that users can rely on. `npm run generate interface` lists them in the reference.
_public:
  snippets:
    gateway-resources-200-services: Prints the Services of a Gateway
