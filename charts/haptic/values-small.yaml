# For a cluster with a few dozen routes and light traffic. See docs/guides/sizing.md.
controller:
  config:
    templatingSettings:
      extraContext:
        # HAProxy's Lua caches fill over months, and must fit its request.
        budgets: {cacheBytes: 16777216}
  resources:
    requests: {cpu: 50m, memory: 128Mi}
    limits: {memory: 512Mi}
haproxy:
  # Each thread takes memory, and a large node would otherwise get one for each core.
  threads: 2
  resources:
    requests: {cpu: 50m, memory: 64Mi}
    # The chart derives the number of connections from this limit.
    limits: {memory: 512Mi}
  tree:
    sizeLimit: 64Mi
  agent:
    oldWorkersMemory: 256Mi
    resources:
      requests: {cpu: 10m, memory: 64Mi}
      limits: {memory: 256Mi}
