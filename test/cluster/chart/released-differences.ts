/**
 * How today's chart renders the values of the last release differently. Each pattern matches facts in the form that a
 * failure of released-values.test.ts prints. Empty the lists when RELEASE moves.
 */
export const RELEASE = "dc5e03d0";

/** New objects, fields and permissions. These patterns do not excuse a fact that is changed or removed. */
export const ADDITIONS = [
  /\.extraContext\.gateway\.sidecarPorts\./,
  /\.extraContext\.gateway\.service\.(inherited|podSelector)\./,
  /\.extraContext\.classCheck\./,
  /\.watchedResources\.routePolicies\.failClosedOnNew\[\]/,
  /\.annotations\.haproxy-haptic\.org\/controller-revision |\.env\[CONTROLLER_REVISION\]/,
  /\[telemetry\]\.env\[HAPTIC_POD_NAME(SPACE)?\]/,
  /\.rate-limit-store\..*\.lifecycle\.preStop\./,
  /^Secret\/.*-default-certificate .*\.helm\.sh\/resource-policy = "keep"/,
  // To adopt the objects of a former release, and to clean up after a feature is turned off.
  /^ClusterRole\/\S+ may list haproxy-haptic\.org\/haproxytemplateconfigs\//,
  /^Role\/\S+ may (get|list|watch|delete) apps\/statefulsets\//,
  /^ClusterRole\/\S+ may delete \S*\/(services|endpointslices|gatewayclasses)\//,
  /^ClusterRole\/\S+ may ((get|list|watch) gateway\.networking\.k8s\.io\/|patch gateway\.\S+\/status\/)/,
  /^PrometheusRule\/.*\.rules\[HAProxy(RateLimitsPerPod|CacheBypassed|FailingClosed|WAFFailingOpen)\]/,
];

/** Different text with the same effect. */
export const EQUIVALENTS = [
  // The path of the error page is now computed.
  /^HAProxyTemplateConfig\/.*\.templateSnippets\.backend-profile\.template /,
  /\.rules\[HAProxyControllerNoLeader\]\.annotations\./,
  // Templates can now read a policy's annotations.
  /\.watchedResources\.routePolicies\.ignoreFields\[\] = "metadata\.annotations"/,
];

/** `note` quotes the upgrade guide or the changelog. */
export const CHANGES = [
  {
    note: "The agent's container is unready until a leader has configured its pod",
    facts: [/\[agent\]\.(args\[\] = "--allow-preload"|readinessProbe\.(periodSeconds|failureThreshold) )/],
  },
  { note: "Its Service gains a UDP port", facts: [/^NetworkPolicy\/.*\.ports\[20000\/UDP\]/] },
  {
    note: "The shared cache starts empty",
    facts: [/^ConfigMap\/haptic-cache \.data\./, /^StatefulSet\/haptic-cache .*\.checksum\/config /],
  },
  { note: "the managed Valkey pods restart one at a time", facts: [/\.rate-limit-store\..*\.command\[\] = "# Starts/] },
  { note: "`varnish:9.0`", facts: [/\.image = "varnish:(7\.7|9\.0)"/] },
  { note: "`valkey/valkey:9.1.4`", facts: [/\.image = "valkey\/valkey:9\.1\.[45]"/] },
];
