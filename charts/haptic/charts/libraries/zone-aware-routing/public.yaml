# The names that users can rely on. `npm run generate interface` lists them in the reference.
_public:
  snippets:
    routes-050-node-zones: Publishes the zone of each node
